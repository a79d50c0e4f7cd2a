package io.murmur.antientropy;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/**
 * Tracks when each partition of a shard is next due for repair. Times are jittered, so that repairs do not all start
 * together. Not thread-safe.
 */
final class RepairTimes {

    private final long intervalNanos;
    private final long earlyDelayNanos;
    private final RandomGenerator random;
    private final Map<Integer, PartitionTimes> entries = new TreeMap<>();

    private static final class PartitionTimes {
        final long ownedSinceNanos;
        long dueAtNanos;
        boolean isRequested;
        boolean everCompleted;
        long completedAtNanos;

        PartitionTimes(long nowNanos) {
            this.ownedSinceNanos = nowNanos;
        }
    }

    /**
     * Creates an empty repair schedule.
     *
     * @param intervalNanos maximum delay between two repairs of a partition
     * @param earlyDelayNanos maximum delay before an early repair
     */
    RepairTimes(long intervalNanos, long earlyDelayNanos, RandomGenerator random) {
        this.intervalNanos = intervalNanos;
        this.earlyDelayNanos = Math.max(2, Math.min(earlyDelayNanos, intervalNanos / 2));
        this.random = random;
    }

    /** Sets the partitions to schedule. New partitions are repaired early, because this node may have missed writes. */
    void setOwned(Collection<Integer> partitions, long nowNanos) {
        Set<Integer> wanted = new HashSet<>(partitions);
        entries.keySet().retainAll(wanted);
        for (int partition : wanted) {
            entries.computeIfAbsent(partition, ignored -> {
                PartitionTimes entry = new PartitionTimes(nowNanos);
                entry.dueAtNanos = nowNanos + jitter(earlyDelayNanos);
                return entry;
            });
        }
    }

    /** Schedules an early repair, for example after a replica has recovered. */
    void expedite(int partition, long nowNanos) {
        PartitionTimes entry = entries.get(partition);
        if (entry != null) {
            long early = nowNanos + jitter(earlyDelayNanos);
            entry.dueAtNanos = entry.dueAtNanos - early > 0 ? early : entry.dueAtNanos;
        }
    }

    /** Schedules an early repair led by this node, because a replica is known to have missed a write. */
    void markForRepair(int partition, long nowNanos) {
        PartitionTimes entry = entries.get(partition);
        if (entry != null) {
            entry.isRequested = true;
            expedite(partition, nowNanos);
        }
    }

    /** Records a completed repair, led by any owner, and schedules the next one. */
    void completed(int partition, long nowNanos) {
        PartitionTimes entry = entries.get(partition);
        if (entry != null) {
            entry.isRequested = false;
            entry.everCompleted = true;
            entry.completedAtNanos = nowNanos;
            entry.dueAtNanos = nowNanos + jitter(intervalNanos);
        }
    }

    /** Schedules a retry after an incomplete repair. While an owner is down, an early one could not complete either. */
    void failed(int partition, boolean hasDownOwner, long nowNanos) {
        PartitionTimes entry = entries.get(partition);
        if (entry != null) {
            entry.dueAtNanos =
                    nowNanos + jitter(hasDownOwner ? intervalNanos : Math.max(earlyDelayNanos, intervalNanos / 8));
        }
    }

    /** Returns the due partitions that this node should lead, most overdue first. */
    List<Integer> due(long nowNanos, IntPredicate isLeader, int limit) {
        return entries.entrySet().stream()
                .filter(entry -> entry.getValue().dueAtNanos - nowNanos <= 0)
                .filter(entry -> entry.getValue().isRequested || isLeader.test(entry.getKey()))
                .sorted(Comparator.comparingLong(entry -> entry.getValue().dueAtNanos - nowNanos))
                .limit(limit)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns the time since the partition's last completed repair, or empty if there was none since this node started
     * or became an owner.
     */
    OptionalLong nanosSinceCompleted(int partition, long nowNanos) {
        PartitionTimes entry = entries.get(partition);
        return entry != null && entry.everCompleted
                ? OptionalLong.of(nowNanos - entry.completedAtNanos)
                : OptionalLong.empty();
    }

    /** Returns the longest time that any partition has gone without a completed repair, or 0 if this node owns none. */
    long longestUnsyncedNanos(long nowNanos) {
        return entries.values().stream()
                .mapToLong(entry -> unsyncedNanos(entry, nowNanos))
                .max()
                .orElse(0);
    }

    /** Returns the partition that has gone longest without a completed repair. */
    OptionalInt longestUnsynced(long nowNanos) {
        return entries.entrySet().stream()
                .max(Comparator.comparingLong(entry -> unsyncedNanos(entry.getValue(), nowNanos)))
                .map(entry -> OptionalInt.of(entry.getKey()))
                .orElse(OptionalInt.empty());
    }

    private static long unsyncedNanos(PartitionTimes entry, long nowNanos) {
        return nowNanos - (entry.everCompleted ? entry.completedAtNanos : entry.ownedSinceNanos);
    }

    private long jitter(long nanos) {
        return nanos / 2 + random.nextLong(nanos / 2 + 1);
    }
}
