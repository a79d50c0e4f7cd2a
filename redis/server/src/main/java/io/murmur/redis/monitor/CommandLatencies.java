package io.murmur.redis.monitor;

import io.murmur.model.stats.DurationBuckets;
import io.murmur.model.stats.DurationHistogram;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Records the latencies of one command from all event loops, and reports them as Redis does. Thread-safe: each bucket
 * is a striped counter, so that the loops do not contend.
 */
public final class CommandLatencies {

    private static final int SUB_BUCKETS = 8;

    /** From about 1 microsecond to 34 s. */
    private static final DurationBuckets BUCKETS = DurationBuckets.logarithmic(1024, 25, SUB_BUCKETS);

    /** Redis has no unbounded bucket, so the last bounded one also counts higher latencies. */
    private static final int LAST_BUCKET = BUCKETS.size() - 2;

    /** The buckets are allocated lazily, because most commands are never used. */
    private volatile LongAdder[] buckets = {};

    /** Records {@code calls} executions that took {@code nanos} each. */
    public void add(int calls, long nanos) {
        LongAdder[] counts = buckets;
        (counts.length == 0 ? allocateBuckets() : counts)[Math.min(LAST_BUCKET, BUCKETS.indexOf(nanos))].add(calls);
    }

    private synchronized LongAdder[] allocateBuckets() {
        if (buckets.length == 0) {
            LongAdder[] fresh = new LongAdder[LAST_BUCKET + 1];
            Arrays.setAll(fresh, ignored -> new LongAdder());
            buckets = fresh;
        }
        return buckets;
    }

    public void reset() {
        buckets = new LongAdder[0];
    }

    /** Returns the number of recorded executions. */
    public long calls() {
        LongAdder[] counts = buckets;
        return counts.length == 0
                ? 0
                : Arrays.stream(counts).mapToLong(LongAdder::sum).sum();
    }

    /**
     * Returns a latency quantile in microseconds, rounded up to the end of its bucket, or 0 if the histogram is empty.
     *
     * @param quantile the quantile, in the range (0, 1]
     */
    public double quantileMicros(double quantile) {
        LongAdder[] counts = buckets;
        DurationHistogram histogram = new DurationHistogram(BUCKETS);
        for (int bucket = 0; bucket < counts.length; bucket++) {
            histogram.record(BUCKETS.boundNanos(bucket), counts[bucket].sum());
        }
        return histogram.quantileBoundNanos(quantile) / 1000.0;
    }

    /**
     * Returns cumulative counts by upper bound in microseconds, for each non-empty power-of-two range. The bounds match
     * Redis' {@code LATENCY HISTOGRAM}.
     */
    public SortedMap<Long, Long> cumulative() {
        LongAdder[] counts = buckets;
        SortedMap<Long, Long> found = new TreeMap<>();
        long sum = 0;
        long before = 0;
        for (int bucket = 0; bucket < counts.length; bucket++) {
            sum += counts[bucket].sum();
            if (bucket % SUB_BUCKETS == 0 && sum > before) {
                long nanos = BUCKETS.boundNanos(bucket);
                found.put((nanos + nanos / 128 - 1) / 1000, sum);
                before = sum;
            }
        }
        return found;
    }
}
