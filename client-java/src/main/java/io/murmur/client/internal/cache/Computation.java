package io.murmur.client.internal.cache;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.internal.cache.ComputeQueue.Target;
import io.murmur.client.internal.cache.ComputeQueue.Update;
import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.TypedValue;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * One update in the {@link ComputeQueue}. It fails without an effect at its deadline, unless a request is in flight for
 * it, which then ends by that deadline. Thread-safe.
 */
final class Computation<T> {

    /** No write starts in the last tenth of the timeout, where it would probably have an unknown outcome. */
    private static final int RESERVE_DIVISOR = 10;

    private final Target target;
    private final CacheRequests requests;
    private final DefaultRequestOptions options;
    private final Function<Optional<TypedValue>, Update<T>> function;
    private final Executor executor;
    private final CompletableFuture<T> future = new CompletableFuture<>();
    private final long timeoutNanos;
    private final long deadlineNanos;

    /** Whether a request decides the outcome, so that the timer must not. Guarded by this object. */
    private boolean isClaimed;

    /** Whether the update is about to fail. Guarded by this object. */
    private boolean isExpired;

    private volatile int conflicts;

    /**
     * The outcome of one run of the function.
     *
     * @param report completes the update with the function's result or exception
     */
    record Run(boolean isWrite, Optional<TypedValue> value, Runnable report) {}

    Computation(
            Target target,
            CacheRequests requests,
            DefaultRequestOptions options,
            Function<Optional<TypedValue>, Update<T>> function,
            Executor executor) {
        this.target = target;
        this.requests = requests;
        this.options = options;
        this.function = function;
        this.executor = executor;
        this.timeoutNanos = requests.timeout(options).toNanos();
        this.deadlineNanos = requests.clock().monotonicNanos() + timeoutNanos;
        CompletableFuture<Boolean> timer =
                new CompletableFuture<Boolean>().completeOnTimeout(true, timeoutNanos, TimeUnit.NANOSECONDS);
        timer.thenRun(this::expireIfDue);
        future.whenComplete((_, _) -> timer.cancel(false));
    }

    CompletableFuture<T> future() {
        return future;
    }

    Target target() {
        return target;
    }

    long deadlineNanos() {
        return deadlineNanos;
    }

    long reserveNanos() {
        return timeoutNanos / RESERVE_DIVISOR;
    }

    /** Returns the options for a request that ends by the given deadline. */
    DefaultRequestOptions optionsUntil(long nanos) {
        return requests.withDeadline(options, nanos);
    }

    /** Keeps blocking and asynchronous updates apart, so that no function runs on the thread of another caller. */
    boolean canShareWriteWith(Computation<?> other) {
        return requests.isBlocking() == other.requests.isBlocking()
                && options.equalsExceptTimeout(other.options)
                && requests.canShareRequest(deadlineNanos, other.deadlineNanos);
    }

    /** Runs the function on its executor. The result is empty if the update ends first. */
    CompletableFuture<Optional<Run>> run(Optional<TypedValue> current) {
        CompletableFuture<Optional<Run>> run = new CompletableFuture<>();
        future.whenComplete((_, _) -> run.complete(Optional.empty()));
        executor.execute(() -> {
            if (!run.isDone()) {
                run.complete(Optional.of(apply(current)));
            }
        });
        return run;
    }

    private Run apply(Optional<TypedValue> current) {
        try {
            Update<T> update = function.apply(current);
            return new Run(update.isWrite(), update.value(), () -> future.complete(update.result()));
        } catch (Throwable e) {
            return new Run(false, current, () -> future.completeExceptionally(e));
        }
    }

    /**
     * Keeps the timer from failing the update until {@link #unclaim}. Fails it and returns false if too little time is
     * left.
     *
     * @param requestCount the number of requests that must still follow each other
     */
    boolean claim(int requestCount) {
        synchronized (this) {
            isExpired |= deadlineNanos - requests.clock().monotonicNanos() < requestCount * reserveNanos();
            isClaimed = !isExpired && !future.isDone();
            if (isClaimed) {
                return true;
            }
        }
        failOutOfTime();
        return false;
    }

    /** Ends a claim after a request that has had no effect. */
    void unclaim() {
        synchronized (this) {
            isClaimed = false;
        }
        // The timer may have fired during the claim.
        expireIfDue();
    }

    /** Counts a conflict. Only one batch at a time calls this. */
    @SuppressWarnings("NonAtomicVolatileUpdate")
    void countConflict() {
        conflicts++;
    }

    private void expireIfDue() {
        synchronized (this) {
            if (isClaimed || deadlineNanos - requests.clock().monotonicNanos() > 0) {
                return;
            }
            isExpired = true;
        }
        failOutOfTime();
    }

    private void failOutOfTime() {
        future.completeExceptionally(new RequestTimeoutException(
                "timeout: the key was not updated (conflicts with other writers: " + conflicts
                        + "); raise the timeout, or reduce concurrent updates of this key",
                0,
                0,
                Effect.NONE));
    }
}
