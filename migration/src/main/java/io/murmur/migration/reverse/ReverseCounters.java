package io.murmur.migration.reverse;

import io.murmur.migration.data.Progress;
import java.time.Duration;

/** Records the progress of a {@link ReverseFollower}. Thread-safe. */
final class ReverseCounters {
    private boolean isCopying;
    private int fullCopies;
    private long copiedKeys;
    private long copiedBytes;
    private long changes;
    private long caughtUpToMillis;

    ReverseCounters(Duration initialLag) {
        caughtUpToMillis = System.currentTimeMillis() - initialLag.toMillis();
    }

    /** Counts a full copy, unless one is already running. */
    synchronized void startCopy() {
        if (!isCopying) {
            isCopying = true;
            fullCopies++;
            copiedKeys = 0;
            copiedBytes = 0;
        }
    }

    synchronized void recordWrites(int keys, long bytes) {
        if (isCopying) {
            copiedKeys += keys;
            copiedBytes += bytes;
        } else {
            changes += keys;
        }
    }

    /**
     * Records the state of the feeds.
     *
     * @param millis the Unix time before which Redis has all changes, or at most 0 if it is unknown
     */
    synchronized void recordState(boolean isInSnapshot, long millis) {
        isCopying = isInSnapshot;
        if (millis > 0) {
            caughtUpToMillis = millis;
        }
    }

    synchronized Progress progress(long nowMillis) {
        Progress.Phase phase = isCopying ? Progress.Phase.COPYING : Progress.Phase.FOLLOWING;
        Duration lag = Duration.ofMillis(Math.max(0, nowMillis - caughtUpToMillis));
        return new Progress(phase, copiedKeys, 0, copiedBytes, 0, changes, 0, lag, 0, fullCopies);
    }
}
