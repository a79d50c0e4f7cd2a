package io.murmur.client;

import java.util.concurrent.CompletableFuture;

/**
 * A held lock, or held permits of a semaphore. The client renews the lease until it is released, unless
 * {@link LockOptions#noRenewal} is set. Thread-safe: any thread may release it.
 */
public interface Lease extends AutoCloseable {
    /**
     * Returns a positive number below 2<sup>53</sup> that is higher than the tokens of all earlier holders that this
     * lease excludes. Let the protected resource reject lower tokens than the last one that it has seen.
     */
    long fencingToken();

    /** Returns whether the lease is neither released nor lost. Does not contact the cluster. */
    boolean isLeaseValid();

    /**
     * Returns a future that completes if the lease expires, or its client is closed, before it is released. Otherwise
     * it never completes. Callbacks run like a {@link LockOptions.LeaseListener}.
     */
    CompletableFuture<Void> whenLost();

    /**
     * Releases the lease without blocking. If the request fails, the future completes normally, and the client retries
     * in the background. Cancelling the future has no effect. Idempotent.
     *
     * @return a future that completes in the common fork-join pool, and fails with {@link LeaseLostException} if the
     *     lease had been lost
     */
    CompletableFuture<Void> release();

    /**
     * Releases the lease like {@link #release}, and waits for the reply unless it is called on the client's event loop.
     * Does not throw if the lease had been lost.
     */
    @Override
    void close();
}
