package io.murmur.model;

import org.jspecify.annotations.Nullable;

/**
 * The properties of a {@link Cell} that are available without copying its value out of the storage. Every cell is its
 * own view. Any other view is valid only until the storage is used again.
 */
public interface CellView {

    Version version();

    /**
     * Returns whether this cell is an internal rewrite, which has a new version but is not a change for clients.
     * Rewrites complete a Paxos round, lock or unlock the key, or protect it from eviction.
     */
    boolean isRewrite();

    /**
     * Returns whether the local replica stored this copy after it may have promised a higher Paxos ballot
     * (docs/design/replication.md#atomic-operations). Only the replica's storage keeps this flag. Messages, digests,
     * {@link Cell#compare} and {@code equals} ignore it.
     */
    boolean isUnsettled();

    /** Returns the uncompressed length of the value in bytes, or -1 for a tombstone. */
    int valueLength();

    /** Returns the kind of the value, or null for a tombstone. */
    TypedValue.@Nullable Kind valueKind();

    /** Returns the approximate size of the cell in memory, in bytes, when its value is uncompressed. */
    default int weightBytes() {
        return valueLength() < 0 ? 64 : 96 + valueLength();
    }

    /**
     * Returns the value's expiry time in epoch milliseconds, or {@link Long#MIN_VALUE} for a tombstone. For an
     * {@link ExpiredStub}, it is that of the cell that the stub replaced.
     */
    long originalExpiry();

    /** Returns the checksum of the cell's {@link Digest}. */
    int checksum();

    /** Returns the whole cell, and copies its value if necessary. */
    Cell toCell();
}
