/**
 * Presents stored values as Redis does. {@link io.murmur.redis.value.ValueType} names the type of a cell, and
 * {@link io.murmur.redis.value.RdbValueConverter} converts to and from dump files.
 * {@link io.murmur.redis.value.StoredValueWriter} writes values that may not fit into memory.
 */
@NullMarked
package io.murmur.redis.value;

import org.jspecify.annotations.NullMarked;
