/**
 * One replica's data on one machine. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.storage.ReplicaStore}: all shards' data in one folder; opening is recovery.
 *   <li>{@link io.murmur.storage.StoreSettings}, {@link io.murmur.storage.StoreThreads}, {@link io.murmur.storage.StoreCounters}: what it
 *       goes by, what it runs on, what it has done.
 *   <li>{@link io.murmur.storage.ShardStore}: one shard's reads and writes.
 *   <li>{@link io.murmur.storage.CommitLog}: what makes writes durable; {@link io.murmur.storage.LogBatch}: the writes of one shard that
 *       become durable together; {@link io.murmur.storage.LogFormat}: a segment in bytes; {@link io.murmur.storage.LogReplay}: reading
 *       them back.
 *   <li>{@link io.murmur.storage.Clears}: up to which version each cache has been cleared; {@link io.murmur.storage.SsTableCaches}: what a table
 *       tells of its caches.
 *   <li>{@link io.murmur.storage.Memtable}: what was written since the last flush; {@link io.murmur.storage.Memtables}: the active one
 *       and the frozen ones; {@link io.murmur.storage.Flush}: from a memtable to a table.
 *   <li>{@link io.murmur.storage.RowCache}: the cells that are answered from memory; {@link io.murmur.storage.RowCacheIndex} finds them; {@link
 *       io.murmur.storage.RowCacheUses}: which of them are used; {@link io.murmur.storage.Rows} and {@link io.murmur.storage.Slabs}: their bytes, outside the heap;
 *       {@link io.murmur.storage.IdleFlush}: that they are not in a memtable as well for long.
 *   <li>{@link io.murmur.storage.PackedCells}: cells in memory, in few bytes; {@link io.murmur.storage.MemtableIndex}: how a memtable finds
 *       them; {@link io.murmur.storage.SortedRecords}: those of a full slot in
 *       order.
 *   <li>{@link io.murmur.storage.SsTable}, {@link io.murmur.storage.SsTableMetadata}, {@link io.murmur.storage.SsTableWriter}, {@link
 *       io.murmur.storage.SsTableImage}, {@link io.murmur.storage.PagedVolume}: write-once MapDB files; {@link io.murmur.storage.SsTableKey}: keys in them.
 *   <li>{@link io.murmur.storage.SsTableSet}: which tables there are; {@link io.murmur.storage.Manifest}: the file that says so.
 *   <li>{@link io.murmur.storage.MergingIterator}: several tables read as one; {@link io.murmur.storage.Compaction}, {@link
 *       io.murmur.storage.CompactionSchedule}: several made one.
 *   <li>{@link io.murmur.storage.SlotMetadata}, {@link io.murmur.storage.SlotMetadataWriter}: what is known of each slot for good, its purge
 *       purge boundary and whether it is damaged.
 *   <li>{@link io.murmur.storage.LateWrites}: cells that may come too late; {@link io.murmur.storage.TombstoneTimes}, {@link
 *       io.murmur.storage.Purge}, {@link io.murmur.storage.PurgeCycle}: how dead cells leave the tables.
 *   <li>{@link io.murmur.storage.Scrub}, {@link io.murmur.storage.DamagedTableException}: broken files found; {@link
 *       io.murmur.storage.DamageHandler}, {@link io.murmur.storage.Quarantine}: what follows.
 *   <li>{@link io.murmur.storage.BackgroundJobs}: what closing waits for.
 *   <li>{@link io.murmur.storage.FileDisk}: the file system.
 * </ul>
 */
@NullMarked
package io.murmur.storage;

import org.jspecify.annotations.NullMarked;
