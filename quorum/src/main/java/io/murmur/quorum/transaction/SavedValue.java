package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TaggedValue;
import io.murmur.quorum.paxos.GroupLock;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Value that a key held for clients, told from cells that a backup has kept: a change of several keys may have been under way. */
public final class SavedValue {

    private SavedValue() {}

    /** Where other cells are found. */
    public interface Cells {
        @Nullable
        Cell get(Key key) throws IOException;
    }

    /** Returns what a key held; null when it held nothing, or nothing of a client's. */
    public static Cell.@Nullable Live of(Key key, Cell cell, Cells others) throws IOException {
        GroupLock lock = GroupLock.of(cell);
        if (lock == null) {
            boolean isOfClient =
                    cell instanceof Cell.Live live && TaggedValue.kindOf(live.value()) != TaggedValue.Kind.DECISION;
            return isOfClient ? (Cell.Live) cell : null;
        }
        Cell decided = others.get(
                GroupDecision.key(key.cache(), key.slot(), lock.group().node()));
        GroupDecision decision = decided instanceof Cell.Live live ? GroupDecision.of(live) : null;
        if (decision != null
                && decision.group().equals(lock.group())
                && decision.next().containsKey(key)) {
            return decision.next().get(key);
        }
        return lock.former();
    }
}
