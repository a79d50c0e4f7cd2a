package io.murmur.client;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The asynchronous view of a {@link FencedLock} or of permits of a {@link LeasedSemaphore}. It shares their queue, and
 * has their guarantees. The holder is a {@link Lease}, not a thread, so the lock is <b>not reentrant</b>. Its methods
 * never block, and a waiter needs no thread. Thread-safe.
 *
 * <pre>{@code
 * client.lock("invoice:42").async().withLock(lease -> invoices.updateAsync(invoice, lease.fencingToken()));
 * }</pre>
 *
 * <p>Futures complete in the {@linkplain java.util.concurrent.ForkJoinPool#commonPool common pool}, so a slow callback
 * does not delay renewals. Move blocking work to another executor.
 *
 * <p>Cancelling a future, or completing it early with {@code orTimeout}, ends the wait, and releases a lease that
 * arrives too late. The same holds for a directly dependent stage, as long as the wait lasts. Later, cancelling such a
 * stage can skip the callback that would release the lease. {@link #withLock} has no such gap.
 */
public interface AsyncLock {
    /**
     * Acquires the lock. Waits for as long as it is held or the cluster is unavailable.
     *
     * @return a future that fails with a {@link MurmurException} if the client is closed, or the failure is permanent,
     *     such as a missing permission
     */
    CompletableFuture<Lease> acquire();

    /** Acquires the lock like {@link #tryAcquire(Duration)}, without waiting for it. */
    default CompletableFuture<Optional<Lease>> tryAcquire() {
        return tryAcquire(Duration.ZERO);
    }

    /**
     * Waits up to {@code timeout} for the lock. A request in flight is awaited, so a slow cluster can extend the wait.
     * A zero or negative timeout does not wait.
     *
     * @return a future that is empty if the lock did not become free, and fails with a {@link MurmurException} if the
     *     last request fails
     */
    CompletableFuture<Optional<Lease>> tryAcquire(Duration timeout);

    /**
     * Acquires the lock like {@link #acquire}, calls {@code action}, and releases the lock when the action's stage has
     * completed or the action has thrown. Cancelling the future ends the wait, but an action that has started keeps the
     * lock until it completes.
     *
     * @return a future with the action's outcome, which completes after the release. If the action succeeds but the
     *     lease was lost, it fails with {@link LeaseLostException}
     */
    <T> CompletableFuture<T> withLock(Function<? super Lease, ? extends CompletionStage<T>> action);
}
