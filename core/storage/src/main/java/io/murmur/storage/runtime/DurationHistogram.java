package io.murmur.storage.runtime;

import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/** A histogram of durations with fixed buckets. Thread-safe. */
public final class DurationHistogram {

    private static final long[] BOUNDS_MICROS = {
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000
    };

    private final LongAdder[] buckets = new LongAdder[BOUNDS_MICROS.length + 1];
    private final LongAdder sumNanos = new LongAdder();

    DurationHistogram() {
        Arrays.setAll(buckets, ignored -> new LongAdder());
    }

    void record(long nanos) {
        int bucket = 0;
        while (bucket < BOUNDS_MICROS.length && nanos > BOUNDS_MICROS[bucket] * 1000) {
            bucket++;
        }
        buckets[bucket].increment();
        sumNanos.add(nanos);
    }

    /** Returns the buckets' inclusive upper bounds in microseconds. The last bucket is unbounded. */
    public static long[] boundsMicros() {
        return BOUNDS_MICROS.clone();
    }

    /** Returns the non-cumulative count of each bucket. */
    public long[] buckets() {
        return Arrays.stream(buckets).mapToLong(LongAdder::sum).toArray();
    }

    public long count() {
        return Arrays.stream(buckets()).sum();
    }

    public long sumNanos() {
        return sumNanos.sum();
    }
}
