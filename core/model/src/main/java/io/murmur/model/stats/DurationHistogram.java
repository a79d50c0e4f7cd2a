package io.murmur.model.stats;

import java.util.Arrays;

/** Counts durations in {@link DurationBuckets}, and estimates their quantiles. Not thread-safe. */
public final class DurationHistogram {

    private final DurationBuckets buckets;
    private final long[] counts;
    private long count;
    private long sumNanos;

    /** Creates a histogram with the buckets of the Prometheus metrics. */
    public DurationHistogram() {
        this(DurationBuckets.METRICS);
    }

    public DurationHistogram(DurationBuckets buckets) {
        this.buckets = buckets;
        this.counts = new long[buckets.size()];
    }

    public void record(long nanos) {
        record(nanos, 1);
    }

    /** Records the same duration several times. */
    public void record(long nanos, long times) {
        counts[buckets.indexOf(nanos)] += times;
        count += times;
        sumNanos += nanos * times;
    }

    /** Returns the non-cumulative count of each bucket. */
    public long[] counts() {
        return counts.clone();
    }

    public long count() {
        return count;
    }

    public long sumNanos() {
        return sumNanos;
    }

    /** Adds the durations of a histogram with the same buckets, and returns this one. */
    public DurationHistogram add(DurationHistogram other) {
        Arrays.setAll(counts, i -> counts[i] + other.counts[i]);
        count += other.count;
        sumNanos += other.sumNanos;
        return this;
    }

    /** Removes the durations of an earlier copy of this histogram. */
    public void subtract(DurationHistogram earlier) {
        Arrays.setAll(counts, i -> counts[i] - earlier.counts[i]);
        count -= earlier.count;
        sumNanos -= earlier.sumNanos;
    }

    /** Halves all counts if they total at least {@code window}, so that old samples lose weight. */
    public void decay(int window) {
        if (count >= window) {
            Arrays.setAll(counts, i -> counts[i] / 2);
            count = Arrays.stream(counts).sum();
            sumNanos /= 2;
        }
    }

    /** Returns the bound of the bucket that contains a quantile in (0, 1], or 0 without samples. */
    public long quantileBoundNanos(double quantile) {
        return count == 0 ? 0 : buckets.boundNanos(bucketOfRank(quantile * count));
    }

    /** Estimates a quantile in (0, 1] by linear interpolation within its bucket. Returns 0 without samples. */
    public long quantileMicros(double quantile) {
        if (count == 0) {
            return 0;
        }
        double rank = quantile * count;
        int bucket = bucketOfRank(rank);
        long from = bucket == 0 ? 0 : buckets.boundNanos(bucket - 1);
        double share = (rank - Arrays.stream(counts, 0, bucket).sum()) / counts[bucket];
        return Math.round((from + (buckets.boundNanos(bucket) - from) * share) / 1000);
    }

    private int bucketOfRank(double rank) {
        int bucket = 0;
        for (long seen = counts[0]; seen < rank; seen += counts[bucket]) {
            bucket++;
        }
        return bucket;
    }
}
