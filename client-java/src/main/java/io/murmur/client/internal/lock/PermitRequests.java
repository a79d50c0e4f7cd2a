package io.murmur.client.internal.lock;

import io.murmur.client.ConnectionException;
import io.murmur.client.MurmurException;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.PendingCall;
import io.murmur.client.internal.connection.Router;
import io.murmur.client.internal.result.Failures;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.protocol.AtomicOperation.AcquireLease;
import io.murmur.protocol.AtomicOperation.PermitOperation;
import io.murmur.protocol.AtomicOperation.ReleaseLease;
import io.murmur.protocol.AtomicOperation.RenewLease;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.lock.LeaseClaim.Reply;
import io.murmur.protocol.lock.PermitResult;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** Sends the requests of locks, semaphores and rate limiters, and runs their tasks on the event loop. Thread-safe. */
final class PermitRequests {
    /** An attempt counts as late after a third of the timeout, so a long poll extends the timeout threefold. */
    private static final long POLL_TIMEOUT_FACTOR = 3;

    private final Router router;
    private final Clock clock;
    private final long timeoutNanos;
    private final CountDownLatch closed = new CountDownLatch(1);

    PermitRequests(Router router, Clock clock, Duration timeout) {
        this.router = router;
        this.clock = clock;
        this.timeoutNanos = timeout.toNanos();
    }

    static void checkPermits(int permits, int max) {
        if (permits < 1 || permits > max) {
            throw new IllegalArgumentException("permits must be from 1 to " + max + ", not " + permits);
        }
    }

    static MurmurException closedException() {
        return new ConnectionException("the client was closed", MurmurException.Effect.NONE);
    }

    /** Waits for a future that fails only with unchecked exceptions. */
    static <T> T awaitInterruptibly(CompletableFuture<T> future) throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            return Futures.await(future);
        }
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
        PendingCall call = new PendingCall(
                key,
                (id, epoch, deadline, origin) ->
                        new ClientRequest.AtomicUpdate(id, epoch, deadline, key, operation, false, origin),
                true,
                true,
                nowNanos() + Math.min(timeoutNanos, maxTimeoutNanos) + POLL_TIMEOUT_FACTOR * pollNanos);
        call.markAtomic();
        call.markPermitRequest();
        if (operation instanceof RenewLease || operation instanceof ReleaseLease) {
            // Otherwise a busy client would lose its leases, and could not free the locks that others wait for.
            call.markUrgent();
        }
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
        try {
            router.loop().execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Schedules a task, and returns an action that cancels it. Call it on the event loop. */
    Runnable schedule(long delayNanos, Runnable task) {
        Future<?> timer = router.loop().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        return () -> timer.cancel(false);
    }

    /** Waits for the given time, and throws if the client is closed first. */
    void sleep(long nanos) throws InterruptedException {
        if (closed.await(nanos, TimeUnit.NANOSECONDS)) {
            throw closedException();
        }
    }

    boolean isClosed() {
        return closed.getCount() == 0 || router.isClosed();
    }

    void close() {
        closed.countDown();
    }
}
