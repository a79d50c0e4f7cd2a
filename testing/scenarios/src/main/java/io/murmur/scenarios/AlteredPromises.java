package io.murmur.scenarios;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.PaxosPromises;
import io.murmur.spi.Storage;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/** Forwards to other promises. */
abstract class AlteredPromises implements PaxosPromises {
    private final PaxosPromises promises;

    AlteredPromises(PaxosPromises promises) {
        this.promises = promises;
    }

    @Override
    public long timestamp() {
        return promises.timestamp();
    }

    @Override
    public void raiseFloor(int firstSlot, int lastSlot, long timestamp, Consumer<Boolean> callback) {
        promises.raiseFloor(firstSlot, lastSlot, timestamp, callback);
    }

    @Override
    public void fence(String cache, long timestamp, Consumer<Boolean> callback) {
        promises.fence(cache, timestamp, callback);
    }

    @Override
    public void afterOpenVotes(IntPredicate slots, Runnable task) {
        promises.afterOpenVotes(slots, task);
    }

    @Override
    public void afterAllVotes(IntPredicate slots, Runnable task) {
        promises.afterAllVotes(slots, task);
    }

    @Override
    public void afterLeasesOfOlderRings(Runnable task) {
        promises.afterLeasesOfOlderRings(task);
    }

    @Override
    public void afterLeasesOn(Key key, Cell cell, Runnable write) {
        promises.afterLeasesOn(key, cell, write);
    }

    @Override
    public Cell beforeWrite(Key key, Cell cell) {
        return promises.beforeWrite(key, cell);
    }

    @Override
    public void afterWrite(Key key, Cell written, Storage.WriteOutcome outcome) {
        promises.afterWrite(key, written, outcome);
    }
}
