package io.murmur.model;

import org.jspecify.annotations.Nullable;

/**
 * Computes message stamps. A stamp identifies a commit that publishes messages, and exceeds the stamps of the commits
 * that it must follow. From the highest bit, it has a time in milliseconds, a counter, and a node's index in the ring.
 */
public final class MessageStamps {

    public static final long NONE = 0;

    private static final int TIME_SHIFT = 21;
    private static final long NODE_MASK = (1 << 10) - 1;

    /** The age at which the messages of a commit are assumed to be delivered or lost. */
    private static final long MAX_AGE_MILLIS = 10_000;

    private MessageStamps() {}

    /** Returns the lowest stamp of a node at a time. */
    public static long first(long wallMillis, int nodeIndex) {
        return (wallMillis << TIME_SHIFT) | (nodeIndex & NODE_MASK);
    }

    /** Returns a stamp above {@code previous} that is at least {@code first}, and of the same node as that. */
    public static long next(long first, long previous) {
        return Math.max(first, (previous | NODE_MASK) + 1 + (first & NODE_MASK));
    }

    /** Returns the stamp that the successor of a cell inherits, or {@link #NONE} if it has no recent one. */
    public static long recent(@Nullable Cell cell, long wallMillis) {
        long stamp = cell == null ? NONE : cell.messageStamp();
        return wallMillis - (stamp >>> TIME_SHIFT) < MAX_AGE_MILLIS ? stamp : NONE;
    }

    /**
     * Returns the version to report to a blind write. For a cell with a stamp, that is only a {@linkplain
     * Version#isSynthetic synthetic} upper bound, so that the write reads a recent cell and inherits the stamp.
     */
    public static Version versionBound(Version version, long stamp) {
        return stamp == NONE ? version : Version.before(Math.max(version.wallMillis(), stamp >>> TIME_SHIFT) + 1);
    }
}
