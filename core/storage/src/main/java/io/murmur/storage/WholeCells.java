package io.murmur.storage;

import com.google.common.collect.Lists;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.cluster.Storage.StorageFault;
import io.murmur.cluster.Uses;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.io.IOException;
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

    /** So many look-ups and scans of tables may wait; then calls are refused that might need another. */
    static final int MAX_LOOK_UPS = 4096;

    /** What so many writes need fits into the processor's first cache. */
    private static final int EXPECTED_TOGETHER = 32;

    final Memtables memory;
    final SsTableSet tables;
    final BackgroundJobs jobs;
    final StoreThreads threads;
    final int index;
    private final long rowCacheBytes;
    private final PackedCells records;
    private final SlotMetadata slotMetadata;
    private final DamageHandler lost;
    private final StoreCounters counters;
    private RowCache hot;

    /** Look-ups and scans that wait for their tables. */
    int lookUps;

    /** What was touched: else the compiler would see that it is not needed. */
    long touched;

    /** Grows when a damaged table has been set aside: what was read of the tables before may be there no more. */
    long losses;

    WholeCells(
            int index,
            StoreSettings settings,
            StoreThreads threads,
            PackedCells records,
            Memtables memory,
            SsTableSet tables,
            BackgroundJobs jobs,
            SlotMetadata slotMetadata,
            DamageHandler lost,
            StoreCounters counters) {
        this.index = index;
        this.threads = threads;
        this.records = records;
        this.memory = memory;
        this.tables = tables;
        this.jobs = jobs;
        this.slotMetadata = slotMetadata;
        this.lost = lost;
        this.counters = counters;
        this.rowCacheBytes = settings.rowCacheBytes() / settings.shards();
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
                counters.memtableHits.increment();
                bringBack(key, inMemory);
                then.accept(new ReadOutcome.Found(inMemory));
            }
        } else if (lookUps >= MAX_LOOK_UPS) {
            then.accept(new ReadOutcome.Refused(StorageFault.OVERLOADED, lookUps + " table look-ups wait"));
        } else {
            lookUp(key, inMemory, then);
        }
    }

    static long leastTimestamp(@Nullable Cell known) {
        return known == null ? 0 : known.version().timestamp();
    }

    /** Merges what the tables know with what memory knows, and keeps it as a cached cell. The answer comes on the shard's thread. */
    void lookUp(Key key, @Nullable Cell inMemory, Consumer<ReadOutcome> then) {
        if (!jobs.begin()) {
            then.accept(new ReadOutcome.Refused(StorageFault.STOPPED, "the storage has been closed"));
            return;
        }
        long dropsBefore = memory.drops();
        long lossesBefore = losses;
        lookUps++;
        counters.sstableReads.increment();
        threads.reads().execute(() -> {
            @Nullable Cell inTables = null;
            @Nullable IOException broken = null;
            try {
                inTables = tables.get(key, leastTimestamp(inMemory));
            } catch (IOException e) {
                broken = e;
                report(e);
            } finally {
                jobs.end();
            }
            @Nullable Cell found = inTables;
            @Nullable IOException failure = broken;
            threads.toShard(index, () -> {
                lookUps--;
                if (failure != null) {
                    then.accept(new ReadOutcome.Refused(DamagedTableException.faultOf(failure), tableFault(failure)));
                    return;
                }
                // What was written meanwhile is in memory, unless it has been flushed meanwhile too.
                Cell merged = Cell.merge(Cell.merge(found, inMemory), Cell.merge(memory.get(key), hot(key)));
                if (losses != lossesBefore) {
                    lookUp(key, memory.get(key), then);
                } else if (memory.drops() != dropsBefore) {
                    lookUp(key, merged, then);
                } else if (merged == null) {
                    then.accept(ReadOutcome.Found.NOTHING);
                } else {
                    bringBack(key, merged);
                    then.accept(new ReadOutcome.Found(merged));
                }
            });
        });
    }

    /** On a background thread. */
    void report(IOException broken) {
        if (broken instanceof DamagedTableException damaged) {
            lost.found(damaged.number(), "a table could not be read: " + damaged.getMessage());
        }
    }

    static String tableFault(IOException failure) {
        return "a table could not be read: " + failure.getMessage();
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
