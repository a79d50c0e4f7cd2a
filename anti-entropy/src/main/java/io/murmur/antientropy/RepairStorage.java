package io.murmur.antientropy;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.RangeTombstones;
import io.murmur.spi.Rebuild;
import io.murmur.spi.RepairWatermarks;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.KeyedCell;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Gives anti-entropy access to a shard's local replica.
 *
 * @param promises the replica's Paxos promises; notified of each repair write, because these bypass the normal request
 *     path
 * @param observerRegistry registers an observer of cell changes; called once, before any other use
 */
public record RepairStorage(
        Storage storage,
        PurgeBoundaries purgeBoundaries,
        RepairWatermarks watermarks,
        Rebuild rebuild,
        BulkWrites bulkWrites,
        RangeTombstones rangeTombstones,
        PaxosPromises promises,
        Consumer<CellObserver> observerRegistry) {

    /**
     * Writes and fsyncs a cell regardless of the cache's durability, because other replicas may discard data that this
     * node has acknowledged.
     */
    void write(Key key, Cell cell, Consumer<Storage.WriteOutcome> callback) {
        write(key, cell, (to, written, onStored) -> storage.write(to, written, Durability.FSYNC, onStored), callback);
    }

    /**
     * Writes a cell during a catch-up, even if its slot is damaged or the cell is older than the purge boundary. The
     * local boundary applies only to caches that this node already replicated.
     */
    void writeForCatchUp(Key key, Cell cell, Consumer<Storage.WriteOutcome> callback) {
        write(key, cell, rebuild::write, callback);
    }

    /** Like {@link #writeForCatchUp}, for a page of a large copy; see {@link BulkWrites}. */
    void writeInBulk(List<KeyedCell> entries, BulkWrites.Listener listener) {
        BulkWrites.Listener onWritten = (key, written, outcome) -> {
            promises.afterWrite(key, written, outcome);
            listener.onWritten(key, written, outcome);
        };
        for (KeyedCell entry : entries) {
            Key key = entry.key();
            promises.afterLeasesOn(
                    key, entry.cell(), () -> bulkWrites.write(key, promises.beforeWrite(key, entry.cell()), onWritten));
        }
    }

    private void write(Key key, Cell cell, RepairWriter.DurableWriter writer, Consumer<Storage.WriteOutcome> callback) {
        promises.afterLeasesOn(key, cell, () -> {
            Cell written = promises.beforeWrite(key, cell);
            writer.write(key, written, outcome -> {
                promises.afterWrite(key, written, outcome);
                callback.accept(outcome);
            });
        });
    }

    /** Like {@link Storage#scanSince}, but includes the cells that remain in damaged slots. */
    void scanSince(
            long sinceMillis,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            Consumer<Storage.ScanOutcome> callback) {
        if (isDamaged(firstSlot, lastSlot)) {
            rebuild.scan(firstSlot, lastSlot, after, limit, callback);
        } else {
            storage.scanSince(sinceMillis, firstSlot, lastSlot, after, limit, callback);
        }
    }

    boolean isDamaged(int firstSlot, int lastSlot) {
        return IntStream.rangeClosed(firstSlot, lastSlot).anyMatch(rebuild::needsRebuild);
    }

    /** Returns the lowest purge boundary in the slot range, in epoch milliseconds. */
    long purgeBoundary(int firstSlot, int lastSlot) {
        long min = Long.MAX_VALUE;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            min = Math.min(min, purgeBoundaries.of(slot));
        }
        return min;
    }
}
