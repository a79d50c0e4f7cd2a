package io.murmur.client.internal.cache;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.options.DefaultRequestOptions;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Runs optimistic updates, each of which is a SERIAL read followed by a conditional write. Updates of the same target
 * run in the order of their arrival, because they would only conflict with each other. Only a write whose condition
 * failed is repeated: after an unknown outcome, that could apply the update twice. Thread-safe.
 */
public final class ComputeQueue {
    /** The maximum backoff starts at 2 ms and doubles with each conflict, up to 64 ms. */
    private static final int MAX_BACKOFF_EXPONENT = 6;

    /** No write starts in the last tenth of the timeout, where it would probably have an unknown outcome. */
    private static final int RESERVE_DIVISOR = 10;

    /** The latest update of each target. */
    private final Map<Object, CompletableFuture<?>> latest = new ConcurrentHashMap<>();

    /** One request of an update. Its options have the remaining time as their timeout. */
    public interface Step<T> {
        CompletableFuture<T> start(DefaultRequestOptions options);
    }

    /**
     * The outcome of a read.
     *
     * @param write stores the result, and completes with false if the target has changed since the read
     */
    public record Update<T>(T result, Step<Boolean> write) {}

    /**
     * Starts an update, and returns the result of the attempt whose write has succeeded.
     *
     * @param target equal for the updates that conflict
     * @param options their timeout covers the wait for earlier updates, and all attempts
     */
    public <T> CompletableFuture<T> run(
            Object target, CacheRequests requests, DefaultRequestOptions options, Step<Update<T>> read) {
        return new Computation<>(requests, options, read).enqueue(target);
    }

    /** The state of one update. Its steps run one after another. */
    private final class Computation<T> {
        private final CacheRequests requests;
        private final DefaultRequestOptions options;
        private final Step<Update<T>> read;
        private final CompletableFuture<T> future = new CompletableFuture<>();
        private final long timeoutNanos;
        private final long deadlineNanos;
        private int conflicts;

        Computation(CacheRequests requests, DefaultRequestOptions options, Step<Update<T>> read) {
            this.requests = requests;
            this.options = options;
            this.read = read;
            this.timeoutNanos = requests.timeout(options).toNanos();
            this.deadlineNanos = requests.clock().monotonicNanos() + timeoutNanos;
        }

        CompletableFuture<T> enqueue(Object target) {
            CompletableFuture<?> predecessor = latest.put(target, future);
            future.whenComplete((result, failure) -> latest.remove(target, future));
            if (predecessor == null) {
                attempt();
            } else {
                // Start in a new task, or a long queue of operations that fail immediately would overflow the stack.
                predecessor
                        .copy()
                        .orTimeout(timeoutNanos, TimeUnit.NANOSECONDS)
                        .whenComplete((result, failure) -> attemptAfter(0));
            }
            return future;
        }

        private void attemptAfter(long delayNanos) {
            CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(this::attempt);
        }

        private void attempt() {
            // Leave time for the read. Otherwise, in an overloaded queue, every operation would read and none would
            // write.
            if (!failIfOutOfTime(2 * timeoutNanos / RESERVE_DIVISOR)) {
                Futures.forwardFailure(
                        read.start(requests.withDeadline(options, deadlineNanos))
                                .thenAccept(this::write),
                        future);
            }
        }

        private void write(Update<T> update) {
            if (failIfOutOfTime(timeoutNanos / RESERVE_DIVISOR)) {
                return;
            }
            Futures.forwardFailure(
                    update.write()
                            .start(requests.withDeadline(options, deadlineNanos))
                            .thenAccept(isApplied -> {
                                if (isApplied) {
                                    future.complete(update.result());
                                } else {
                                    backOff();
                                }
                            }),
                    future);
        }

        private void backOff() {
            conflicts++;
            long maxNanos = TimeUnit.MILLISECONDS.toNanos(1L << Math.min(conflicts, MAX_BACKOFF_EXPONENT));
            attemptAfter(ThreadLocalRandom.current().nextLong(Math.min(maxNanos, timeoutNanos / RESERVE_DIVISOR)));
        }

        private boolean failIfOutOfTime(long reserveNanos) {
            boolean isOutOfTime = deadlineNanos - requests.clock().monotonicNanos() < reserveNanos;
            if (isOutOfTime) {
                future.completeExceptionally(new RequestTimeoutException(
                        "timeout: the key was not updated (conflicts with other writers: " + conflicts
                                + "); raise the timeout, or reduce concurrent updates of this key",
                        0,
                        0,
                        Effect.NONE));
            }
            return isOutOfTime;
        }
    }
}
