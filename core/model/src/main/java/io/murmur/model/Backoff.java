package io.murmur.model;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Computes the delays between retries. */
public interface Backoff {

    /**
     * Returns the delay before the next attempt.
     *
     * @param failures the number of previous failures, starting at 0
     */
    Duration after(int failures);

    /** Returns delays that start at {@code first}, and double until they reach {@code max}. Thread-safe. */
    static Backoff doubling(Duration first, Duration max) {
        long firstNanos = first.toNanos();
        long maxNanos = max.toNanos();
        int doublingsToOverflow = Long.numberOfLeadingZeros(firstNanos);
        return failures ->
                failures >= doublingsToOverflow ? max : Duration.ofNanos(Math.min(maxNanos, firstNanos << failures));
    }

    /** Returns delays that are randomly shortened by up to a half, so that several callers do not retry together. */
    default Backoff withJitter(RandomGenerator random) {
        return failures -> {
            long halfNanos = after(failures).toNanos() / 2;
            return Duration.ofNanos(halfNanos + random.nextLong(halfNanos + 1));
        };
    }
}
