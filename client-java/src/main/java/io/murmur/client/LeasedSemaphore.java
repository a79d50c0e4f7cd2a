package io.murmur.client;

import java.time.Duration;
import java.util.Optional;

/**
 * A cluster-wide counting semaphore. Permits are leased like a {@link FencedLock}, so those of a dead process return
 * automatically. Waiting processes are served in order of arrival. Not reentrant. Thread-safe, but must not be used on
 * the client's event loop.
 *
 * <p>If clients disagree about the number of permits, as in a rolling deployment, each acquires permits only while all
 * holders together stay within its own number.
 */
public interface LeasedSemaphore {
    /**
     * Acquires one permit like {@link #acquire(int)}.
     *
     * @throws InterruptedException if the thread is interrupted
     */
    default Permit acquire() throws InterruptedException {
        return acquire(1);
    }

    /**
     * Acquires permits atomically. Waits for as long as too few are free or the cluster is unavailable.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the semaphore's number of permits
     * @throws MurmurException if the client is closed, or the failure is permanent, such as a missing permission
     * @throws InterruptedException if the thread is interrupted
     */
    Permit acquire(int permits) throws InterruptedException;

    /** Acquires one permit like {@link #tryAcquire(int)}. */
    default Optional<Permit> tryAcquire() {
        return tryAcquire(1);
    }

    /**
     * Acquires permits without waiting; empty if too few are free.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the semaphore's number of permits
     * @throws MurmurException if the request fails
     */
    Optional<Permit> tryAcquire(int permits);

    /**
     * Waits up to {@code timeout} for permits; empty if too few became free. A slow cluster can extend the wait by the
     * request timeout. A zero or negative timeout does not wait.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the semaphore's number of permits
     * @throws MurmurException if the last request fails
     * @throws InterruptedException if the thread is interrupted
     */
    Optional<Permit> tryAcquire(int permits, Duration timeout) throws InterruptedException;

    /**
     * Returns an asynchronous view that acquires the given number of permits at a time.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the semaphore's number of permits
     */
    AsyncLock async(int permits);

    /** The permits of one acquisition. */
    interface Permit extends Lease {}
}
