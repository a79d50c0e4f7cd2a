package io.murmur.model.stats;

import java.util.Arrays;

/** A histogram of durations with the fixed buckets of the Prometheus metrics. Not thread-safe. */
public final class DurationHistogram {

    private static final long[] BOUNDS_MICROS = {
        100,
        250,
        500,
        1_000,
        2_500,
        5_000,
        10_000,
        25_000,
        50_000,
        100_000,
        250_000,
        500_000,
        1_000_000,
        2_500_000,
        5_000_000,
        10_000_000,
        20_000_000,
        40_000_000,
        80_000_000
    };

    private final long[] buckets = new long[BOUNDS_MICROS.length + 1];
    private long sumNanos;

    public void record(long nanos) {
        int bucket = 0;
        while (bucket < BOUNDS_MICROS.length && nanos > BOUNDS_MICROS[bucket] * 1000) {
            bucket++;
        }
        buckets[bucket]++;
        sumNanos += nanos;
    }

    /** Returns the buckets' inclusive upper bounds in microseconds. The last bucket is unbounded. */
    public static long[] boundsMicros() {
        return BOUNDS_MICROS.clone();
    }

    /** Returns the non-cumulative count of each bucket. */
    public long[] buckets() {
        return buckets.clone();
    }

    public long count() {
        return Arrays.stream(buckets).sum();
    }

    public long sumNanos() {
        return sumNanos;
    }

    /** Adds the durations of another histogram, and returns this one. */
    public DurationHistogram add(DurationHistogram other) {
        Arrays.setAll(buckets, i -> buckets[i] + other.buckets[i]);
        sumNanos += other.sumNanos;
        return this;
    }

    /** Removes the durations of an earlier copy of this histogram. */
    public void subtract(DurationHistogram earlier) {
        Arrays.setAll(buckets, i -> buckets[i] - earlier.buckets[i]);
        sumNanos -= earlier.sumNanos;
    }

    /** Estimates a quantile in (0, 1] by linear interpolation within a bucket. Returns 0 without samples. */
    public long quantileMicros(double quantile) {
        double left = quantile * count();
        for (int i = 0; i < buckets.length && left > 0; i++) {
            if (left <= buckets[i]) {
                long from = i == 0 ? 0 : BOUNDS_MICROS[i - 1];
                // The last bucket has no upper bound, so report its lower bound.
                long to = i == BOUNDS_MICROS.length ? from : BOUNDS_MICROS[i];
                return from + Math.round((to - from) * left / buckets[i]);
            }
            left -= buckets[i];
        }
        return 0;
    }
}
