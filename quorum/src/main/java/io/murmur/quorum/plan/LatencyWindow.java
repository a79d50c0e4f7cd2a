package io.murmur.quorum.plan;

import io.murmur.model.stats.DurationBuckets;
import io.murmur.model.stats.DurationHistogram;

/**
 * Tracks the recent response times of one peer: an exponentially weighted mean for ranking replicas, and the 99th
 * percentile for the hedge delay. The histogram has four buckets per power of two. All counts are halved when they
 * total 1,000, so that old samples decay.
 */
public final class LatencyWindow {

    private static final int WINDOW = 1000;
    private static final int REFRESH = 64;
    private static final DurationBuckets BUCKETS = DurationBuckets.logarithmic(1000, 25, 4);
    /** The 99th percentile assumed for a peer with too few samples. */
    static final long UNKNOWN_P99_NANOS = 50_000_000;

    private final DurationHistogram histogram = new DurationHistogram(BUCKETS);
    private int sinceRefresh;
    private long meanNanos;
    private long p99Nanos = UNKNOWN_P99_NANOS;

    public void record(long nanos) {
        long sample = Math.max(0, nanos);
        meanNanos = meanNanos == 0 ? sample : meanNanos + (sample - meanNanos) / 16;
        histogram.record(sample);
        if (++sinceRefresh >= REFRESH) {
            sinceRefresh = 0;
            p99Nanos = histogram.quantileBoundNanos(0.99);
            histogram.decay(WINDOW);
        }
    }

    /** Returns the mean, or 0 without samples, so that a new peer is tried and measured early. */
    long meanNanos() {
        return meanNanos;
    }

    /** Returns the upper bound of the bucket that contains the 99th percentile. */
    long p99Nanos() {
        return p99Nanos;
    }
}
