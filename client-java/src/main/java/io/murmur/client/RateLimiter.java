package io.murmur.client;

import java.time.Duration;

/**
 * A cluster-wide token bucket. It starts full, and refills evenly. A limiter with {@code n} permits per {@code period}
 * allows bursts of {@code n}, and at most {@code n + n * t / period} permits in any time {@code t}. Thread-safe, but
 * must not be used on the client's event loop.
 *
 * <p>All methods throw a {@link MurmurException} if their request fails, which may have consumed the permits. They
 * throw {@link InvalidRequestException} if the name was used with a different rate and its bucket is not full yet.
 */
public interface RateLimiter {
    /** Takes one permit if it is available now, and returns whether it did. */
    default boolean tryAcquire() {
        return tryAcquire(1);
    }

    /**
     * Takes permits if all are available now, and returns whether it did.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the size of the bucket
     */
    default boolean tryAcquire(int permits) {
        return attempt(permits).isAcquired();
    }

    /**
     * Reserves permits and waits for them. Returns false without waiting if they will not be available within
     * {@code timeout}. Callers are served in order of arrival. A negative timeout counts as zero.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the size of the bucket
     * @throws InterruptedException if the thread is interrupted; reserved permits are not returned
     */
    boolean tryAcquire(int permits, Duration timeout) throws InterruptedException;

    /**
     * Takes one permit like {@link #acquire(int)}.
     *
     * @throws InterruptedException if the thread is interrupted
     */
    default void acquire() throws InterruptedException {
        acquire(1);
    }

    /**
     * Reserves permits, and waits until they are available.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the size of the bucket
     * @throws InterruptedException if the thread is interrupted; reserved permits are not returned
     */
    void acquire(int permits) throws InterruptedException;

    /**
     * Takes permits like {@link #tryAcquire(int)}, and also reports when to retry.
     *
     * @throws IllegalArgumentException if {@code permits} is not from 1 to the size of the bucket
     */
    Attempt attempt(int permits);

    /** The result of {@link #attempt}. Immutable. */
    interface Attempt {
        /** Returns whether the permits were taken. */
        boolean isAcquired();

        /** Returns the time until the permits are available, unless others take them first; zero if they were taken. */
        Duration retryAfter();
    }
}
