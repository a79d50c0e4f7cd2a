package io.murmur.cluster;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Computes retry delays with capped exponential backoff and jitter. */
public record Backoff(Duration initialDelay, Duration maxDelay, RandomGenerator random) {

    private static final int MAX_DOUBLINGS = 16;

    /**
     * Returns the delay before the next attempt.
     *
     * @param failures the number of previous failures, starting at 0
     */
    public Duration after(int failures) {
        long maxNanos = Math.min(maxDelay.toNanos(), initialDelay.toNanos() << Math.min(failures, MAX_DOUBLINGS));
        return Duration.ofNanos(maxNanos / 2 + random.nextLong(maxNanos / 2 + 1));
    }
}
