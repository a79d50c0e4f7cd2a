package io.murmur.quorum.plan;

/**
 * Tracks the recent response times of one peer: an exponentially weighted mean for ranking replicas, and the 99th
 * percentile for the hedge delay. The histogram has four buckets per power of two. All counts are halved when they
 * total 1,000, so that old samples decay.
 */
public final class LatencyWindow {

    private static final int WINDOW = 1000;
    private static final int REFRESH = 64;
    private static final int BUCKETS = 96;
    /** The 99th percentile assumed for a peer with too few samples. */
    static final long UNKNOWN_P99_NANOS = 50_000_000;

    private final int[] counts = new int[BUCKETS];
    private int total;
    private int sinceRefresh;
    private long meanNanos;
    private long p99Nanos = UNKNOWN_P99_NANOS;

    public void record(long nanos) {
        long sample = Math.max(0, nanos);
        meanNanos = meanNanos == 0 ? sample : meanNanos + (sample - meanNanos) / 16;
        counts[bucketOf(sample)]++;
        total++;
        if (++sinceRefresh >= REFRESH) {
            sinceRefresh = 0;
            refresh();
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

    private void refresh() {
        int beyond = total / 100;
        int seen = 0;
        int bucket = BUCKETS - 1;
        while (bucket > 0 && seen + counts[bucket] <= beyond) {
            seen += counts[bucket];
            bucket--;
        }
        p99Nanos = upperBoundNanos(bucket);
        if (total >= WINDOW) {
            total = 0;
            for (int i = 0; i < BUCKETS; i++) {
                counts[i] /= 2;
                total += counts[i];
            }
        }
    }

    /** Returns the bucket index: four buckets per power of two, starting at 1 microsecond. */
    private static int bucketOf(long nanos) {
        long micros = nanos / 1000;
        if (micros < 4) {
            return (int) micros;
        }
        int doublings = 63 - Long.numberOfLeadingZeros(micros);
        int quarter = (int) (micros >>> (doublings - 2)) & 3;
        return Math.min(BUCKETS - 1, (doublings - 1) * 4 + quarter);
    }

    private static long upperBoundNanos(int bucket) {
        if (bucket < 4) {
            return (bucket + 1) * 1000L;
        }
        int doublings = bucket / 4 + 1;
        int quarter = bucket % 4;
        return ((5L + quarter) << (doublings - 2)) * 1000L;
    }
}
