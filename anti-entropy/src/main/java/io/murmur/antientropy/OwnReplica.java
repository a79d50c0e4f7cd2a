package io.murmur.antientropy;

import io.murmur.cluster.CellObserver;
import io.murmur.cluster.Promises;
import io.murmur.cluster.PurgeBoundaries;
import io.murmur.cluster.Rebuild;
import io.murmur.cluster.Storage;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A shard's own replica, as its sync sees it.
 *
 * @param promises what it has promised to atomic operations: is told of each write, since it comes by no coordinator's request
 * @param observation takes whoever is to be told of each change; called once, before anything else
 */
public record OwnReplica(
        Storage storage,
        PurgeBoundaries purgeBoundaries,
        Rebuild rebuild,
        Promises promises,
        Consumer<CellObserver> observation) {

    /** Writes durably, whatever the cache's durability: others let go of what this node says it holds. */
    void write(Key key, Cell cell, Consumer<Storage.WriteOutcome> then) {
        promises.writing(key, cell.version());
        storage.write(key, cell, Durability.FSYNC, then);
    }

    /**
     * Writes what one who catches up has from an owner: also into what is damaged, and however old it is. This node's purge boundary speaks of the
     * caches that it owned; of others it may be about to become an owner.
     */
    void writeAnyAge(Key key, Cell cell, Consumer<Storage.WriteOutcome> then) {
        promises.writing(key, cell.version());
        rebuild.write(key, cell, then);
    }

    /** Scans also what is damaged, as far as it is there. */
    void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<Storage.ScanOutcome> then) {
        if (isDamaged(firstSlot, lastSlot)) {
            rebuild.scan(firstSlot, lastSlot, after, limit, then);
        } else {
            storage.scan(firstSlot, lastSlot, after, limit, then);
        }
    }

    boolean isDamaged(int firstSlot, int lastSlot) {
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            if (rebuild.isDue(slot)) {
                return true;
            }
        }
        return false;
    }

    /** The least of some slots: as of which all of them have forgotten. */
    long purgeBoundary(int firstSlot, int lastSlot) {
        long least = Long.MAX_VALUE;
        for (int slot = firstSlot; slot <= lastSlot; slot++) {
            least = Math.min(least, purgeBoundaries.of(slot));
        }
        return least;
    }
}
