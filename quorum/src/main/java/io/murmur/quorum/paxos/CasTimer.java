package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import io.murmur.spi.Timers.Timer;
import org.jspecify.annotations.Nullable;

/** Computes and schedules the round timeouts and the conflict backoff of one proposer. */
final class CasTimer {

    /** A round times out after the remaining time divided by this number. */
    private static final int ROUND_TIMEOUT_DIVISOR = 4;

    /** The {@linkplain #shortTimeoutNanos short timeout} is the remaining time divided by this number. */
    private static final int SHORT_TIMEOUT_DIVISOR = 32;

    private static final long MIN_ROUND_TIMEOUT_NANOS = 10_000_000;

    /** Extends the timeout of a round for each whole MiB of the key's cell, which assumes at least 8 MiB/s. */
    private static final long NANOS_PER_MEBIBYTE = 125_000_000;

    /** The backoff stops growing after this many consecutive conflicts or timeouts. */
    private static final int MAX_BACKOFF_DOUBLINGS = 4;

    /** After this many consecutive conflicts, a proposer asks the replicas to reserve the key. */
    private static final int CONFLICTS_BEFORE_RESERVATION = 2;

    private static final long MIN_BACKOFF_NANOS = 500_000;

    /** A backoff lasts at most the remaining time divided by this number. */
    private static final int BACKOFF_DIVISOR = 8;

    private final CallContext context;
    private int conflicts;
    private Version firstPreempted = Version.ZERO;
    private int timeouts;
    private int cellMebibytes;
    private boolean isShortened;
    private @Nullable Timer timer;

    CasTimer(CallContext context) {
        this.context = context;
    }

    /** Schedules a task, cancelling the previous one. */
    void after(long nanos, Runnable task) {
        set(context.timers().after(nanos, task));
    }

    /** Cancels the current timer and replaces it with {@code next}. */
    void set(Timer next) {
        stop();
        timer = next;
    }

    /** Starts or restarts the timeout of a round, unless it has been {@linkplain #shorten shortened}. */
    void startRound(long deadlineNanos, Runnable onTimeout) {
        if (!isShortened) {
            after(roundTimeoutNanos(deadlineNanos - context.now()), onTimeout);
        }
    }

    /** Shortens the timeout of a round after the first replica has reported a higher ballot. */
    void shorten(long deadlineNanos, Runnable onTimeout) {
        if (!isShortened) {
            after(shortTimeoutNanos(deadlineNanos), onTimeout);
            isShortened = true;
        }
    }

    void stop() {
        isShortened = false;
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /**
     * Adds the time to transfer this cell to the timeout of each round, and returns whether the timeout has grown.
     * Otherwise every round of a large value could time out, and add to the load that delays the next round.
     */
    boolean allowFor(@Nullable Cell cell) {
        int before = cellMebibytes;
        cellMebibytes = Math.max(before, cell == null ? 0 : cell.weightBytes() >> 20);
        return cellMebibytes > before;
    }

    long roundTimeoutNanos(long remainingNanos) {
        long nanos = timeoutNanos(remainingNanos, ROUND_TIMEOUT_DIVISOR) + cellMebibytes * NANOS_PER_MEBIBYTE;
        return Math.max(nanos, Math.min(nanos << timeouts, remainingNanos / ROUND_TIMEOUT_DIVISOR));
    }

    /** Returns whether a round times out before a deadline, even if it starts late and is extended once. */
    boolean endsWellBefore(long deadlineNanos) {
        long remainingNanos = deadlineNanos - context.now();
        return 3 * roundTimeoutNanos(remainingNanos) < remainingNanos;
    }

    /** Doubles the timeout of the next round, in case the replicas have just slowed down. */
    void doubleRoundTimeout() {
        timeouts = Math.min(timeouts + 1, MAX_BACKOFF_DOUBLINGS);
    }

    void resetRoundTimeout() {
        timeouts = 0;
    }

    /** Returns how long to wait for a slow replica if a new round could succeed without it. */
    long shortTimeoutNanos(long deadlineNanos) {
        return timeoutNanos(deadlineNanos - context.now(), SHORT_TIMEOUT_DIVISOR);
    }

    private long timeoutNanos(long remainingNanos, int divisor) {
        return context.times()
                .allowForRoundTrips(
                        Math.max(MIN_ROUND_TIMEOUT_NANOS, CallTimes.fractionOfRemaining(remainingNanos, divisor)));
    }

    /**
     * Records a conflict, and returns a randomized exponential backoff. It scales with the duration of the failed
     * round, so that the competing proposer can finish. On a slow machine or across regions, a fixed backoff would
     * repeatedly interrupt the competitor's round.
     */
    long nextBackoffNanos(Version ballot, long roundStartedNanos, long deadlineNanos) {
        firstPreempted = conflicts == 0 ? ballot : firstPreempted;
        long now = context.now();
        long elapsedNanos = Math.max(MIN_BACKOFF_NANOS, now - roundStartedNanos);
        int maxJitterFactor = 1 << Math.min(conflicts++, MAX_BACKOFF_DOUBLINGS);
        long nanos = (long) (elapsedNanos * (1 + context.environment().random().nextDouble() * maxJitterFactor));
        long maxNanos =
                Math.max(MIN_BACKOFF_NANOS, CallTimes.fractionOfRemaining(deadlineNanos - now, BACKOFF_DIVISOR));
        return Math.min(nanos, allowForCompetitor(maxNanos));
    }

    /**
     * Returns the priority with which to ask the replicas to reserve the key, which is the first ballot that was
     * preempted. Returns null while backing off is likely to be enough.
     */
    @Nullable
    Version priority() {
        return conflicts >= CONFLICTS_BEFORE_RESERVATION ? firstPreempted : null;
    }

    /** Returns a delay, raised on slow nodes so that a competitor can complete both phases. */
    private long allowForCompetitor(long nanos) {
        return Math.max(nanos, 4 * context.times().smoothedRoundTripNanos());
    }

    /** Returns whether a conflict has preceded the current round. */
    boolean hadConflict() {
        return conflicts > 0;
    }

    void resetConflicts() {
        conflicts = 0;
    }
}
