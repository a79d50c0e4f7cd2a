package io.murmur.redis.server;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Detects key conflicts between a connection's in-flight commands, by key hash. Keys are indexed lazily, because most
 * commands run alone or only alongside reads. Confined to the connection's event loop.
 */
final class InFlightKeys {
    /**
     * Maximum number of indexed keys. A request can have a million keys, and indexing them would stall the shard's
     * event loop.
     */
    static final int MAX_KEYS = 1 << 13;

    private final Multiset<Integer> read = HashMultiset.create();
    private final Multiset<Integer> written = HashMultiset.create();
    private final Deque<PendingCommand> unindexed = new ArrayDeque<>();

    void onStarted(PendingCommand command) {
        unindexed.add(command);
    }

    /** Removes the keys of a completed command. */
    void onCompleted(PendingCommand command) {
        command.removeKeysFrom(keysOf(command));
        while (!unindexed.isEmpty() && unindexed.peek().isComplete()) {
            unindexed.remove();
        }
    }

    /**
     * Returns whether the keys have a read-write or write-write conflict with a command in flight. Also returns true if
     * there are too many keys to check.
     */
    boolean conflictsWith(int[] keys, boolean isWrite) {
        if (keys.length > MAX_KEYS || !indexAll()) {
            return true;
        }
        for (int key : keys) {
            if (written.contains(key) || (isWrite && read.contains(key))) {
                return true;
            }
        }
        return false;
    }

    private boolean indexAll() {
        for (PendingCommand first = unindexed.peek(); first != null; first = unindexed.peek()) {
            if (!first.isComplete()) {
                if (read.size() + written.size() + first.keys().length > MAX_KEYS) {
                    return false;
                }
                first.addKeysTo(keysOf(first));
            }
            unindexed.remove();
        }
        return true;
    }

    private Multiset<Integer> keysOf(PendingCommand command) {
        return command.isWrite() ? written : read;
    }
}
