/**
 * Acts on expiries that no request has found, for keyspace notifications and change feeds, and deletes expired elements.
 * Reads do not need it: they compare a value's expiry time with the clock.
 */
@NullMarked
package io.murmur.cache.expiry;

import org.jspecify.annotations.NullMarked;
