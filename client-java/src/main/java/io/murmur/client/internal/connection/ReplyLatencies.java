package io.murmur.client.internal.connection;

/**
 * Tracks recent reply latencies to decide when a slow request is also sent to another node. Uses a decaying histogram
 * with power-of-two buckets. Not thread-safe.
 */
final class ReplyLatencies {

    private static final int BUCKETS = 32;
    private static final int DECAY_AFTER_SAMPLES = 1 << 12;

    /** A reply is late after this multiple of the 99th percentile latency. */
    private static final int LATE_FACTOR = 4;

    /** Selects the 99th percentile: one reply in this many is slower. */
    private static final int TAIL_ONE_IN = 100;

    private final int[] counts = new int[BUCKETS];
    private int samples;

    void record(long latencyNanos) {
        counts[bucket(latencyNanos / 1000)]++;
        if (++samples >= DECAY_AFTER_SAMPLES) {
            samples = 0;
            for (int bucket = 0; bucket < BUCKETS; bucket++) {
                counts[bucket] /= 2;
                samples += counts[bucket];
            }
        }
    }

    private static int bucket(long micros) {
        return Math.min(BUCKETS - 1, Long.SIZE - Long.numberOfLeadingZeros(Math.max(0, micros)));
    }

    /** Returns the time after which a reply counts as late, or 0 if there are no samples yet. */
    long lateAfterNanos() {
        int slower = 0;
        for (int bucket = BUCKETS - 1; bucket > 0; bucket--) {
            slower += counts[bucket];
            if (slower * TAIL_ONE_IN > samples) {
                return LATE_FACTOR * (1000L << bucket);
            }
        }
        return 0;
    }
}
