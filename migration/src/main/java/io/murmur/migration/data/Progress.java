package io.murmur.migration.data;

import java.time.Duration;

/**
 * The progress of a {@link Follower}.
 *
 * @param copiedKeys the keys that the current or last full copy has written
 * @param totalKeys an estimate of all keys of that copy, or 0 if unknown
 * @param copiedBytes the bytes that this copy has written, or received while it is downloading
 * @param totalBytes the size of that copy, or 0 if unknown
 * @param changes the commands or changed keys that this process has applied
 * @param lagBytes the bytes of the replication stream that are not applied yet, or 0 if there is no stream
 * @param lag the age of the oldest change that may not be applied yet
 * @param pendingKeys the keys that wait to be copied individually; a slot whose keys are not listed yet counts as one
 * @param fullCopies the number of full copies that this process has started
 */
public record Progress(
        Phase phase,
        long copiedKeys,
        long totalKeys,
        long copiedBytes,
        long totalBytes,
        long changes,
        long lagBytes,
        Duration lag,
        long pendingKeys,
        int fullCopies) {
    /** The steps of a follower, in order. */
    public enum Phase {
        /** Waits for a snapshot, or receives it. */
        DOWNLOADING,
        /** Writes all keys. */
        COPYING,
        /** Applies changes. */
        FOLLOWING
    }
}
