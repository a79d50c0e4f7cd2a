package io.murmur.node.memory;

/**
 * Chooses the heap size: the live data plus headroom for garbage. The headroom grows with each factor of the collector's
 * cost: the number of shards that allocate, the live data to be marked, and the promotion rate. Not thread-safe.
 */
final class HeapPolicy {

    /** The interval between calls of {@link #decide}. */
    static final long SAMPLE_MILLIS = 250;

    private static final long HEADROOM_BYTES_PER_SHARD = 64 << 20;
    private static final int MIN_HEADROOM_REGIONS = 16;

    /** The headroom holds the promotions of about this period, which spaces out marking cycles in a bulk load. */
    private static final long PROMOTION_MILLIS = 3_000;

    /** A node is idle after this time without a collection. G1's periodic collection then releases the headroom. */
    private static final long IDLE_MILLIS = 30_000;

    /** A node is busy again after two collections within this time. */
    private static final long BUSY_MILLIS = 5_000;

    private static final long MIN_REQUEST_INTERVAL_MILLIS = 5_000;
    private static final int IDLE_FREE_PERCENT = 15;
    private static final int MIN_FREE_PERCENT = 25;

    /** A higher ratio would turn a small change of the used size into a large change of the heap size. */
    private static final int MAX_FREE_PERCENT = 85;

    /**
     * The state of the heap.
     *
     * @param liveBytes the old generation's usage after it was last collected
     * @param collections the number of young collections so far
     */
    record Sample(long heapBytes, long oldBytes, long survivorBytes, long liveBytes, long collections) {}

    /**
     * The instructions for the collector.
     *
     * @param freePercent the share of the heap that the next marking cycle should leave free
     * @param shouldCollect whether to start that cycle now
     */
    record Decision(int freePercent, boolean shouldCollect) {}

    private final long minHeadroomBytes;
    private final long regionBytes;
    private final long maxHeapBytes;
    private Sample previous = new Sample(0, 0, 0, 0, 0);

    /** The growth of the old generation, with exponential decay. */
    private long promotedBytes;

    private long millisSinceCollection;
    private long millisUntilRequest;
    private boolean isIdle;

    HeapPolicy(int shards, long regionBytes, long maxHeapBytes) {
        this.minHeadroomBytes = Math.max(shards * HEADROOM_BYTES_PER_SHARD, MIN_HEADROOM_REGIONS * regionBytes);
        this.regionBytes = regionBytes;
        this.maxHeapBytes = maxHeapBytes;
    }

    Decision decide(Sample sample) {
        observe(sample);
        if (isIdle) {
            return new Decision(IDLE_FREE_PERCENT, false);
        }
        long headroom = Math.max(minHeadroomBytes, Math.max(sample.liveBytes() * 3 / 4, promotedBytes));
        // G1 counts whole regions as used.
        long used = (sample.oldBytes() / regionBytes + sample.survivorBytes() / regionBytes + 2) * regionBytes;
        int freePercent =
                Math.clamp(100 - 100 * used / (sample.liveBytes() + headroom), MIN_FREE_PERCENT, MAX_FREE_PERCENT);
        long target = Math.min(maxHeapBytes, 100 * used / (100 - freePercent));
        boolean isFarOff = sample.heapBytes() < target - target / 3 || sample.heapBytes() > target + target / 6;
        // The heap size does not matter until the node allocates enough to cause collections.
        boolean shouldCollect = isFarOff && millisSinceCollection == 0 && millisUntilRequest <= 0;
        millisUntilRequest = shouldCollect ? MIN_REQUEST_INTERVAL_MILLIS : millisUntilRequest - SAMPLE_MILLIS;
        return new Decision(freePercent, shouldCollect);
    }

    private void observe(Sample sample) {
        promotedBytes -= promotedBytes * SAMPLE_MILLIS / PROMOTION_MILLIS;
        promotedBytes += Math.max(0, sample.oldBytes() - previous.oldBytes());
        if (sample.collections() == previous.collections()) {
            millisSinceCollection += SAMPLE_MILLIS;
            isIdle |= millisSinceCollection >= IDLE_MILLIS;
        } else {
            isIdle &= millisSinceCollection >= BUSY_MILLIS;
            millisSinceCollection = 0;
        }
        previous = sample;
    }
}
