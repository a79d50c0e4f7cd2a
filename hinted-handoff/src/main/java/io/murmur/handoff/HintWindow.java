package io.murmur.handoff;

import io.murmur.model.Version;

/**
 * The maximum age of a deliverable hint. Tombstones are never purged within this window, so a hint inside it still
 * loses to any later deletion. An older hint could resurrect a deleted key (invariant 5).
 */
record HintWindow(long millis) {

    /**
     * Returns whether a cell sent now would still be within the window on arrival.
     *
     * @param timeoutMillis the maximum delivery time
     */
    boolean admits(Version version, long wallMillis, long timeoutMillis) {
        return wallMillis + timeoutMillis < version.wallMillis() + millis;
    }

    /** Returns whether the given downtime is too long for hints alone to bring a node up to date. */
    boolean isShorterThan(long downtimeNanos) {
        return downtimeNanos / 1_000_000 >= millis;
    }
}
