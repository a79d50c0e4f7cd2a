package io.murmur.handoff;

import org.jspecify.annotations.Nullable;

/** Use that a shard makes of its bounds. */
final class Usage {

    /** Of files, and of what is about to be written to them. */
    private long diskBytes;
    /** About what the index takes in memory. */
    private long indexBytes;
    /** What is about to be written. */
    private long pendingBytes;

    /**
     * Why so many more bytes are too many, or null when they are not.
     *
     * @param isRedirected whether they are of a hint that has been within the bounds for another node, and can only go when it is kept
     */
    @Nullable
    DropReason refusal(HintBounds bounds, long bytesOfTarget, long more, boolean isRedirected) {
        if (pendingBytes > 0 && pendingBytes + more > bounds.pendingBytes()) {
            return DropReason.OVERLOADED;
        }
        if (isRedirected) {
            return null;
        }
        if (bytesOfTarget + more > bounds.bytesPerTarget()) {
            return DropReason.TARGET_IS_FULL;
        }
        return diskBytes + more > bounds.bytesInAll() || indexBytes >= bounds.indexBytes()
                ? DropReason.ALL_IS_FULL
                : null;
    }

    /** Accounts for a hint that waits to be written. */
    void reserve(long bytes) {
        diskBytes += bytes;
        pendingBytes += bytes;
    }

    /** Undoes {@link #reserve} once the write has succeeded or failed. */
    void unreserve(long bytes) {
        reserve(-bytes);
    }

    /** Accounts for a change in the size of the files; negative for a deletion. */
    void addFileBytes(long bytes) {
        diskBytes += bytes;
    }

    /** Accounts for a change in the size of the in-memory index; negative for a removal. */
    void addIndexBytes(long bytes) {
        indexBytes += bytes;
    }

    long diskBytes() {
        return diskBytes;
    }
}
