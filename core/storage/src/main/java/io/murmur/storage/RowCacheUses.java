package io.murmur.storage;

import io.murmur.cluster.Uses;
import io.murmur.model.Key;
import io.murmur.storage.compaction.Clears;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Uses of the cells in a shard's row cache, which is searched a part at a time, so that calls get their turn between. On the shard's thread. */
final class RowCacheUses implements Uses {

    /** Parts of the index in one turn: at most 16,384 records, which takes 0.1 ms. */
    private static final int PARTS = 8;

    private final WholeCells cells;
    private final Clears clears;
    private final Executor shardThread;

    RowCacheUses(WholeCells cells, Clears clears, Executor shardThread) {
        this.clears = clears;
        this.cells = cells;
        this.shardThread = shardThread;
    }

    @Override
    public void find(String cache, long upToTimestamp, int most, Consumer<List<Used>> then) {
        find(0, cache, upToTimestamp, most, new ArrayList<>(), then);
    }

    private void find(
            long from, String cache, long upToTimestamp, int most, List<Used> found, Consumer<List<Used>> then) {
        long next = from;
        for (int part = 0; part < PARTS; part++) {
            next = cells.rowCache().findUsed(next, cache, upToTimestamp, clears::hides, found);
            if (next == 0 || found.size() >= most) {
                then.accept(found);
                return;
            }
        }
        long rest = next;
        shardThread.execute(() -> find(rest, cache, upToTimestamp, most, found, then));
    }

    @Override
    public Used of(Key key) {
        return cells.rowCache().uses(key);
    }

    @Override
    public void set(Used used) {
        cells.rowCache().setUses(used);
    }
}
