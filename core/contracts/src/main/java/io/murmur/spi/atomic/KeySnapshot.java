package io.murmur.spi.atomic;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Version;
import java.time.Duration;

/**
 * The state of a key at one moment, from which a later atomic operation can determine whether the key has changed.
 * Implements {@code WATCH}.
 *
 * @param checksum of the value and its expiry time, which distinguishes cells of format 7 that share a version
 * @param takenMillis wall-clock time at which the read began, in milliseconds since the Unix epoch
 */
public record KeySnapshot(Version lastChange, boolean hasValue, int checksum, long takenMillis) {

    /** Takes a snapshot of a key's {@linkplain Cell#valueOrTombstone value or tombstone}. */
    public static KeySnapshot of(Cell cell, long takenMillis) {
        return new KeySnapshot(
                cell.lastChange(), cell instanceof Cell.Live, Digest.of(cell).checksum(), takenMillis);
    }

    /**
     * Returns whether the key may have been written and deleted again since this snapshot, without {@link #matches}
     * noticing, because the tombstone may have been purged.
     */
    public boolean isOutdated(long nowMillis, Duration minTombstoneLifetime) {
        return !hasValue && nowMillis - takenMillis >= minTombstoneLifetime.toMillis();
    }

    /**
     * Returns whether the key is unchanged since this snapshot, given its current
     * {@linkplain Cell#valueOrTombstone value or tombstone}. Clearing the cache counts as a change even for an absent
     * key, because the key may have been written before the clear.
     */
    public boolean matches(Cell cell) {
        Version change = cell.lastChange();
        boolean isPurged = change.equals(Version.ZERO);
        // Absent keys report the version of the last bulk eviction. An eviction older than the snapshot cannot hide a
        // write made after it.
        boolean isOlderEviction = change.isSynthetic() && change.wallMillis() < takenMillis;
        if (!hasValue && cell instanceof Cell.Tombstone && (isPurged || isOlderEviction)) {
            return true;
        }
        return equals(of(cell, takenMillis));
    }
}
