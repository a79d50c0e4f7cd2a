package io.murmur.node.memory;

import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Chooses the heap size: the live data plus headroom for garbage. The headroom grows with each factor of the collector's
 * cost: the number of shards that allocate, the live data to be marked, and the promotion rate. When the
 * node becomes idle, the policy has the garbage in the old generation collected, and releases the headroom. Not
 * thread-safe.
 */
final class HeapPolicy {

    /** The interval between calls of {@link #decide}. */
    static final long SAMPLE_MILLIS = 250;

    private static final long HEADROOM_BYTES_PER_SHARD = 64 << 20;
    private static final int MIN_HEADROOM_REGIONS = 16;

    /** The headroom holds the promotions of about this period, which spaces out marking cycles in a bulk load. */
    private static final long PROMOTION_MILLIS = 3_000;

    /** A node is idle after this time below both of the following rates. */
    private static final long IDLE_MILLIS = 15_000;

    private static final long MAX_IDLE_OPERATIONS_PER_SECOND = 100;
    /** Gossip and repairs allocate a few MiB per second, so even an idle node has collections. */
    private static final long MAX_IDLE_BYTES_PER_SECOND = 16 << 20;

    private static final long OPERATIONS_MILLIS = 1_000;
    /** The period over which allocations are averaged. The headroom of an idle node holds those of this period. */
    private static final long ALLOCATION_MILLIS = 3_000;

    /**
     * The steps that shrink the heap of an idle node, one for each sample. Marking frees only regions without any live
     * object, but selects the others for the following collections: one that prepares, and up to eight mixed ones.
     * Only marking resizes the heap.
     */
    private static final List<Action> SHRINK_STEPS = Stream.of(
                    List.of(Action.MARK), Collections.nCopies(9, Action.EVACUATE), List.of(Action.MARK))
            .flatMap(List::stream)
            .toList();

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
     * @param allocatedBytes the heap that the node has allocated so far
     * @param operations the reads and writes of the storage so far
     */
    record Sample(
            long heapBytes,
            long oldBytes,
            long survivorBytes,
            long liveBytes,
            long collections,
            long allocatedBytes,
            long operations) {}

    /** The work that the collector should do now. */
    enum Action {
        NONE,
        /** A concurrent marking cycle, which resizes the heap. */
        MARK,
        /** A young or mixed collection. */
        EVACUATE
    }

    /**
     * The instructions for the collector.
     *
     * @param freePercent the share of the heap that the next marking cycle should leave free
     */
    record Decision(int freePercent, Action action) {}

    private final long minHeadroomBytes;
    private final long regionBytes;
    private final long maxHeapBytes;
    private Sample previous = new Sample(0, 0, 0, 0, 0, 0, 0);

    // The growth of the old generation, the allocations and the operations, each with exponential decay.
    private long promotedBytes;
    private long allocatedBytes;
    private long operations;

    private long quietMillis;
    private long millisUntilRequest;
    private int shrinkStep;

    HeapPolicy(int shards, long regionBytes, long maxHeapBytes) {
        this.minHeadroomBytes = Math.max(shards * HEADROOM_BYTES_PER_SHARD, MIN_HEADROOM_REGIONS * regionBytes);
        this.regionBytes = regionBytes;
        this.maxHeapBytes = maxHeapBytes;
    }

    Decision decide(Sample sample) {
        boolean hasCollected = sample.collections() != previous.collections();
        observe(sample);
        // G1 counts whole regions as used.
        long used = (sample.oldBytes() / regionBytes + sample.survivorBytes() / regionBytes + 2) * regionBytes;
        if (quietMillis >= IDLE_MILLIS) {
            millisUntilRequest = 0;
            return new Decision(
                    Math.clamp(100 * allocatedBytes / (used + allocatedBytes), IDLE_FREE_PERCENT, MAX_FREE_PERCENT),
                    shrinkStep < SHRINK_STEPS.size() ? SHRINK_STEPS.get(shrinkStep++) : Action.NONE);
        }
        shrinkStep = 0;
        long headroom = Math.max(minHeadroomBytes, Math.max(sample.liveBytes() * 3 / 4, promotedBytes));
        int freePercent =
                Math.clamp(100 - 100 * used / (sample.liveBytes() + headroom), MIN_FREE_PERCENT, MAX_FREE_PERCENT);
        long target = Math.min(maxHeapBytes, 100 * used / (100 - freePercent));
        boolean isFarOff = sample.heapBytes() < target - target / 3 || sample.heapBytes() > target + target / 6;
        // The heap size does not matter until the node allocates enough to cause collections.
        boolean shouldCollect = isFarOff && hasCollected && millisUntilRequest <= 0;
        millisUntilRequest = shouldCollect ? MIN_REQUEST_INTERVAL_MILLIS : millisUntilRequest - SAMPLE_MILLIS;
        return new Decision(freePercent, shouldCollect ? Action.MARK : Action.NONE);
    }

    private void observe(Sample sample) {
        promotedBytes = decay(promotedBytes, PROMOTION_MILLIS) + Math.max(0, sample.oldBytes() - previous.oldBytes());
        allocatedBytes = decay(allocatedBytes, ALLOCATION_MILLIS)
                + Math.max(0, sample.allocatedBytes() - previous.allocatedBytes());
        operations = decay(operations, OPERATIONS_MILLIS) + sample.operations() - previous.operations();
        boolean isQuiet = operations * 1_000 < MAX_IDLE_OPERATIONS_PER_SECOND * OPERATIONS_MILLIS
                && allocatedBytes * 1_000 < MAX_IDLE_BYTES_PER_SECOND * ALLOCATION_MILLIS;
        quietMillis = isQuiet ? quietMillis + SAMPLE_MILLIS : 0;
        previous = sample;
    }

    /** Reduces a sum so that it approximates the sum of the last {@code periodMillis}. */
    private static long decay(long sum, long periodMillis) {
        return sum - sum * SAMPLE_MILLIS / periodMillis;
    }
}
