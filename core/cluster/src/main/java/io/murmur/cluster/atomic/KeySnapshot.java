package io.murmur.cluster.atomic;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Version;

/**
 * The state of a key at one moment, from which a later atomic operation can determine whether the key has changed.
 * Implements {@code WATCH}.
 *
 * @param checksum of the value and its expiry time, because two Java clients can choose the same version
 * @param takenMillis wall-clock time at which the read began, in milliseconds since the Unix epoch
 */
public record KeySnapshot(Version lastChange, boolean hasValue, int checksum, long takenMillis) {

    /** Takes a snapshot of a key's {@linkplain Cell#valueOrTombstone value or tombstone}. */
    public static KeySnapshot of(Cell cell, long takenMillis) {
        return new KeySnapshot(
                cell.lastChange(), cell instanceof Cell.Live, Digest.of(cell).checksum(), takenMillis);
    }

    /**
     * Returns whether a key that now has this {@linkplain Cell#valueOrTombstone value or tombstone} is unchanged. A
     * clear changes absent keys too, because it hides whether they were written before it.
     */
    public boolean matches(Cell cell) {
        Version change = cell.lastChange();
        boolean isPurged = change.equals(Version.ZERO);
        // Eviction by age gives every absent key its version, but can only hide writes older than that version.
        boolean isOlderEviction = change.isSynthetic() && change.wallMillis() < takenMillis;
        if (!hasValue && cell instanceof Cell.Tombstone && (isPurged || isOlderEviction)) {
            return true;
        }
        return equals(of(cell, takenMillis));
    }
}
