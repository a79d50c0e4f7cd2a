/** Checks whether a Redis server can be migrated, without changing it or the cluster. */
@NullMarked
package io.murmur.migration.check;

import org.jspecify.annotations.NullMarked;
