package io.murmur.storage;

import com.google.common.collect.Lists;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.Uses;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.log.LogBatch;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.rowcache.RowCache;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Merges of all there is for each key of a shard: in the row cache, in memtables and in tables on disk. On the shard's thread alone, but for the
 * tables on disk, which are read in the background.
 *
 * <p>What keeps reads short: versions grow with time, so a cell in memory is nearly always newer than the greatest version of every table, and no
 * table need be asked; and Bloom filters answer for keys a table has never seen. A cell in the row cache is always the merge of all there is; slots that are
 * damaged have none.
 */
final class WholeCells {

    /** What so many writes need fits into the processor's first cache. */
    private static final int EXPECTED_TOGETHER = 32;

    private final Memtables memory;
    private final SsTableSet tables;
    private final SsTableReads reads;
    private final long rowCacheBytes;
    private final PackedCells records;
    private final SlotMetadata slotMetadata;
    private final StoreCounters counters;
    private RowCache hot;

    /** What was touched: else the compiler would see that it is not needed. */
    long touched;

    WholeCells(
            long rowCacheBytes,
            PackedCells records,
            Memtables memory,
            SsTableSet tables,
            SsTableReads reads,
            SlotMetadata slotMetadata,
            StoreCounters counters) {
        this.rowCacheBytes = rowCacheBytes;
        this.records = records;
        this.memory = memory;
        this.tables = tables;
        this.reads = reads;
        this.slotMetadata = slotMetadata;
        this.counters = counters;
        this.hot = new RowCache(rowCacheBytes, records);
    }

    void expect(List<Key> keys) {
        hot.expect(keys, key -> {});
    }

    /** Shows writes in their order, each when what memory holds for its key has been brought near; see {@link RowCache#expect}. */
    void forEachExpected(List<LogBatch.Waiting> writes, Consumer<LogBatch.Waiting> apply) {
        for (List<LogBatch.Waiting> row : Lists.partition(writes, EXPECTED_TOGETHER)) {
            if (row.size() > 1) {
                List<Key> keys = new ArrayList<>(row.size());
                row.forEach(write -> keys.add(write.key()));
                List<Key> cold = new ArrayList<>();
                hot.expect(keys, cold::add);
                memory.expect(keys);
                touched += cold.isEmpty() ? 0 : tables.touchFilters(cold);
            }
            row.forEach(apply);
        }
    }

    /** Forgets all the row cache. To walk through them would hold up the loop, and most tables hold all slots. */
    void forgetHot() {
        hot = new RowCache(rowCacheBytes, records);
    }

    /** Of a damaged slot none is: it may have been read from a file that is lost. */
    @Nullable
    Cell hot(Key key) {
        return slotMetadata.isDamaged(key.slot()) ? null : hot.get(key);
    }

    void makeHot(Key key, Cell whole) {
        if (!slotMetadata.isDamaged(key.slot())) {
            hot.put(key, whole);
        }
    }

    /** Makes a cell hot that is wanted after it has left the row cache. */
    private void bringBack(Key key, Cell whole) {
        makeHot(key, whole);
        hot.setUses(new Uses.Used(key, 0, true));
    }

    RowCache rowCache() {
        return hot;
    }

    /** The merge of all there is, dead or not. */
    void find(Key key, Consumer<ReadOutcome> then) {
        Cell cell = hot(key);
        if (cell != null) {
            then.accept(new ReadOutcome.Found(cell));
            return;
        }
        Cell inMemory = memory.get(key);
        if (tables.suspects(key, leastTimestamp(inMemory)).isEmpty()) {
            if (inMemory == null) {
                then.accept(ReadOutcome.Found.NOTHING);
            } else {
                counters.recordMemtableHit();
                bringBack(key, inMemory);
                then.accept(new ReadOutcome.Found(inMemory));
            }
        } else if (reads.isFull(0)) {
            then.accept(new ReadOutcome.Refused(StorageFault.OVERLOADED, reads.backlog()));
        } else {
            lookUp(key, inMemory, then);
        }
    }

    static long leastTimestamp(@Nullable Cell known) {
        return known == null ? 0 : known.version().timestamp();
    }

    /** Merges the key's cell in the SSTables with the one in memory, and caches the result. Calls back on the shard's thread. */
    void lookUp(Key key, @Nullable Cell inMemory, Consumer<ReadOutcome> then) {
        long dropsBefore = memory.drops();
        long lostBefore = reads.lostTables();
        counters.recordSsTableRead();
        reads.submit(
                live -> new ReadOutcome.Found(live.get(key, leastTimestamp(inMemory))),
                inTables -> {
                    // A write made during the read is in memory, unless it has already been flushed.
                    Cell merged =
                            Cell.merge(Cell.merge(inTables.cell(), inMemory), Cell.merge(memory.get(key), hot(key)));
                    if (reads.lostTables() != lostBefore) {
                        lookUp(key, memory.get(key), then);
                    } else if (memory.drops() != dropsBefore) {
                        lookUp(key, merged, then);
                    } else if (merged == null) {
                        then.accept(ReadOutcome.Found.NOTHING);
                    } else {
                        bringBack(key, merged);
                        then.accept(new ReadOutcome.Found(merged));
                    }
                },
                (fault, detail) -> then.accept(new ReadOutcome.Refused(fault, detail)));
    }

    /** Returns whether no table may know a cell of this timestamp or a greater one. */
    static boolean noneReaches(List<SsTable> tables, long timestamp) {
        for (SsTable table : tables) {
            if (table.reaches(timestamp)) {
                return false;
            }
        }
        return true;
    }
}
