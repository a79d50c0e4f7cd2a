package io.murmur.storage.legacy;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.peer.legacy.TransactionIntent;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.VotedKey;
import io.murmur.storage.log.VoteEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts the unfinished transactions of format 7. Each intent becomes the key's previous value, and a vote for the
 * next one. The recovery of that vote reads the transaction's decision record.
 *
 * @param writes the previous values
 */
public record Format7Intents(List<KeyedCell> writes, List<VoteEntry> votes) {

    /** Reads the cells of a store that is being opened. */
    public interface Cells {
        /** Returns a key's newest cell, or null if it has none or is cleared. */
        @Nullable
        Cell get(Key key) throws IOException;
    }

    /**
     * Finds the intents that are the newest cells of their keys. Blocks.
     *
     * @param keys the keys that may have an intent
     */
    public static Format7Intents find(Set<Key> keys, Cells cells) throws IOException {
        Format7Intents found = new Format7Intents(new ArrayList<>(), new ArrayList<>());
        for (Key key : keys) {
            TransactionIntent intent = intentIn(cells.get(key));
            if (intent != null) {
                found.writes.add(new KeyedCell(key, intent.previousCell()));
                found.votes.add(new VoteEntry.Voted(
                        intent.voteHeader(), List.of(VotedKey.logged(key, intent.committedCell()))));
            }
        }
        return found;
    }

    private static @Nullable TransactionIntent intentIn(@Nullable Cell cell) {
        try {
            return TransactionIntent.of(cell);
        } catch (MalformedException e) {
            // One invalid value must not prevent the start.
            return null;
        }
    }
}
