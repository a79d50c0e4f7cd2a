package io.murmur.storage;

import io.murmur.spi.Storage;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** A test harness that runs operations on a storage's thread, waits for their results, and restarts the storage. */
interface StorageBench extends AutoCloseable {

    /** Runs an operation on the storage's thread, and waits for its result. */
    <T> T execute(Call<T> call);

    /** Starts an operation on the storage's thread. */
    <T> CompletableFuture<T> start(Call<T> call);

    /** Waits for the result of a started operation. */
    <T> T await(CompletableFuture<T> result);

    /** Stops the storage, abruptly if possible, and reopens it from disk. */
    void restart() throws IOException;

    @Override
    void close() throws IOException;

    /** An asynchronous storage operation. */
    interface Call<T> {
        void on(Storage storage, Consumer<T> callback);
    }
}
