package io.murmur.model.stats;

import java.util.Arrays;

/** Estimates the 99th percentile of recent latencies, with a resolution of 1 microsecond at best. Not thread-safe. */
public final class DecayingHistogram {

    private final LogBuckets buckets;
    private final int[] counts;
    private int total;

    /** Creates a histogram with {@code size} buckets of microseconds. The last one also counts higher latencies. */
    public DecayingHistogram(LogBuckets buckets, int size) {
        this.buckets = buckets;
        this.counts = new int[size];
    }

    public void record(long nanos) {
        counts[Math.min(counts.length - 1, buckets.indexOf(nanos / 1000))]++;
        total++;
    }

    /** Halves all counts if they total at least {@code window}, so that old samples lose weight. */
    public void decay(int window) {
        if (total >= window) {
            Arrays.setAll(counts, bucket -> counts[bucket] / 2);
            total = Arrays.stream(counts).sum();
        }
    }

    /** Returns the upper bound of the bucket that contains the 99th percentile, or 0 without samples. */
    public long p99Nanos() {
        int slower = 0;
        for (int bucket = counts.length - 1; bucket >= 0; bucket--) {
            slower += counts[bucket];
            if (slower > total / 100) {
                return 1000 * buckets.upperBound(bucket);
            }
        }
        return 0;
    }
}
