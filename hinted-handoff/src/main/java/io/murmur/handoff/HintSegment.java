package io.murmur.handoff;

import io.murmur.model.Invariants;

/** Tracks the size and reference count of one hint file. */
final class HintSegment {

    private final String name;
    private long bytes;
    /** Number of hints in this file that are still needed. */
    private int referenceCount;
    /** Whether more hints may be appended. */
    private boolean isOpen;
    /** Whether the file is kept until the next startup because its content may not be durable. */
    private boolean isPinned;
    /** Whether the file is marked for deletion. */
    private boolean isRetired;

    HintSegment(String name) {
        this.name = name;
    }

    String name() {
        return name;
    }

    long bytes() {
        return bytes;
    }

    void grow(long moreBytes) {
        bytes += moreBytes;
    }

    /** Counts a hint in this file that is still to be delivered. */
    void retain() {
        Invariants.check(!isRetired, "a hint refers to a deleted file");
        referenceCount++;
    }

    /** Undoes one call of {@link #retain}. */
    void release() {
        Invariants.checkNotNegative(--referenceCount, "hints in a file");
    }

    /** Records that more hints may be appended to this file. */
    void open() {
        isOpen = true;
    }

    /** Records that no more hints will be appended to this file. */
    void close() {
        isOpen = false;
    }

    /** Prevents this file from being deleted until the node restarts. */
    void pin() {
        isPinned = true;
    }

    /** Marks this file for deletion if it is no longer needed. Returns true at most once. */
    boolean tryRetire() {
        if (referenceCount != 0 || isOpen || isPinned || isRetired) {
            return false;
        }
        isRetired = true;
        return true;
    }
}
