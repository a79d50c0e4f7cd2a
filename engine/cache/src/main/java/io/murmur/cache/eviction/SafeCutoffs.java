package io.murmur.cache.eviction;

import java.util.HashMap;
import java.util.Map;

/**
 * Records, for each partition of one cache, the timestamp up to which a range tombstone hides no pinned cell. An
 * eviction up to that timestamp needs no other replica, because the replicas' fences are durable (decision 0073).
 * Confined to the shard's thread.
 */
final class SafeCutoffs {

    private final Map<Integer, Long> byPartition = new HashMap<>();
    private boolean hasFoundPinnedCell;

    boolean isSafe(int partition, long cutoff) {
        return cutoff <= byPartition.getOrDefault(partition, 0L);
    }

    /** Records that a partition is fenced up to a timestamp, and that its pinned cells are newer. */
    void raise(int partition, long timestamp) {
        byPartition.merge(partition, timestamp, Math::max);
    }

    /** Forgets a partition's timestamp, because the cell may be an older write that did not wait for a majority. */
    void onPinnedCellFound(int partition) {
        byPartition.remove(partition);
        hasFoundPinnedCell = true;
    }

    boolean hasFoundPinnedCell() {
        return hasFoundPinnedCell;
    }
}
