package io.murmur.redis.command.admin;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how long INFO waits for an estimate of the keys, which can take a second on a busy node with many tombstones.
 * If a new estimate is slow, a recent one is returned instead. Runs one estimate at a time. Thread-safe.
 */
final class RecentEstimate<T> {

    private static final long MAX_WAIT_MILLIS = 100;
    private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record Result<T>(T value, long nanos) {}

    private final LongSupplier monotonicNanos;
    private @Nullable CompletableFuture<T> latest;
    private volatile @Nullable Result<T> completed;

    RecentEstimate(LongSupplier monotonicNanos) {
        this.monotonicNanos = monotonicNanos;
    }

    /** Starts an estimate unless one is in flight. The future may complete on any thread. */
    synchronized CompletableFuture<T> get(Supplier<CompletableFuture<T>> estimate) {
        if (latest == null || latest.isDone()) {
            latest = estimate.get().thenApply(value -> {
                completed = new Result<>(value, monotonicNanos.getAsLong());
                return value;
            });
        }
        Result<T> previous = completed;
        return previous == null || monotonicNanos.getAsLong() - previous.nanos() > MAX_AGE_NANOS
                ? latest
                : latest.copy().completeOnTimeout(previous.value(), MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    }
}
