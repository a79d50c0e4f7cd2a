/**
 * The data of one replica: a log-structured store. A write goes to the commit log ({@code log}), then to a memtable
 * ({@code memtable}), which is flushed to an SSTable ({@code sstable}) and later merged ({@code compaction}). Reads try
 * the row cache ({@code rowcache}) first, and {@code count} keeps the numbers of keys. This package puts these parts
 * together, and none of them depends on it.
 *
 * <ul>
 *   <li>{@code ReplicaStore} opens and recovers a data directory, and {@code StoreSettings} configures it.
 *   <li>{@code ShardStore} serves the reads and writes of one shard. {@code CellLookup} merges a key's cells from the
 *       row cache, memtables and SSTables, and {@code ShardScans} does so for ranges.
 *   <li>{@code Visibility} hides cleared and purged cells. {@code ShardPurgeBoundaries}, {@code LateWrites} and
 *       {@code PurgeCycle} make it safe to drop tombstones.
 *   <li>{@code ShardBulkWrites} writes the cells of a catch-up straight to SSTables.
 *   <li>{@code IdleFlush} flushes memtables when writes pause. {@code RowCacheUses} finds recently used keys for
 *       eviction.
 *   <li>{@code BackupSsTables} reads the SSTables of a backup.
 * </ul>
 */
@NullMarked
package io.murmur.storage;

import org.jspecify.annotations.NullMarked;
