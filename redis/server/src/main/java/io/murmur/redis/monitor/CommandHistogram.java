package io.murmur.redis.monitor;

import io.murmur.model.stats.LogBuckets;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * A latency histogram for one command. The first bucket ends at about 1 microsecond, followed by eight buckets per
 * power of two. Thread-safe.
 */
public final class CommandHistogram {

    /**
     * The first bucket ends at 2^FIRST_POWER ns. The last ends at 2^LAST_POWER ns (34 s) and also counts higher
     * latencies.
     */
    private static final int FIRST_POWER = 10;

    private static final int LAST_POWER = 35;
    private static final LogBuckets SCALE = new LogBuckets(3);
    private static final int FIRST_INDEX = SCALE.indexOf((1L << FIRST_POWER) - 1);
    private static final int SUB_BUCKETS = 1 << SCALE.bits();
    private static final int BUCKETS = 1 + (LAST_POWER - FIRST_POWER) * SUB_BUCKETS;

    /** The buckets are allocated lazily, because most commands are never used. */
    private volatile LongAdder[] buckets = {};

    private static int bucket(long nanos) {
        // Unlike those of SCALE, these buckets include their upper bound.
        return Math.clamp((long) SCALE.indexOf(nanos - 1) - FIRST_INDEX, 0, BUCKETS - 1);
    }

    private static long upperNanos(int bucket) {
        return SCALE.upperBound(FIRST_INDEX + bucket);
    }

    /** Records {@code calls} executions that took {@code nanos} each. */
    public void add(int calls, long nanos) {
        LongAdder[] counts = buckets;
        (counts.length == 0 ? allocateBuckets() : counts)[bucket(nanos)].add(calls);
    }

    private synchronized LongAdder[] allocateBuckets() {
        if (buckets.length == 0) {
            LongAdder[] fresh = new LongAdder[BUCKETS];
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
        long[] counts = Arrays.stream(buckets).mapToLong(LongAdder::sum).toArray();
        double left = quantile * Arrays.stream(counts).sum();
        for (int bucket = 0; bucket < counts.length; bucket++) {
            left -= counts[bucket];
            if (left <= 0 && counts[bucket] > 0) {
                return upperNanos(bucket) / 1000.0;
            }
        }
        return 0;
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
                long nanos = upperNanos(bucket);
                found.put((nanos + nanos / 128 - 1) / 1000, sum);
                before = sum;
            }
        }
        return found;
    }
}
