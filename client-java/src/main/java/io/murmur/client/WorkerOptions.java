package io.murmur.client;

import io.murmur.client.internal.view.DefaultWorkerOptions;
import java.time.Duration;

/**
 * Options for a {@link QueueWorker}. Immutable and thread-safe: each method returns a copy. Applications must not
 * implement this interface.
 */
public interface WorkerOptions {

    /** Returns a concurrency of 1, a backoff from 1 s to 5 minutes, and a stop timeout of 20 s. */
    static WorkerOptions defaults() {
        return DefaultWorkerOptions.DEFAULTS;
    }

    /**
     * Sets how many messages are processed at the same time.
     *
     * @param handlers from 1 to 10,000
     * @throws IllegalArgumentException if the number is out of range
     */
    WorkerOptions concurrency(int handlers);

    /**
     * Sets the delay before a message whose handler has failed is delivered again. It doubles with each delivery.
     *
     * @param first at least 1 ms
     * @param max from {@code first} to 36,525 days
     * @throws IllegalArgumentException if a duration is out of range
     */
    WorkerOptions backoff(Duration first, Duration max);

    /**
     * Sets how long {@link QueueWorker#close} waits for running handlers.
     *
     * @param timeout from 1 ms to 36,525 days
     * @throws IllegalArgumentException if the timeout is out of range
     */
    WorkerOptions stopTimeout(Duration timeout);
}
