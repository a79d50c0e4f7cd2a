package io.murmur.membership;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Exponential backoff with jitter, which keeps competing nodes from colliding repeatedly. */
final class ConflictBackoff {

    private final RandomGenerator random;
    private final long initialMillis;
    private final long maxMillis;
    private long ceilingMillis;

    /**
     * Creates a backoff that starts at the initial delay.
     *
     * @param initialMillis upper bound of the first delay, at least 2
     * @param maxMillis upper bound of all delays
     */
    ConflictBackoff(RandomGenerator random, long initialMillis, long maxMillis) {
        this.random = random;
        this.initialMillis = initialMillis;
        this.maxMillis = maxMillis;
        this.ceilingMillis = initialMillis;
    }

    /** Returns a random delay between half and all of the current ceiling, and doubles the ceiling. */
    Duration next() {
        long ceiling = ceilingMillis;
        ceilingMillis = Math.min(maxMillis, 2 * ceiling);
        return Duration.ofMillis(random.nextLong(ceiling / 2, ceiling + 1));
    }

    /** Restores the initial delay after a success. */
    void reset() {
        ceilingMillis = initialMillis;
    }
}
