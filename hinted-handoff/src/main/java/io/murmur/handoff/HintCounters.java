package io.murmur.handoff;

import java.util.EnumMap;
import java.util.Map;

/** Mutable counters for a shard's hints. */
final class HintCounters {

    private final Map<DropReason, Long> dropped = new EnumMap<>(DropReason.class);
    private long stored;
    private long superseded;
    private long delivered;
    private long redirected;
    private long rejections;
    private long timeouts;
    private long damagedFiles;
    private long inFlight;
    private boolean diskIsFull;

    void dropped(DropReason reason) {
        dropped.merge(reason, 1L, Long::sum);
    }

    void recordStored() {
        stored++;
    }

    void recordSuperseded() {
        superseded++;
    }

    void recordDelivered() {
        delivered++;
    }

    void recordRedirected() {
        redirected++;
    }

    void recordRejection() {
        rejections++;
    }

    void recordTimeout() {
        timeouts++;
    }

    void recordDamagedFile() {
        damagedFiles++;
    }

    void requestSent() {
        inFlight++;
    }

    /** Counts requests that completed or were abandoned. */
    void requestsEnded(int count) {
        inFlight -= count;
    }

    /** Records whether the last write found the disk full, and returns whether that is a change. */
    boolean updateDiskFull(boolean isFull) {
        boolean hasChanged = diskIsFull != isFull;
        diskIsFull = isFull;
        return hasChanged;
    }

    /** Returns these counts together with the given gauges. */
    HintStatistics snapshot(long held, long heldBytes, long diskBytes, int partitionsToRepair) {
        return new HintStatistics(
                held,
                heldBytes,
                diskBytes,
                stored,
                superseded,
                delivered,
                redirected,
                rejections,
                timeouts,
                damagedFiles,
                Map.copyOf(dropped),
                inFlight,
                partitionsToRepair);
    }
}
