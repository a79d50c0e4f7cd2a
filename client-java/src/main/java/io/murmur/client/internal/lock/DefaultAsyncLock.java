package io.murmur.client.internal.lock;

import io.murmur.client.AsyncLock;
import io.murmur.client.Lease;
import io.murmur.client.internal.connection.Futures;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link AsyncLock}, and the waits of the blocking locks and semaphores. */
record DefaultAsyncLock(Leases leases, LeaseRequest request) implements AsyncLock {
    @Override
    public CompletableFuture<Lease> acquire() {
        return acquire(DefaultLease.FOREVER_NANOS, Optional::orElseThrow);
    }

    @Override
    public CompletableFuture<Optional<Lease>> tryAcquire(Duration timeout) {
        return acquire(TimeUnit.NANOSECONDS.convert(timeout), Function.identity());
    }

    private <T> CompletableFuture<T> acquire(long waitNanos, Function<Optional<Lease>, T> toResult) {
        DefaultLease lease = new DefaultLease(leases, request, null);
        CompletableFuture<T> outcome = lease.acquire(waitNanos)
                .thenApply(isAcquired -> toResult.apply(isAcquired ? Optional.of(lease) : Optional.empty()));
        CompletableFuture<T> result = new PendingLease<>();
        result.whenComplete((value, failure) -> {
            if (failure != null || !isOutcome(value, outcome)) {
                lease.cancel();
            }
        });
        Futures.forward(outcome, result, PermitRequests.COMMON_POOL);
        return result;
    }

    /** Returns false if the application has completed the future with a value of its own. */
    private static <T> boolean isOutcome(@Nullable T value, CompletableFuture<T> outcome) {
        return outcome.isDone()
                && !outcome.isCompletedExceptionally()
                && outcome.join().equals(value);
    }

    @Override
    public <T> CompletableFuture<T> withLock(Function<? super Lease, ? extends CompletionStage<T>> action) {
        Objects.requireNonNull(action, "action");
        CompletableFuture<Lease> acquired = acquire();
        CompletableFuture<T> result = new CompletableFuture<>();
        Futures.forward(acquired.thenCompose(lease -> runAndRelease(action, lease)), result, Runnable::run);
        result.whenComplete((value, failure) -> acquired.cancel(false));
        return result;
    }

    private static <T> CompletableFuture<T> runAndRelease(
            Function<? super Lease, ? extends CompletionStage<T>> action, Lease lease) {
        CompletableFuture<T> work = CompletableFuture.completedFuture(lease).thenCompose(action);
        return work.handle((value, failure) -> lease.release()
                        .exceptionallyCompose(loss -> failure == null
                                ? CompletableFuture.failedFuture(loss)
                                : CompletableFuture.completedFuture(null)))
                .thenCompose(released -> released.thenCompose(ignored -> work));
    }

    /** Blocks until the lease is acquired, or returns null if that takes too long. */
    @Nullable
    DefaultLease await(long waitNanos) throws InterruptedException {
        DefaultLease lease = leaseOfCurrentThread();
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        try {
            return Futures.awaitInterruptibly(lease.acquire(waitNanos)) ? lease : null;
        } catch (InterruptedException e) {
            lease.cancel();
            throw e;
        }
    }

    /** Like {@link #await}, but continues after an interrupt, and preserves the interrupt status. */
    @Nullable
    DefaultLease awaitUninterruptibly(long waitNanos) {
        DefaultLease lease = leaseOfCurrentThread();
        return Futures.await(lease.acquire(waitNanos)) ? lease : null;
    }

    private DefaultLease leaseOfCurrentThread() {
        leases.requests().router().checkBlockingAllowed();
        return new DefaultLease(leases, request, Thread.currentThread());
    }

    @Override
    public String toString() {
        return "AsyncLock[" + request + "]";
    }

    /** A future that is cancelled if a dependent stage completes first, because that stage would never get the lease. */
    private static final class PendingLease<T> extends CompletableFuture<T> {
        @Override
        public <U> CompletableFuture<U> newIncompleteFuture() {
            CompletableFuture<U> dependent = new CompletableFuture<>();
            if (!isDone()) {
                dependent.whenComplete((value, failure) -> cancel(false));
            }
            return dependent;
        }
    }
}
