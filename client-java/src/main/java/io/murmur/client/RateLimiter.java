package io.murmur.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A cluster-wide token bucket. It starts full, and refills evenly. A limiter with {@code n} permits per {@code period}
 * allows bursts of {@code n}, and at most {@code n + n * t / period} permits in any time {@code t}. Thread-safe.
 * Blocking methods must not be called on the client's event loop.
 *
 * <p>Each request applies the rate that its handle was created with, unless {@link #setRate} has overridden it. While
 * clients use different rates, as in a rolling deployment, they share one bucket, and the highest size and speed are
 * the limit. A change of the rate adds no permits to the bucket.
 *
 * <p>All methods fail with a {@link MurmurException} if their request fails, which may still have taken effect. They
 * fail with {@link InvalidRequestException} for more permits than both the handle's and the current size of the bucket.
 * Futures complete in the common fork-join pool. Cancelling one does not return its permits.
 */
public interface RateLimiter {
    /** Takes one permit if it is available now, and returns whether it did. */
    default boolean tryAcquire() {
        return tryAcquire(1);
    }

    /**
     * Takes permits if all are available now, and returns whether it did.
     *
     * @throws IllegalArgumentException if {@code permits} is less than 1
     */
    default boolean tryAcquire(int permits) {
        return attempt(permits).isAcquired();
    }

    /**
     * Reserves permits and waits for them. Returns false without waiting if they will not be available within
     * {@code timeout}. Callers are served in order of arrival. A negative timeout counts as zero.
     *
     * @throws IllegalArgumentException if {@code permits} is less than 1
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
     * @throws IllegalArgumentException if {@code permits} is less than 1
     * @throws InterruptedException if the thread is interrupted; reserved permits are not returned
     */
    void acquire(int permits) throws InterruptedException;

    /**
     * Takes permits like {@link #tryAcquire(int)}, and also reports when to retry.
     *
     * @throws IllegalArgumentException if {@code permits} is less than 1
     */
    Attempt attempt(int permits);

    /** Takes permits like {@link #attempt}, without blocking. */
    CompletableFuture<Attempt> attemptAsync(int permits);

    /** Reserves permits and waits for them like {@link #tryAcquire(int, Duration)}, without blocking. */
    CompletableFuture<Boolean> tryAcquireAsync(int permits, Duration timeout);

    /** Reserves permits and waits for them like {@link #acquire(int)}, without blocking. */
    CompletableFuture<Void> acquireAsync(int permits);

    /**
     * Overrides the rate for all handles of all clients, until {@link #resetRate} is called. The cluster stores this
     * rate without a TTL. Callers that already wait keep their reservations, which count against the new rate. Other
     * clients may repeat an earlier rejection for up to a second.
     *
     * <p>If the bucket becomes smaller than a request, only the methods that wait can grant that request.
     *
     * @param permits the size of the bucket, at least 1
     * @param period the time in which an empty bucket refills, from 1 ms to 366 days
     * @throws IllegalArgumentException if an argument is out of range
     */
    void setRate(int permits, Duration period);

    /** Undoes {@link #setRate}, so that each handle applies the rate that it was created with. */
    void resetRate();

    /** Fetches the rate that applies to this handle: that of {@link #setRate}, or else its own. */
    Rate rate();

    /** The size and speed of a bucket. Immutable. */
    interface Rate {
        /** Returns the size of the bucket. */
        int permits();

        /** Returns the time in which an empty bucket refills. */
        Duration period();
    }

    /** The result of {@link #attempt}. Immutable. */
    interface Attempt {
        /** Returns whether the permits were taken. */
        boolean isAcquired();

        /** Returns the time until the permits are available, unless others take them first; zero if they were taken. */
        Duration retryAfter();

        /**
         * Returns the whole permits that were left after this attempt. A rejection may repeat the number of an earlier
         * one, for up to a second.
         */
        int remaining();
    }
}
