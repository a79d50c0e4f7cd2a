package io.murmur.handoff;

import io.murmur.model.Invariants;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/** Tracks the disk space and memory that a shard's hints use. */
final class HintUsage {

    /** Size of the hint files, including pending writes. */
    private long diskBytes;
    /** Approximate heap size of the hint index. */
    private long indexBytes;
    /** Bytes waiting to be written. */
    private long pendingBytes;

    /** The part of {@link #pendingBytes} in large hints, which must not crowd out small ones. */
    private long pendingLargeBytes;

    private boolean diskIsFull;

    /**
     * Returns the limit that a new hint would exceed, or null if it fits.
     *
     * @param isRedirected whether the hint is being redirected; it is then exempt from the size limits, because the
     *     original can be freed only after the copy is stored
     */
    @Nullable
    DropReason checkLimits(HintLimits bounds, long targetBytes, long hintBytes, boolean isRedirected) {
        long competingBytes = isLarge(hintBytes) ? pendingLargeBytes : pendingBytes - pendingLargeBytes;
        if (competingBytes > 0 && competingBytes + hintBytes > bounds.pendingBytes() / 2) {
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

    private static boolean isLarge(long hintBytes) {
        return hintBytes >= WireWriter.LARGE_VALUE_BYTES;
    }

    boolean isIndexFull(HintLimits bounds) {
        return indexBytes >= bounds.indexBytes();
    }

    /** Accounts for a hint that waits to be written. */
    void reserve(long bytes) {
        addFileBytes(bytes);
        pendingBytes += bytes;
        pendingLargeBytes += isLarge(Math.abs(bytes)) ? bytes : 0;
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
