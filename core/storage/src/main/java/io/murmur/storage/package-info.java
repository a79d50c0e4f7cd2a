/**
 * One replica's data on one machine. In reading order:
 *
 * <ul>
 *   <li>{@link io.murmur.storage.ReplicaStore}: all shards' data in one folder; opening is recovery.
 *   <li>{@link io.murmur.storage.StoreSettings}, {@link io.murmur.storage.runtime.StoreThreads}, {@link io.murmur.storage.runtime.StoreCounters}: what it
 *       goes by, what it runs on, what it has done.
 *   <li>{@link io.murmur.storage.ShardStore}: one shard's reads and writes.
 *   <li>{@link io.murmur.storage.log.CommitLog}: what makes writes durable; {@link io.murmur.storage.log.LogBatch}: the writes of one shard that
 *       become durable together; {@link io.murmur.storage.log.LogFormat}: a segment in bytes; {@link io.murmur.storage.log.LogReplay}: reading
 *       them back.
 *   <li>{@link io.murmur.storage.compaction.Clears}: up to which version each cache has been cleared; {@link io.murmur.storage.sstable.SsTableCaches}: what a table
 *       tells of its caches.
 *   <li>{@link io.murmur.storage.memtable.Memtable}: what was written since the last flush; {@link io.murmur.storage.memtable.Memtables}: the active one
 *       and the frozen ones; {@link io.murmur.storage.compaction.Flush}: from a memtable to a table.
 *   <li>{@link io.murmur.storage.rowcache.RowCache}: the cells that are answered from memory; {@link io.murmur.storage.rowcache.RowCacheIndex} finds them; {@link
 *       io.murmur.storage.RowCacheUses}: which of them are used; {@link io.murmur.storage.rowcache.Rows} and {@link io.murmur.storage.rowcache.Slabs}: their bytes, outside the heap;
 *       {@link io.murmur.storage.IdleFlush}: that they are not in a memtable as well for long.
 *   <li>{@link io.murmur.storage.cell.PackedCells}: cells in memory, in few bytes; {@link io.murmur.storage.memtable.MemtableIndex}: how a memtable finds
 *       them; {@link io.murmur.storage.memtable.SortedRecords}: those of a full slot in
 *       order.
 *   <li>{@link io.murmur.storage.sstable.SsTable}, {@link io.murmur.storage.sstable.SsTableMetadata}, {@link io.murmur.storage.sstable.SsTableWriter}, {@link
 *       io.murmur.storage.sstable.SsTableImage}, {@link io.murmur.storage.sstable.PagedVolume}: write-once MapDB files; {@link io.murmur.storage.sstable.SsTableKey}: keys in them.
 *   <li>{@link io.murmur.storage.sstable.SsTableSet}: which tables there are; {@link io.murmur.storage.sstable.Manifest}: the file that says so.
 *   <li>{@link io.murmur.storage.sstable.MergingIterator}: several tables read as one; {@link io.murmur.storage.compaction.Compaction}, {@link
 *       io.murmur.storage.compaction.CompactionSchedule}: several made one.
 *   <li>{@link io.murmur.storage.slot.SlotMetadata}, {@link io.murmur.storage.slot.SlotMetadataWriter}: what is known of each slot for good, its purge
 *       purge boundary and whether it is damaged.
 *   <li>{@link io.murmur.storage.LateWrites}: cells that may come too late; {@link io.murmur.storage.cell.TombstoneTimes}, {@link
 *       io.murmur.storage.compaction.Purge}, {@link io.murmur.storage.PurgeCycle}: how dead cells leave the tables.
 *   <li>{@link io.murmur.storage.sstable.Scrub}, {@link io.murmur.storage.sstable.DamagedTableException}: broken files found; {@link
 *       io.murmur.storage.sstable.DamageHandler}, {@link io.murmur.storage.file.Quarantine}: what follows.
 *   <li>{@link io.murmur.storage.runtime.BackgroundJobs}: what closing waits for.
 *   <li>{@link io.murmur.storage.file.FileDisk}: the file system.
 * </ul>
 */
@NullMarked
package io.murmur.storage;

import org.jspecify.annotations.NullMarked;
