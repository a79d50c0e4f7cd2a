package io.murmur.handoff;

/** The reason why a hint was dropped without delivery. Each drop marks the key's partition for anti-entropy repair. */
public enum DropReason {
    /** The hint is older than the hint window. */
    EXPIRED,
    /** The target has been down for longer than the hint window, so it needs a repair anyway. */
    AWAY_TOO_LONG,
    /** The target is alive, and the hint exceeds the rate or size limit for live nodes. */
    TARGET_IS_ALIVE,
    /** The size limit for this target's hints is reached. */
    TARGET_IS_FULL,
    /** The shard's total disk or memory limit for hints is reached. */
    ALL_IS_FULL,
    /** Too many bytes are waiting to be written. */
    OVERLOADED,
    /** The disk has too little free space. */
    DISK_IS_FULL,
    /** The target rejected the hint repeatedly. */
    REFUSED,
    /** The hint could not be read from disk. */
    DAMAGED,
    /** A different cell with the same version is already stored, and ordering the two would require a disk read. */
    AMBIGUOUS,
    /** This node is stopping. */
    STOPPED
}
