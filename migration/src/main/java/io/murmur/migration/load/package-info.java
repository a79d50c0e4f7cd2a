/** Loads entries into a cluster in bulk, for migrations, imports and restores. */
@NullMarked
package io.murmur.migration.load;

import org.jspecify.annotations.NullMarked;
