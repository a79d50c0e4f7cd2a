package io.murmur.antientropy;

/** The anti-entropy statistics of a shard: counters since startup, then gauges from {@link #SERVING} on. */
public enum SyncCounter {
    /** Estimated bytes of cells and digests in replies received. */
    BYTES_RECEIVED,
    /** Estimated bytes of cells and digests in replies sent. */
    BYTES_SENT,
    /** Cells pulled, including duplicates. */
    ENTRIES_RECEIVED,
    /** Cells that other nodes pulled from this node. */
    ENTRIES_SENT,
    /** Received cells, pulled or pushed, that became or matched the local cell. */
    KEYS_REPAIRED,
    /** Incoming requests dropped after their deadline. */
    REQUESTS_EXPIRED,
    /** Cells pushed to other replicas and acknowledged. */
    ENTRIES_PUSHED,
    /** Estimated size of the pushed cells. */
    BYTES_PUSHED,
    /** Cells that other replicas pushed to this node. */
    PUSHED_ENTRIES_RECEIVED,
    /** Stale local cells deleted during catch-ups because the replicas had purged their keys. */
    STALE_KEYS_DELETED,
    /** Partition repairs led by this node that completed on all replicas. */
    PARTITIONS_COMPLETED,
    /** Partition repairs led by this node that failed or missed a replica. */
    PARTITIONS_INCOMPLETE,
    /** Partition repairs led by this node that found a difference. */
    PARTITIONS_DIFFERING,
    /** Cells repaired on any replica by rounds that this node led. */
    KEYS_REPAIRED_BY_ROUNDS,
    /** Incoming requests being served or waiting for a newer ring. */
    SERVING,
    /** Running catch-ups. */
    CATCH_UPS,
    /** Running repair rounds. */
    ROUNDS,
    /** Damaged partitions being rebuilt. */
    REBUILDS,
    /** The longest time that any partition has gone without a completed repair. */
    LONGEST_UNSYNCED_MILLIS
}
