/**
 * Presents stored values as Redis does. {@link io.murmur.redis.value.ValueType} names the type of a cell, and
 * {@link io.murmur.redis.value.RdbValueConverter} converts to and from dump files.
 */
@NullMarked
package io.murmur.redis.value;

import org.jspecify.annotations.NullMarked;
