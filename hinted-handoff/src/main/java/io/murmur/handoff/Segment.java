package io.murmur.handoff;

/** One file of hints, as the shard sees it. */
final class Segment {

    private final String name;
    private long bytes;
    /** Hints in it that are still needed. */
    private int needed;
    /** Whether more may come. */
    private boolean isOpen;
    /** Whether it stays until the next start, since it is not known whether what is in it would survive until then. */
    private boolean isPinned;
    /** Whether it has been given up for deletion. */
    private boolean isGone;

    Segment(String name) {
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
        needed++;
    }

    /** Undoes one call of {@link #retain}. */
    void release() {
        needed--;
    }

    /** Records that more hints may be appended to this file. */
    void open() {
        isOpen = true;
    }

    /** Records that no more hints will be appended to this file. */
    void close() {
        isOpen = false;
    }

    /** Keeps this file until the next start. */
    void pin() {
        isPinned = true;
    }

    /** Marks this file for deletion if it is no longer needed. Returns true at most once. */
    boolean tryRetire() {
        if (needed != 0 || isOpen || isPinned || isGone) {
            return false;
        }
        isGone = true;
        return true;
    }
}
