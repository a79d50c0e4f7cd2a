package io.murmur.client.internal.lock;

import static io.murmur.client.internal.connection.CallOptions.ATOMIC;
import static io.murmur.client.internal.connection.CallOptions.BATCH;
import static io.murmur.client.internal.connection.CallOptions.SHARE_GLOBAL_COORDINATOR;
import static io.murmur.client.internal.connection.CallOptions.URGENT;
import static io.murmur.client.internal.connection.CallOptions.WAIT_FOR_CAPACITY;
import static io.murmur.client.internal.connection.CallOptions.WRITE;

import io.murmur.client.ConnectionException;
import io.murmur.client.MurmurException;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.result.Failures;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.ring.Caches;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.DowngradeLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.RenewLease;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.PermitResult;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/** Sends the requests of locks, semaphores and rate limiters, and runs their tasks on the event loop. Thread-safe. */
final class PermitRequests {
    /** An attempt counts as late after a third of the timeout, so a long poll extends the timeout threefold. */
    private static final long POLL_TIMEOUT_FACTOR = 3;

    /** The wrapper keeps {@link CompletableFuture} from starting a thread per task on a machine with few cores. */
    @SuppressWarnings("UnnecessaryMethodReference")
    static final Executor COMMON_POOL = ForkJoinPool.commonPool()::execute;

    private final Router router;
    private final Clock clock;
    private final long timeoutNanos;
    private final Set<CompletableFuture<?>> delayed = ConcurrentHashMap.newKeySet();
    private volatile boolean isClosed;

    PermitRequests(Router router, Clock clock, Duration timeout) {
        this.router = router;
        this.clock = clock;
        this.timeoutNanos = timeout.toNanos();
    }

    static void checkPermits(int permits) {
        if (permits < 1) {
            throw new IllegalArgumentException("permits must be at least 1, not " + permits);
        }
    }

    static MurmurException closedException() {
        return new ConnectionException("the client was closed", MurmurException.Effect.NONE);
    }

    /** Returns a copy of a future for the application, whose callbacks must not run on the event loop. */
    static <T> CompletableFuture<T> inCommonPool(CompletableFuture<T> internal) {
        CompletableFuture<T> copy = new CompletableFuture<>();
        Futures.forward(internal, copy, COMMON_POOL);
        return copy;
    }

    /** Reports an operation to the observer. Omits the name of the lock, because there can be any number of names. */
    <T> CompletableFuture<T> observed(String operation, CompletableFuture<T> future) {
        return router.observed(operation, Caches.LOCKS, future);
    }

    Router router() {
        return router;
    }

    long nowNanos() {
        return clock.monotonicNanos();
    }

    /** Sends a request with the client's timeout, or with {@code maxTimeoutNanos} if that is shorter. */
    CompletableFuture<Reply.Decided> send(Key key, PermitOperation operation, long maxTimeoutNanos) {
        long pollNanos =
                operation instanceof AcquireLease acquire ? TimeUnit.MILLISECONDS.toNanos(acquire.waitMillis()) : 0;
        // A busy client must keep its leases, and free the locks that others wait for.
        boolean isUrgent = operation instanceof RenewLease
                || operation instanceof ReleaseLease
                || operation instanceof DowngradeLease;
        PendingCall call = new PendingCall(
                key,
                (id, epoch, deadline, origin) -> new ClientRequest.AtomicUpdate(
                        id, epoch, deadline, key, operation, false, origin, List.of(), Consistency.SERIAL),
                WRITE.with(BATCH)
                        .with(ATOMIC)
                        .with(SHARE_GLOBAL_COORDINATOR)
                        .with(isUrgent ? URGENT : WAIT_FOR_CAPACITY),
                nowNanos() + Math.min(timeoutNanos, maxTimeoutNanos) + POLL_TIMEOUT_FACTOR * pollNanos);
        CompletableFuture<Reply.Decided> decided = call.reply().thenApply(reply -> {
            ClientReply.Result result = ((ClientReply.One) reply).result();
            if (result instanceof ClientReply.Failed failed) {
                throw Failures.toException(failed.failure(), call.effect(), null);
            }
            return new Reply.Decided(
                    PermitResult.of((ClientReply.Changed) result), call.effect() == MurmurException.Effect.UNKNOWN);
        });
        router.submit(call);
        return decided;
    }

    /** Queues a task for the event loop. Returns false if the event loop has terminated. */
    boolean execute(Runnable task) {
        return router.tryExecute(task);
    }

    /** Schedules a task, and returns an action that cancels it. Call it on the event loop. */
    Runnable schedule(long delayNanos, Runnable task) {
        return router.environment().schedule(delayNanos, task);
    }

    /** Completes a future after a delay, or fails it if the client is closed first. */
    @SuppressWarnings("UndefinedEquals") // Futures are compared by identity.
    <T> void completeAfter(long nanos, CompletableFuture<T> future, T value) {
        if (nanos == 0) {
            future.complete(value);
            return;
        }
        delayed.add(future);
        future.completeOnTimeout(value, nanos, TimeUnit.NANOSECONDS)
                .whenComplete((result, failure) -> delayed.remove(future));
        if (isClosed) {
            future.completeExceptionally(closedException());
        }
    }

    boolean isClosed() {
        return isClosed || router.isClosed();
    }

    void close() {
        isClosed = true;
        delayed.forEach(future -> future.completeExceptionally(closedException()));
    }
}
