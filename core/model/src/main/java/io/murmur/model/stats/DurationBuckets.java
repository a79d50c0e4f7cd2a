package io.murmur.model.stats;

import java.util.Arrays;
import java.util.stream.LongStream;

/** The buckets of a {@link DurationHistogram}. Each includes its upper bound, and the last is unbounded. Immutable. */
public final class DurationBuckets {

    /** The buckets of the Prometheus metrics. */
    public static final DurationBuckets METRICS = new DurationBuckets(LongStream.of(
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
                    80_000_000)
            .map(micros -> 1000 * micros)
            .toArray());

    private final long[] boundsNanos;

    private DurationBuckets(long[] boundsNanos) {
        this.boundsNanos = boundsNanos;
    }

    /** Returns a first bucket up to {@code firstNanos}, and {@code parts} equal buckets for each doubling of it. */
    public static DurationBuckets logarithmic(long firstNanos, int doublings, int parts) {
        long[] bounds = new long[1 + doublings * parts];
        Arrays.setAll(bounds, i -> (firstNanos << (i / parts)) * (parts + i % parts) / parts);
        return new DurationBuckets(bounds);
    }

    /** Returns the number of buckets, including the unbounded one. */
    public int size() {
        return boundsNanos.length + 1;
    }

    public int indexOf(long nanos) {
        int found = Arrays.binarySearch(boundsNanos, nanos);
        return found < 0 ? -found - 1 : found;
    }

    /** Returns the upper bound of a bucket, or the lower bound of the unbounded bucket. */
    public long boundNanos(int bucket) {
        return boundsNanos[Math.min(bucket, boundsNanos.length - 1)];
    }

    /** Returns the upper bounds of all bounded buckets, in whole microseconds. */
    public long[] boundsMicros() {
        return Arrays.stream(boundsNanos).map(nanos -> nanos / 1000).toArray();
    }
}
