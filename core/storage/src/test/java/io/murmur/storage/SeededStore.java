package io.murmur.storage;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** A store on a simulated disk with deterministic scheduling, which exposes its internals to tests. The methods use shard 0. */
final class SeededStore {

    final Random random;
    final SimulatedDisk disk;
    final FaultyDisk faults;
    final List<String> fatal = new ArrayList<>();
    SeededThreads threads;
    ReplicaStore store;

    private StoreSettings settings;
    private final Random salts = new Random(1);

    SeededStore(StoreSettings settings) throws IOException {
        this(settings, 7);
    }

    SeededStore(StoreSettings settings, long seed) throws IOException {
        this.settings = settings;
        this.random = new Random(seed);
        this.disk = new SimulatedDisk(random);
        this.faults = new FaultyDisk(disk);
        this.threads = new SeededThreads(random, settings.shards());
        this.store = openStore();
    }

    private ReplicaStore openStore() throws IOException {
        ReplicaStore opened =
                ReplicaStore.open(settings, faults, threads, threads.threads(), (reason, cause) -> fatal.add(reason));
        opened.recycleLogSegments(salts);
        return opened;
    }

    /** Simulates a power failure and restarts the store. */
    void powerCut() throws IOException {
        disk.crash();
        start();
    }

    /** Like {@link #start()}, with other settings. */
    void start(StoreSettings newSettings) throws IOException {
        settings = newSettings;
        start();
    }

    /** Opens a new store on the same disk, as a restarted process would. */
    void start() throws IOException {
        threads = new SeededThreads(random, settings.shards());
        store = openStore();
    }

    /** Runs all pending tasks, closes the store and shuts down the log executor. */
    void close() {
        threads.runUntilIdle();
        threads.setLogExecutor(Runnable::run);
        store.close();
        threads.setLogExecutor(task -> {
            throw new RejectedExecutionException("closed");
        });
    }

    /** Starts a write, and returns a list that will receive its outcome. */
    List<WriteOutcome> startWrite(Key key, Cell cell, Durability durability) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        threads.shard(0).execute(() -> store.shard(0).write(key, cell, durability, outcomes::add));
        return outcomes;
    }

    WriteOutcome write(Key key, Cell cell) {
        List<WriteOutcome> outcomes = startWrite(key, cell, Durability.FSYNC);
        threads.runUntil(() -> !outcomes.isEmpty());
        return outcomes.get(0);
    }

    ReadOutcome read(Key key) {
        List<ReadOutcome> outcomes = new ArrayList<>();
        threads.shard(0).execute(() -> store.shard(0).read(key, outcomes::add));
        threads.runUntil(() -> !outcomes.isEmpty());
        return outcomes.get(0);
    }

    ScanOutcome scan(@Nullable Key after, int limit) {
        List<ScanOutcome> outcomes = new ArrayList<>();
        threads.shard(0).execute(() -> store.shard(0).scan(0, Slots.COUNT - 1, after, limit, outcomes::add));
        threads.runUntil(() -> !outcomes.isEmpty());
        return outcomes.get(0);
    }

    /** Returns the visible entries of all slots. */
    List<KeyedCell> scanAll() {
        return ((ScanOutcome.CellPage) scan(null, 100_000)).entries();
    }

    /** Raises the purge boundaries of all slots, and waits until they take effect. */
    void raise(long wallMillis) {
        List<Boolean> done = new ArrayList<>();
        threads.shard(0)
                .execute(() -> store.purgeBoundaries(0).raise(0, Slots.COUNT - 1, wallMillis, () -> done.add(true)));
        threads.runUntil(() -> !done.isEmpty());
    }

    /** Advances time by one purge interval, and runs all resulting tasks. */
    void purge() {
        threads.runUntilIdle();
        threads.advance(settings.purgeInterval());
        threads.runUntilIdle();
    }

    /** Writes keys with 100-byte values, and runs the resulting flushes and compactions. */
    void fill(int keys, long firstTimestamp) {
        for (int i = 0; i < keys; i++) {
            write(StorageContract.key(i), StorageContract.live(firstTimestamp + i, 100));
        }
        threads.runUntilIdle();
    }

    List<String> files(String folder, String suffix) {
        return disk.list(folder).stream().filter(name -> name.endsWith(suffix)).toList();
    }

    long size(String name) throws IOException {
        try (var source = disk.open(name)) {
            return source.size();
        }
    }
}
