package io.murmur.testing.system;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** Threads that repeat an operation until they are closed. An exception in any thread fails the test. */
final class Load implements AutoCloseable {

    private final List<CompletableFuture<Void>> threads;
    private volatile boolean isClosed;

    /** Starts the threads. The operation receives the index of its thread. */
    Load(int threadCount, IntConsumer operation) {
        threads = IntStream.range(0, threadCount)
                .mapToObj(thread -> CompletableFuture.runAsync(
                        () -> {
                            while (!isClosed) {
                                operation.accept(thread);
                            }
                        },
                        task -> Thread.ofPlatform().daemon().start(task)))
                .toList();
    }

    /** Waits until a counter has grown by {@code amount}, and rethrows the failure of any thread. */
    void awaitMore(String description, LongSupplier counter, long amount) {
        long target = counter.getAsLong() + amount;
        Nodes.await(amount + " more " + description, () -> {
            threads.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
            return counter.getAsLong() >= target;
        });
    }

    @Override
    public void close() {
        isClosed = true;
        threads.forEach(CompletableFuture::join);
    }
}
