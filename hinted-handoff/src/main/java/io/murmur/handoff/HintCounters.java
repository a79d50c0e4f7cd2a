package io.murmur.handoff;

import java.util.EnumMap;
import java.util.Map;

/** Counters of what a shard's hints have come to. */
final class HintCounters {

    private final Map<DropReason, Long> lost = new EnumMap<>(DropReason.class);
    private long kept;
    private long superseded;
    private long delivered;
    private long redirected;
    private long refusals;
    private long timeouts;
    private long damagedFiles;
    private long inFlight;
    private boolean diskIsFull;

    void lost(DropReason why) {
        lost.merge(why, 1L, Long::sum);
    }

    void recordKept() {
        kept++;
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

    void recordRefusal() {
        refusals++;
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

    /** Counts requests that were answered or given up. */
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
    HintStatistics snapshot(long held, long heldBytes, long diskBytes, int owedPartitions) {
        return new HintStatistics(
                held,
                heldBytes,
                diskBytes,
                kept,
                superseded,
                delivered,
                redirected,
                refusals,
                timeouts,
                damagedFiles,
                Map.copyOf(lost),
                inFlight,
                owedPartitions);
    }
}
