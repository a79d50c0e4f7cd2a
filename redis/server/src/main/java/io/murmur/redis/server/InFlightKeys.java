package io.murmur.redis.server;

import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Detects key conflicts between a connection's running commands, by key hash. Keys are indexed lazily, because most
 * commands run alone or only alongside reads. Confined to the connection's event loop.
 */
final class InFlightKeys {
    /**
     * Maximum number of indexed keys. A request can have a million keys, and indexing them would stall the shard's
     * event loop.
     */
    static final int MAX_KEYS = 1 << 13;

    private static final int MULTIPLIER = ThreadLocalRandom.current().nextInt() | 1;

    /** The number of reads of each key, or the negated number of writes. A key never has both in flight. */
    private final IntObjectMap<Integer> uses = new IntObjectHashMap<>();

    private int indexedKeys;
    private final Deque<PendingCommand> unindexed = new ArrayDeque<>();

    void onStarted(PendingCommand command) {
        unindexed.add(command);
    }

    /** Removes the keys of a completed command. */
    void onCompleted(PendingCommand command) {
        if (command.areKeysIndexed()) {
            count(command, -1);
        }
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
            Integer count = uses.get(spread(key));
            if (count != null && (isWrite || count < 0)) {
                return true;
            }
        }
        return false;
    }

    private boolean indexAll() {
        for (PendingCommand first = unindexed.peek(); first != null; first = unindexed.peek()) {
            if (!first.isComplete()) {
                if (indexedKeys + first.keys().length > MAX_KEYS) {
                    return false;
                }
                first.markKeysIndexed();
                count(first, 1);
            }
            unindexed.remove();
        }
        return true;
    }

    /** Adds a command's keys if {@code delta} is 1, and removes them if it is -1. */
    private void count(PendingCommand command, int delta) {
        int change = command.conflictsWithReads() ? -delta : delta;
        for (int key : command.keys()) {
            Integer previous = uses.remove(spread(key));
            Integer count = previous == null ? change : previous + change;
            if (count != 0) {
                uses.put(spread(key), count);
            }
            indexedKeys += delta;
        }
    }

    /** Permutes the hashes, because the map probes linearly and similar keys have consecutive hashes. */
    private static int spread(int hash) {
        return Integer.reverse(hash * MULTIPLIER);
    }
}
