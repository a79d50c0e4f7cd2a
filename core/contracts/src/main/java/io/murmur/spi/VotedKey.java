package io.murmur.spi;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import org.jspecify.annotations.Nullable;

/**
 * A key in a vote. The commit log stores only its key and cell.
 *
 * @param epoch the epoch of the key's partition
 * @param parent the cell that the transaction has read; null if there was none, or if the key is blind
 * @param cell the new cell, whose value may be a delta in a message; null if the key was only read
 * @param isHeld whether the key stays unchanged until the outcome is known, as opposed to only being checked
 * @param isBlind whether the transaction overwrites the key without having read it
 */
public record VotedKey(
        Key key,
        long epoch,
        @Nullable Digest parent,
        @Nullable Cell cell,
        boolean isHeld,
        boolean isBlind) {

    /** Creates a key that the transaction has read. */
    public VotedKey(Key key, long epoch, @Nullable Digest parent, @Nullable Cell cell, boolean isHeld) {
        this(key, epoch, parent, cell, isHeld, false);
    }

    /** Returns a key as it is read from the commit log. */
    public static VotedKey logged(Key key, @Nullable Cell cell) {
        return new VotedKey(key, 0, null, cell, true);
    }

    public VotedKey withCell(@Nullable Cell newCell) {
        return new VotedKey(key, epoch, parent, newCell, isHeld, isBlind);
    }
}
