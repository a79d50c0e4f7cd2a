package io.murmur.redis.monitor;

import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;

/** Histogram of how long the calls of a command took: up to a microsecond, and from there on eight buckets for each doubling. From any thread. */
public final class CommandTimes {

    /** The first bucket goes to 2 to the power of this, in nanoseconds; the last one to that of the other, 34 s, and holds what took longer as well. */
    private static final int FIRST_POWER = 10;

    private static final int LAST_POWER = 35;
    private static final int PARTS_POWER = 3;
    private static final int PARTS = 1 << PARTS_POWER;
    private static final int BUCKETS = 1 + (LAST_POWER - FIRST_POWER) * PARTS;

    /** None before the first call: most commands are never used. */
    private volatile LongAdder[] buckets = {};

    private static int bucket(long nanos) {
        if (nanos <= 1 << FIRST_POWER) {
            return 0;
        }
        int power = 63 - Long.numberOfLeadingZeros(nanos - 1);
        int part = (int) ((nanos - 1) >>> (power - PARTS_POWER)) & (PARTS - 1);
        return Math.min(BUCKETS - 1, 1 + (power - FIRST_POWER) * PARTS + part);
    }

    private static long upperNanos(int bucket) {
        int power = FIRST_POWER + (bucket - 1) / PARTS;
        int parts = PARTS + (bucket - 1) % PARTS + 1;
        return bucket == 0 ? 1 << FIRST_POWER : (long) parts << (power - PARTS_POWER);
    }

    /** Adds calls that took so long each. */
    public void add(int calls, long nanos) {
        LongAdder[] counts = buckets;
        (counts.length == 0 ? begun() : counts)[bucket(nanos)].add(calls);
    }

    private synchronized LongAdder[] begun() {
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

    /** Returns how many calls there were. */
    public long calls() {
        return Arrays.stream(buckets).mapToLong(LongAdder::sum).sum();
    }

    /**
     * Returns how many microseconds a share of the calls took at most: the end of the bucket that has the last of them. 0 when there are none.
     *
     * @param share above 0, at most 1
     */
    public double quantileMicros(double share) {
        long[] counts = Arrays.stream(buckets).mapToLong(LongAdder::sum).toArray();
        double left = share * Arrays.stream(counts).sum();
        for (int bucket = 0; bucket < counts.length; bucket++) {
            left -= counts[bucket];
            if (left <= 0 && counts[bucket] > 0) {
                return upperNanos(bucket) / 1000.0;
            }
        }
        return 0;
    }

    /** Returns how many calls took at most so many microseconds, for each doubling that has added some: under the numbers that Redis has for them. */
    public SortedMap<Long, Long> cumulative() {
        LongAdder[] counts = buckets;
        SortedMap<Long, Long> found = new TreeMap<>();
        long sum = 0;
        long before = 0;
        for (int bucket = 0; bucket < counts.length; bucket++) {
            sum += counts[bucket].sum();
            if (bucket % PARTS == 0 && sum > before) {
                long nanos = upperNanos(bucket);
                found.put((nanos + nanos / 128 - 1) / 1000, sum);
                before = sum;
            }
        }
        return found;
    }
}
