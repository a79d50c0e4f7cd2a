/**
 * Exact key counts that stay up to date after the first scan (docs/design/reads.md#key-counts-and-scans).
 * <ul>
 *   <li>{@code KeyCounts} has the counts of one shard. It scans the partitions that have none, and applies writes.
 *   <li>{@code CountedCache} has a {@code PartitionCount} for each partition, whose numbers are a {@code KeyTally}.
 *   <li>{@code Overwrite} is a write whose effect depends on a cell in the SSTables.
 * </ul>
 */
@NullMarked
package io.murmur.storage.count;

import org.jspecify.annotations.NullMarked;
