package io.murmur.scenarios;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.VoteLog;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Forwards to another storage. */
abstract class AlteredStorage implements Storage {
    private final Storage storage;

    AlteredStorage(Storage storage) {
        this.storage = storage;
    }

    @Override
    public void write(Key key, Cell cell, Durability durability, Consumer<WriteOutcome> callback) {
        storage.write(key, cell, durability, callback);
    }

    @Override
    public VoteLog votes() {
        return storage.votes();
    }

    @Override
    public boolean isDamaged(int slot) {
        return storage.isDamaged(slot);
    }

    @Override
    public long purgeBoundary(int slot) {
        return storage.purgeBoundary(slot);
    }

    @Override
    public void read(Key key, Consumer<ReadOutcome> callback) {
        storage.read(key, callback);
    }

    @Override
    public AccessCounters uses() {
        return storage.uses();
    }

    @Override
    public void promise(long timestamp, Consumer<PromiseOutcome> callback) {
        storage.promise(timestamp, callback);
    }

    @Override
    public void afterPendingWrites(Runnable callback) {
        storage.afterPendingWrites(callback);
    }

    @Override
    public void scan(int firstSlot, int lastSlot, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        storage.scan(firstSlot, lastSlot, after, limit, callback);
    }

    @Override
    public void scanSince(
            long sinceMillis,
            int firstSlot,
            int lastSlot,
            @Nullable Key after,
            int limit,
            Consumer<ScanOutcome> callback) {
        storage.scanSince(sinceMillis, firstSlot, lastSlot, after, limit, callback);
    }

    @Override
    public void scanCache(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {
        storage.scanCache(cache, slots, after, limit, callback);
    }

    @Override
    public void scanKeys(String cache, SlotSet slots, @Nullable Key after, int limit, Consumer<ScanOutcome> callback) {

        storage.scanKeys(cache, slots, after, limit, callback);
    }

    @Override
    public void countKeys(
            String cache, SlotSet slots, int slotsPerPartition, long wallMillis, Consumer<CountStep> callback) {
        storage.countKeys(cache, slots, slotsPerPartition, wallMillis, callback);
    }
}
