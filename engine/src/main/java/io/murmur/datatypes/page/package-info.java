/**
 * Stores the pages of large collections in the cluster (docs/design/collections.md#roots-and-pages). A
 * {@link io.murmur.datatypes.page.AtomicExecutor} fetches the pages that a command needs, {@code PageFlusher} writes
 * new ones as cells, and {@link io.murmur.datatypes.page.PageSweeper} deletes unreachable ones.
 * {@code AtomicAttempt} reruns the functions of atomic operations and transactions until they commit.
 */
@NullMarked
package io.murmur.datatypes.page;

import org.jspecify.annotations.NullMarked;
