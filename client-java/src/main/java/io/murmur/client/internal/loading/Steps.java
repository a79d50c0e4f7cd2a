package io.murmur.client.internal.loading;

import io.murmur.client.internal.connection.CallerExecutor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/** Combines the asynchronous steps of a load. */
final class Steps {

    /** Keeps a bulk load well below the client's limit of in-flight requests. */
    private static final int MAX_CONCURRENT_REQUESTS = 128;

    private Steps() {}

    static CompletableFuture<Void> done() {
        return CompletableFuture.allOf();
    }

    static CompletableFuture<Void> all(Stream<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }

    /** Runs a step for one chunk after another, until one fails. */
    static <T> CompletableFuture<Void> forEachChunk(
            List<T> items, int size, Executor executor, Function<List<T>, CompletableFuture<Void>> step) {
        CompletableFuture<Void> last = done();
        for (int from = 0; from < items.size(); from += size) {
            List<T> chunk = items.subList(from, Math.min(items.size(), from + size));
            last = last.thenComposeAsync(ignored -> step.apply(chunk), executor);
        }
        return last;
    }

    /** Sends a request for each item, with limited concurrency. None is in flight once the future completes. */
    static <T> CompletableFuture<Void> forEach(
            List<T> items, Executor executor, Function<T, CompletableFuture<?>> request) {
        return forEachChunk(
                items,
                MAX_CONCURRENT_REQUESTS,
                executor,
                // Composing turns a thrown exception into a failed future.
                chunk -> all(chunk.stream().map(item -> done().thenCompose(ignored -> request.apply(item)))));
    }

    /**
     * Returns a future that completes after a delay, or fails if a blocking caller is interrupted. Completing it earlier
     * cancels the timer. Must be called on the executor.
     */
    static CompletableFuture<Boolean> timer(Duration delay, Executor executor) {
        CompletableFuture<Boolean> timer = new CompletableFuture<>();
        if (executor instanceof CallerExecutor caller) {
            caller.failOnInterrupt(timer);
        }
        return timer.completeOnTimeout(true, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
    }
}
