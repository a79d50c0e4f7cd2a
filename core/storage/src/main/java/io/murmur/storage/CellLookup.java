package io.murmur.storage;

import com.google.common.collect.Lists;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.memtable.Memtables;
import io.murmur.storage.rowcache.RowCache;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableReads;
import io.murmur.storage.sstable.SsTableSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest cell of a key by merging the row cache, the memtables and the SSTables. Confined to the shard's
 * thread, and reads SSTables in the background.
 *
 * <p>Most lookups need no disk access. Versions grow with time, so a cell in memory is usually newer than everything in
 * the SSTables, and Bloom filters rule out SSTables without the key. A cell in the row cache is always the key's
 * newest. Damaged slots bypass the row cache.
 */
final class CellLookup {

    /** The prefetched data of this many writes fits into the CPU's L1 cache. */
    private static final int PREFETCH_BATCH_SIZE = 32;

    private final Memtables memtables;
    private final SsTableSet tables;
    private final SsTableReads reads;
    private final long rowCacheBytes;
    private final PackedCells records;
    private final SlotMetadata slotMetadata;
    private final StoreCounters counters;
    private RowCache cached;
    private @Nullable Predicate<Key> excluded;

    /** Accumulates prefetch results, so that the JIT compiler cannot eliminate the loads. */
    long prefetchSink;

    /** The keys being prefetched that are not in the row cache. */
    private final List<Key> uncached = new ArrayList<>();

    CellLookup(
            long rowCacheBytes,
            PackedCells records,
            Memtables memtables,
            SsTableSet tables,
            SsTableReads reads,
            SlotMetadata slotMetadata,
            StoreCounters counters) {
        this.rowCacheBytes = rowCacheBytes;
        this.records = records;
        this.memtables = memtables;
        this.tables = tables;
        this.reads = reads;
        this.slotMetadata = slotMetadata;
        this.counters = counters;
        this.cached = new RowCache(rowCacheBytes, records);
    }

    /** Prefetches what reads or writes of these keys need into the CPU cache. See {@link RowCache#prefetch}. */
    void prefetch(List<Key> keys, boolean isForWrite) {
        cached.prefetch(keys, uncached::add);
        memtables.prefetch(isForWrite ? keys : uncached);
        prefetchSink += uncached.isEmpty() ? 0 : tables.prefetchFilters(uncached);
        uncached.clear();
    }

    /**
     * Applies writes in order, after prefetching their keys' records into the CPU cache. See {@link RowCache#prefetch}.
     */
    <T> void forEachPrefetched(List<T> writes, Function<T, Key> keyOf, Consumer<T> apply) {
        for (List<T> batch : Lists.partition(writes, PREFETCH_BATCH_SIZE)) {
            if (batch.size() > 1) {
                prefetch(Lists.transform(batch, keyOf::apply), true);
            }
            batch.forEach(apply);
        }
    }

    /**
     * Discards the whole row cache. Removing only some slots would stall the event loop, and most SSTables cover all
     * slots.
     */
    void clearRowCache() {
        cached = new RowCache(rowCacheBytes, records);
    }

    /** Returns the cell in the row cache, or null. Ignores damaged slots, whose cells may come from a lost file. */
    @Nullable
    Cell cached(Key key) {
        return slotMetadata.isDamaged(key.slot()) ? null : cached.get(key);
    }

    /** Like {@link #cached}, but does not copy the value. */
    @Nullable
    CellView cachedView(Key key) {
        return slotMetadata.isDamaged(key.slot()) ? null : cached.view(key);
    }

    /** Selects the keys that may not enter the row cache, or none if null. Cached rows are still updated. */
    void excludeFromRowCache(@Nullable Predicate<Key> keys) {
        excluded = keys;
    }

    void cache(Key key, Cell newest) {
        boolean isExcluded = excluded != null && excluded.test(key) && cached.view(key) == null;
        if (!isExcluded && !slotMetadata.isDamaged(key.slot())) {
            cached.put(key, newest);
        }
    }

    /**
     * Caches a cell after a row cache miss. Marks it as promoted, so that eviction does not treat it as a new, unused
     * value.
     */
    private void cacheAsPromoted(Key key, Cell newest) {
        cache(key, newest);
        cached.setUses(new AccessCounters.AccessCount(key, 0, true));
    }

    RowCache rowCache() {
        return cached;
    }

    /** Finds the newest cell of a key, even if it is a tombstone, expired or hidden. */
    void find(Key key, Consumer<ReadOutcome> callback) {
        Cell cell = cached(key);
        if (cell != null) {
            callback.accept(new ReadOutcome.Found(cell));
            return;
        }
        Cell unflushed = memtables.get(key);
        List<SsTable> candidates = tables.candidates(key, minTimestamp(unflushed));
        if (candidates.isEmpty()) {
            callback.accept(onMemtableResult(key, unflushed));
        } else if (reads.isFull(0)) {
            callback.accept(new ReadOutcome.Refused(StorageFault.OVERLOADED, reads.backlog()));
        } else {
            readSsTables(key, unflushed, candidates, callback);
        }
    }

    /** Finds the newest cell of a key that is not in the row cache. Returns null if it may be in an SSTable. */
    ReadOutcome.@Nullable Found findInMemtables(Key key) {
        Cell cell = memtables.get(key);
        return tables.candidates(key, minTimestamp(cell)).isEmpty() ? onMemtableResult(key, cell) : null;
    }

    private ReadOutcome.Found onMemtableResult(Key key, @Nullable Cell cell) {
        if (cell == null) {
            return ReadOutcome.Found.NOTHING;
        }
        counters.increment(StoreCounter.MEMTABLE_HITS);
        cacheAsPromoted(key, cell);
        return new ReadOutcome.Found(cell);
    }

    /** Returns the version of a key's newest cell, or a synthetic upper bound if that may be in an SSTable. */
    Version highestVersion(Key key) {
        Version ofRow = cached.versionBound(key);
        if (ofRow != null) {
            return ofRow;
        }
        Version highest = memtables.versionBound(key);
        List<SsTable> candidates = tables.candidates(key, highest.timestamp());
        return candidates.isEmpty()
                ? highest
                : new Version(newest(candidates).stats().greatestTimestamp(), NodeId.GREATEST);
    }

    static long minTimestamp(@Nullable CellView known) {
        return known == null ? 0 : known.version().timestamp();
    }

    /**
     * Merges the key's cell in the SSTables with the one in memory, and caches the result. Calls back on the shard's
     * thread.
     */
    void readSsTables(Key key, @Nullable Cell inMemory, Consumer<ReadOutcome> callback) {
        readSsTables(key, inMemory, tables.candidates(key, minTimestamp(inMemory)), callback);
    }

    private void readSsTables(
            Key key, @Nullable Cell inMemory, List<SsTable> candidates, Consumer<ReadOutcome> callback) {
        long flushesBefore = memtables.flushCount();
        long lostBefore = reads.lostTables();
        counters.increment(StoreCounter.SSTABLE_READS);
        reads.submitLookup(
                live -> new ReadOutcome.Found(live.get(key, candidates)),
                inTables -> {
                    // A write made during the read is in memory, unless it has already been flushed.
                    Cell merged = Cell.merge(
                            Cell.merge(inTables.cell(), inMemory), Cell.merge(memtables.get(key), cached(key)));
                    if (reads.lostTables() != lostBefore) {
                        readSsTables(key, memtables.get(key), callback);
                    } else if (memtables.flushCount() != flushesBefore) {
                        readSsTables(key, merged, callback);
                    } else if (merged == null) {
                        callback.accept(ReadOutcome.Found.NOTHING);
                    } else {
                        cacheAsPromoted(key, merged);
                        callback.accept(new ReadOutcome.Found(merged));
                    }
                },
                (fault, detail) -> callback.accept(new ReadOutcome.Refused(fault, detail)));
    }

    /** Returns whether all cells in the SSTables are older than the timestamp. */
    static boolean areAllOlderThan(List<SsTable> tables, long timestamp) {
        return tables.isEmpty() || !newest(tables).hasTimestampAtLeast(timestamp);
    }

    private static SsTable newest(List<SsTable> tables) {
        return tables.size() == 1 ? tables.getFirst() : Collections.min(tables, SsTable.NEWEST_FIRST);
    }
}
