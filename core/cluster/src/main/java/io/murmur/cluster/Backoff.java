package io.murmur.cluster;

import java.time.Duration;
import java.util.random.RandomGenerator;

/** Backoff before another try: twice as long each time, up to a bound, and at random, so that those who wait do not come together. */
public record Backoff(Duration shortest, Duration longest, RandomGenerator random) {

    private static final int MAX_DOUBLINGS = 16;

    /** @param failures so far, from 0 */
    public Duration after(int failures) {
        long most = Math.min(longest.toNanos(), shortest.toNanos() << Math.min(failures, MAX_DOUBLINGS));
        return Duration.ofNanos(most / 2 + random.nextLong(most / 2 + 1));
    }
}
