/** Follows a source that forbids {@code PSYNC}, with {@code SCAN} and keyspace notifications. */
@NullMarked
package io.murmur.migration.scan;

import org.jspecify.annotations.NullMarked;
