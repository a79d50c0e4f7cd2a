package io.murmur.quorum.paxos;

import io.murmur.model.Key;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The keys that other coordinators change at the same time as this shard, and how long it leaves each of them to the others after a change of
 * its own. Whoever goes on at once is a step ahead of everybody else each time, and those whose rounds take longer would never come first.
 *
 * <p>That time is found by trial: a conflict adds two rounds to it, and each change without a conflict takes an eighth away. What comes
 * meanwhile waits, and is changed together.
 */
final class CasTurns {

    /** Keys that are remembered; the one that has been longest makes room. */
    private static final int MOST = 1 << 10;

    private static final long LONGEST_NANOS = 100_000_000;

    /** A shorter time is none. */
    private static final long SHORTEST_NANOS = 500_000;

    private final Map<Key, Turn> turns = new LinkedHashMap<>();

    /**
     * @param othersNanos how long the key is left to others after a change
     * @param endsAtNanos until when it is now, on the monotonic clock
     */
    private record Turn(long othersNanos, long endsAtNanos) {}

    /**
     * Another coordinator has come first.
     *
     * @param roundNanos how long it took to find that out
     */
    void conflict(Key key, long roundNanos, long now) {
        Turn turn = turns.remove(key);
        long before = turn == null ? 0 : turn.othersNanos;
        turns.put(key, new Turn(Math.min(LONGEST_NANOS, before + 2 * roundNanos), now));
        if (turns.size() > MOST) {
            Iterator<Key> longestAgo = turns.keySet().iterator();
            longestAgo.next();
            longestAgo.remove();
        }
    }

    /** This shard has changed the key: the others have their turn. */
    void changed(Key key, boolean hadConflict, long now) {
        Turn turn = turns.isEmpty() ? null : turns.remove(key);
        if (turn == null) {
            return;
        }
        long nanos = hadConflict ? turn.othersNanos : turn.othersNanos / 8 * 7;
        if (nanos >= SHORTEST_NANOS) {
            turns.put(key, new Turn(nanos, now + nanos));
        }
    }

    /** How long the key is still left to others; 0 for no more. */
    long leftNanos(Key key, long now) {
        Turn turn = turns.isEmpty() ? null : turns.get(key);
        return turn == null ? 0 : Math.max(0, turn.endsAtNanos - now);
    }
}
