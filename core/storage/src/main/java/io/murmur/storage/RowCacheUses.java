package io.murmur.storage;

import io.murmur.model.Key;
import io.murmur.spi.AccessCounters;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Exposes the access counts in a shard's row cache to eviction. Searches incrementally, so that requests can run in
 * between. Confined to the shard's thread.
 */
final class RowCacheUses implements AccessCounters {

    /** Index segments searched per event-loop task: at most 16,384 records, which takes 0.1 ms. */
    private static final int SEGMENTS_PER_STEP = 8;

    private final CellLookup cells;
    private final RangeTombstoneIndex clears;
    private final Executor shardThread;

    RowCacheUses(CellLookup cells, RangeTombstoneIndex clears, Executor shardThread) {
        this.cells = cells;
        this.clears = clears;
        this.shardThread = shardThread;
    }

    @Override
    public void find(String cache, long upToTimestamp, int limit, Consumer<List<AccessCount>> callback) {
        find(0, cache, upToTimestamp, limit, new ArrayList<>(), callback);
    }

    private void find(
            long from,
            String cache,
            long upToTimestamp,
            int limit,
            List<AccessCount> found,
            Consumer<List<AccessCount>> callback) {
        long next = from;
        for (int part = 0; part < SEGMENTS_PER_STEP; part++) {
            next = cells.rowCache().findUsed(next, cache, upToTimestamp, clears::hides, found);
            if (next == 0 || found.size() >= limit) {
                callback.accept(found);
                return;
            }
        }
        long cursor = next;
        shardThread.execute(() -> find(cursor, cache, upToTimestamp, limit, found, callback));
    }

    @Override
    public AccessCount of(Key key) {
        return cells.rowCache().uses(key);
    }

    @Override
    public void set(AccessCount used) {
        cells.rowCache().setUses(used);
    }
}
