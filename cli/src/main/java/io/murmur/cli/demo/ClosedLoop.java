package io.murmur.cli.demo;

import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Runs numbered requests as a closed loop: each completed request starts the next one on its thread. Thread-safe. */
final class ClosedLoop {

    private final int total;
    private final int maxInFlight;
    private final IntFunction<CompletableFuture<?>> request;
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    private boolean isSending;
    private int next;
    private int done;

    /**
     * Starts the requests 0 to {@code total - 1}, and returns a future that completes after the last one.
     *
     * @param maxInFlight number of concurrent requests, at least 1
     */
    static CompletableFuture<?> run(int total, int maxInFlight, IntFunction<CompletableFuture<?>> request) {
        ClosedLoop loop = new ClosedLoop(total, maxInFlight, request);
        loop.sendMore();
        return loop.ended;
    }

    private ClosedLoop(int total, int maxInFlight, IntFunction<CompletableFuture<?>> request) {
        this.total = total;
        this.maxInFlight = maxInFlight;
        this.request = request;
    }

    private synchronized void sendMore() {
        // If a request completes synchronously, the running loop sends the next one, to avoid unbounded recursion.
        if (!isSending) {
            isSending = true;
            while (next - done < maxInFlight && next < total) {
                request.apply(next++).whenComplete((result, failure) -> onDone());
            }
            isSending = false;
        }
        if (done == total) {
            ended.complete(null);
        }
    }

    private synchronized void onDone() {
        done++;
        sendMore();
    }
}
