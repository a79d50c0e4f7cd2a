/**
 * Finds expired keys that no request accesses, for keyspace notifications and change feeds, and deletes expired fields
 * and members. Reads do not depend on this package: they compare a value's expiry time with the clock.
 */
@NullMarked
package io.murmur.engine.expiry;

import org.jspecify.annotations.NullMarked;
