/**
 * Stores the pages of large collections in the cluster (decision 0063). A {@link io.murmur.datatypes.store.PageOperation}
 * fetches the pages that a command needs, {@code PageFlusher} writes new ones after the commit, and
 * {@link io.murmur.datatypes.store.PageSweeper} deletes unreachable ones.
 */
@NullMarked
package io.murmur.datatypes.store;

import org.jspecify.annotations.NullMarked;
