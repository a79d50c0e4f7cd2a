package io.murmur.handoff;

import io.murmur.model.Clock;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntConsumer;

/**
 * Tracks the partitions that need anti-entropy repair because a hint was dropped. Not persisted: after a restart,
 * scheduled repairs cover all partitions.
 */
final class PartitionsToRepair {

    private final Clock clock;
    private final IntConsumer onRepairNeeded;
    private final TreeMap<Integer, Long> lastDropNanos = new TreeMap<>();
    private boolean isStarted;

    /**
     * Creates a tracker with no partitions marked for repair.
     *
     * @param onRepairNeeded called after {@link #start} when a partition starts to need repair
     */
    PartitionsToRepair(Clock clock, IntConsumer onRepairNeeded) {
        this.clock = clock;
        this.onRepairNeeded = onRepairNeeded;
    }

    void add(int partition) {
        if (lastDropNanos.put(partition, clock.monotonicNanos()) == null && isStarted) {
            onRepairNeeded.accept(partition);
        }
    }

    /** Enables the callback, and reports the partitions already marked. */
    void start() {
        isStarted = true;
        new TreeSet<>(lastDropNanos.keySet()).forEach(onRepairNeeded::accept);
    }

    /** Records a repair that started at this monotonic time. Reports the partition again if a hint was dropped since. */
    void markRepaired(int partition, long startNanos) {
        Long last = lastDropNanos.get(partition);
        if (last != null && last - startNanos <= 0) {
            lastDropNanos.remove(partition);
        } else if (last != null) {
            onRepairNeeded.accept(partition);
        }
    }

    Set<Integer> partitions() {
        return new TreeSet<>(lastDropNanos.keySet());
    }
}
