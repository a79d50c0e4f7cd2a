/**
 * Detects when values expire, for keyspace notifications and the change feed. Reads do not need it: they compare a
 * value's expiry time with the clock.
 */
@NullMarked
package io.murmur.cache.expiry;

import org.jspecify.annotations.NullMarked;
