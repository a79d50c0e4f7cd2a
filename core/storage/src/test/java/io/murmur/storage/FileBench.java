package io.murmur.storage;

import io.murmur.spi.Storage;
import io.murmur.storage.file.FileDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs a single-shard store on real files and threads. A restart closes it cleanly, because a process cannot abandon
 * its own open files.
 */
final class FileBench implements StorageBench {

    private static final long TIMEOUT_SECONDS = 60;

    private final Path folder;
    private final StoreSettings settings;
    private final RealThreads threads = new RealThreads(1);
    private FileDisk disk;
    private ReplicaStore store;

    FileBench(Path folder, StoreSettings settings) throws IOException {
        this.folder = folder;
        this.settings = settings;
        this.disk = FileDisk.open(folder);
        this.store = openStore();
    }

    private ReplicaStore openStore() throws IOException {
        return ReplicaStore.open(settings, disk, threads, threads.threads(), TestSettings.FAIL_ON_FATAL);
    }

    ReplicaStore store() {
        return store;
    }

    @Override
    public <T> T execute(Call<T> call) {
        return await(start(call));
    }

    @Override
    public <T> CompletableFuture<T> start(Call<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Storage current = store.shard(0);
        threads.shard(0).execute(() -> call.on(current, result::complete));
        return result;
    }

    @Override
    public <T> T await(CompletableFuture<T> result) {
        return result.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    @Override
    public void restart() throws IOException {
        closeStore();
        disk = FileDisk.open(folder);
        store = openStore();
    }

    private void closeStore() throws IOException {
        // Let the tasks already queued on the shard's thread finish first.
        awaitShard();
        store.close();
        awaitShard();
        disk.close();
    }

    private void awaitShard() {
        await(CompletableFuture.runAsync(() -> {}, threads.shard(0)));
    }

    @Override
    public void close() throws IOException {
        closeStore();
        threads.close();
    }
}
