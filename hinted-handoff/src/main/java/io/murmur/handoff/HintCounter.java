package io.murmur.handoff;

/** The hint statistics of a shard. They are cumulative since startup unless described as current. */
public enum HintCounter {
    /** Current number of queued hints. */
    QUEUED,
    /** Current size of the queued hints. */
    QUEUED_BYTES,
    /** Current size of the hint files, including obsolete records and pending writes. */
    DISK_BYTES,
    /** Hints stored durably. */
    STORED,
    /** Hints replaced by a newer one for the same key and target. */
    SUPERSEDED,
    /** Hints acknowledged by their target. */
    DELIVERED,
    /** Hints redirected to the key's new replicas. */
    REDIRECTED,
    /** Delivery attempts that the target rejected. */
    REJECTIONS,
    /** Delivery attempts that timed out. */
    TIMEOUTS,
    /** Damaged files found at startup. */
    DAMAGED_FILES,
    /** Current number of hints in flight. */
    IN_FLIGHT,
    /** Current number of partitions marked for repair. */
    PARTITIONS_TO_REPAIR
}
