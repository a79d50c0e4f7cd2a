package io.murmur.handoff;

import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntConsumer;

/**
 * Tracks the partitions that need anti-entropy repair because a hint was dropped. Not persisted: after a restart,
 * scheduled repairs cover all partitions.
 */
final class PartitionsToRepair {

    private final IntConsumer onRepairNeeded;
    private final TreeMap<Integer, Long> lastDropMarks = new TreeMap<>();
    private long mark;
    private boolean isStarted;

    /**
     * Creates a tracker with no partitions marked for repair.
     *
     * @param onRepairNeeded called after {@link #start} when a partition starts to need repair
     */
    PartitionsToRepair(IntConsumer onRepairNeeded) {
        this.onRepairNeeded = onRepairNeeded;
    }

    void add(int partition) {
        if (lastDropMarks.put(partition, ++mark) == null && isStarted) {
            onRepairNeeded.accept(partition);
        }
    }

    /** Enables the callback, and reports the partitions already marked. */
    void start() {
        isStarted = true;
        new TreeSet<>(lastDropMarks.keySet()).forEach(onRepairNeeded::accept);
    }

    /** Returns the current sequence number. Later drops get higher numbers. */
    long mark() {
        return mark;
    }

    /**
     * Records a repair that started at sequence number {@code asOf}. Reports the partition again if a hint was dropped
     * since.
     */
    void markRepaired(int partition, long asOf) {
        Long last = lastDropMarks.get(partition);
        if (last != null && last <= asOf) {
            lastDropMarks.remove(partition);
        } else if (last != null) {
            onRepairNeeded.accept(partition);
        }
    }

    Set<Integer> partitions() {
        return new TreeSet<>(lastDropMarks.keySet());
    }
}
