package io.murmur.redis.server;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Keys of the commands of one connection that have begun and have no answer yet, by their hashes. They are noted only when somebody asks for them: most
 * commands are alone, or among reads. On the connection's loop.
 */
final class KeysUnderWay {
    /** So many are noted at most: this is the loop of a shard, and a request has a million words. */
    static final int MOST = 1 << 13;

    private final Multiset<Integer> read = HashMultiset.create();
    private final Multiset<Integer> written = HashMultiset.create();
    private final Deque<PendingCommand> unnoted = new ArrayDeque<>();

    void begun(PendingCommand command) {
        unnoted.add(command);
    }

    /** Forgets the keys of a command that has completed. */
    void ended(PendingCommand command) {
        command.removeKeysFrom(keysOf(command));
        while (!unnoted.isEmpty() && unnoted.peek().isComplete()) {
            unnoted.remove();
        }
    }

    /** Returns whether one of these keys is being written, or read as well when it is to be written; or whether there are too many to tell. */
    boolean meet(int[] keys, boolean isWrite) {
        if (keys.length > MOST || !noteAll()) {
            return true;
        }
        for (int key : keys) {
            if (written.contains(key) || (isWrite && read.contains(key))) {
                return true;
            }
        }
        return false;
    }

    private boolean noteAll() {
        for (PendingCommand first = unnoted.peek(); first != null; first = unnoted.peek()) {
            if (!first.isComplete()) {
                if (read.size() + written.size() + first.keys().length > MOST) {
                    return false;
                }
                first.addKeysTo(keysOf(first));
            }
            unnoted.remove();
        }
        return true;
    }

    private Multiset<Integer> keysOf(PendingCommand command) {
        return command.isWrite() ? written : read;
    }
}
