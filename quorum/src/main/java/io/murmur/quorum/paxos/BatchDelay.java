package io.murmur.quorum.paxos;

/**
 * Delays the next round of a busy key until the clients of the last round have sent their next operations, like the
 * commit delay of a database. Otherwise clients that wait for each reply form two groups that alternate, and each
 * operation waits for two rounds.
 *
 * <p>A delay lasts at most as long as the last round. If the clients do not return in that time, the following rounds
 * start immediately. Not thread-safe.
 */
final class BatchDelay {
    /** A smaller batch says too little about the operations that will follow. */
    private static final int MIN_BATCH = 4;

    private static final long MAX_NANOS = 5_000_000;

    /** A delay has failed unless it collects this many operations for each one of the last round. */
    private static final double MIN_RETURNED_SHARE = 0.75;

    private static final int ROUNDS_AFTER_FAILURE = 8;

    /** The queue length that ends the current delay, or 0 if there is none. */
    private int fullLength;

    private int minUsefulLength;
    private int roundsToSkip;

    /**
     * Starts a delay after a round, if that is likely to enlarge the next batch.
     *
     * @param completed the number of operations that the round has completed
     * @param waiting the number of other operations that were queued before the replies were sent
     * @param queued the number of operations that are queued now
     * @return the maximum delay in nanoseconds, or 0 if the next round should start immediately
     */
    long begin(int completed, int waiting, int queued, long roundNanos) {
        if (roundsToSkip > 0) {
            roundsToSkip--;
            return 0;
        }
        int expected = Math.min(waiting + completed, CasBatch.MAX_OPERATIONS);
        if (completed < MIN_BATCH || queued >= expected || roundNanos == 0) {
            return 0;
        }
        fullLength = expected;
        minUsefulLength = Math.min(expected, waiting + (int) (completed * MIN_RETURNED_SHARE));
        return Math.min(roundNanos, MAX_NANOS);
    }

    /** Returns whether the operation that has just been queued is the last one that a delay waits for. */
    boolean isBatchFull(int queued) {
        return queued == fullLength;
    }

    /** Ends the current delay, if there is one. */
    void end(int queued) {
        if (fullLength > 0 && queued < minUsefulLength) {
            roundsToSkip = ROUNDS_AFTER_FAILURE;
        }
        fullLength = 0;
    }
}
