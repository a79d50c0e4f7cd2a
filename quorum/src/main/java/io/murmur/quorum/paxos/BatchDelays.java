package io.murmur.quorum.paxos;

import io.murmur.model.Key;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Delays the next round of a busy key until the clients of the last round have sent their next operations, like the
 * commit delay of a database. Otherwise clients that wait for each reply form two groups that alternate, and each
 * operation waits for two rounds.
 *
 * <p>A delay lasts at most as long as the last round trip. If the clients do not return in that time, the key's next
 * delays are skipped. Not thread-safe.
 */
final class BatchDelays {
    /** The minimum number of operations in a round after which the next round is delayed. */
    private static final int MIN_BATCH = 4;

    private static final long MAX_NANOS = 5_000_000;

    /** A delay fails if fewer operations arrive than this fraction of the last round's. */
    private static final double MIN_RETURNED_SHARE = 0.75;

    private static final int SKIPPED_DELAYS = 8;
    private static final int MAX_KEYS = 1024;

    /**
     * The number of delays to skip for each key whose last delay has failed. Indexed by hash code, so that long keys
     * take no memory.
     */
    private final Map<Integer, Integer> delaysToSkip = new LinkedHashMap<>();

    /** A delay of one key, which ends early when its queue has {@code fullLength} operations. */
    record Delay(long maxNanos, int fullLength, int minUsefulLength) {

        /**
         * Returns whether a new operation ends the delay. A transaction step always does, because its transaction
         * blocks other keys meanwhile.
         */
        boolean isEndedBy(CasCall<?> call, int queued) {
            return queued == fullLength || call.isTransactionStep();
        }
    }

    /**
     * Returns the delay after a round, or null if none is likely to enlarge the next batch.
     *
     * @param completed the number of operations that the round has completed
     * @param waiting the number of other operations that were queued before the replies were sent
     * @param queued the number of operations that are queued now
     */
    @Nullable
    Delay begin(Key key, int completed, int waiting, int queued, long roundTripNanos) {
        int expected = Math.min(waiting + completed, CasBatch.MAX_OPERATIONS);
        if (completed < MIN_BATCH || queued >= expected || roundTripNanos == 0 || skipDelay(key)) {
            return null;
        }
        int minUsefulLength = Math.min(expected, waiting + (int) (completed * MIN_RETURNED_SHARE));
        return new Delay(Math.min(roundTripNanos, MAX_NANOS), expected, minUsefulLength);
    }

    /** Returns whether to skip a key's next delay, and if so, decrements the number left to skip. */
    private boolean skipDelay(Key key) {
        return delaysToSkip.computeIfPresent(key.hashCode(), (same, left) -> left == 0 ? null : left - 1) != null;
    }

    /** Ends a delay, and records whether it has failed. */
    void end(Key key, Delay delay, int queued) {
        if (queued < delay.minUsefulLength()) {
            delaysToSkip.put(key.hashCode(), SKIPPED_DELAYS);
        }
        if (delaysToSkip.size() > MAX_KEYS) {
            delaysToSkip.remove(delaysToSkip.keySet().iterator().next());
        }
    }
}
