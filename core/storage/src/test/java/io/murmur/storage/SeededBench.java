package io.murmur.storage;

import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Storage;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/** Runs a storage on a simulated disk with deterministic scheduling. */
final class SeededBench implements StorageBench {

    private final RandomGenerator random;
    private final SimulatedDisk disk;
    private final StorageFactory factory;
    private SeededThreads threads;
    private Storage storage;

    /** Opens the storage under test. */
    interface StorageFactory {
        Storage open(SimulatedDisk disk, SeededThreads threads) throws IOException;
    }

    SeededBench(long seed, StorageFactory factory) throws IOException {
        this.random = new Random(seed);
        this.disk = new SimulatedDisk(random);
        this.factory = factory;
        this.threads = new SeededThreads(random, 1);
        this.storage = factory.open(disk, threads);
    }

    @Override
    public <T> T execute(Call<T> call) {
        return await(start(call));
    }

    @Override
    public <T> CompletableFuture<T> start(Call<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Storage current = storage;
        threads.shard(0).execute(() -> call.on(current, result::complete));
        return result;
    }

    @Override
    public <T> T await(CompletableFuture<T> result) {
        threads.runUntil(result::isDone);
        return result.join();
    }

    @Override
    public void restart() throws IOException {
        disk.crash();
        threads = new SeededThreads(random, 1);
        storage = factory.open(disk, threads);
    }

    @Override
    public void close() {
        // There are no real resources to release.
    }
}
