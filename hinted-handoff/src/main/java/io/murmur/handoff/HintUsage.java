package io.murmur.handoff;

import io.murmur.model.Invariants;
import org.jspecify.annotations.Nullable;

/** Tracks the disk space and memory that a shard's hints use. */
final class HintUsage {

    /** Size of the hint files, including pending writes. */
    private long diskBytes;
    /** Approximate heap size of the hint index. */
    private long indexBytes;
    /** Bytes waiting to be written. */
    private long pendingBytes;

    private boolean diskIsFull;

    /**
     * Returns the limit that a new hint would exceed, or null if it fits.
     *
     * @param isRedirected whether the hint is being redirected; it is then exempt from the size limits, because the
     *     original can be freed only after the copy is stored
     */
    @Nullable
    DropReason checkLimits(HintLimits bounds, long targetBytes, long hintBytes, boolean isRedirected) {
        if (pendingBytes > 0 && pendingBytes + hintBytes > bounds.pendingBytes()) {
            return DropReason.OVERLOADED;
        }
        if (isRedirected) {
            return null;
        }
        if (targetBytes + hintBytes > bounds.bytesPerTarget()) {
            return DropReason.TARGET_IS_FULL;
        }
        return diskBytes + hintBytes > bounds.totalBytes() || isIndexFull(bounds) ? DropReason.ALL_IS_FULL : null;
    }

    boolean isIndexFull(HintLimits bounds) {
        return indexBytes >= bounds.indexBytes();
    }

    /** Accounts for a hint that waits to be written. */
    void reserve(long bytes) {
        addFileBytes(bytes);
        pendingBytes += bytes;
        Invariants.checkNotNegative(pendingBytes, "pending hint bytes");
    }

    /** Undoes {@link #reserve} once the write has succeeded or failed. */
    void unreserve(long bytes) {
        reserve(-bytes);
    }

    /** Accounts for a change in the size of the files; negative for a deletion. */
    void addFileBytes(long bytes) {
        diskBytes += bytes;
        Invariants.checkNotNegative(diskBytes, "bytes in hint files");
    }

    /** Accounts for a change in the size of the in-memory index; negative for a removal. */
    void addIndexBytes(long bytes) {
        indexBytes += bytes;
        Invariants.checkNotNegative(indexBytes, "bytes in the hint index");
    }

    long diskBytes() {
        return diskBytes;
    }

    /** Records whether the last write found the disk full, and returns whether that is a change. */
    boolean updateDiskFull(boolean isFull) {
        boolean hasChanged = diskIsFull != isFull;
        diskIsFull = isFull;
        return hasChanged;
    }
}
