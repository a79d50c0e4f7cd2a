package io.murmur.quorum.paxos;

import io.murmur.cluster.Timers.Timer;
import io.murmur.model.Key;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.CallTimes;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Timer of one key's atomic operations: how long a round may take, and how long the key is left to others after a conflict. */
final class CasTimer {

    /** How long owners may be silent before all begins anew: this share of the time that is left. */
    private static final int SILENCE_SHARE = 4;

    /** And when one is known to have promised a greater ballot. */
    private static final int PATIENCE_SHARE = 32;

    /** The shortest silence that all begins anew after. */
    private static final long MIN_SILENCE_NANOS = 10_000_000;

    /** After so many conflicts in a row pauses grow no longer. */
    private static final int MAX_PAUSE_DOUBLINGS = 4;

    private static final long MIN_PAUSE_NANOS = 500_000;

    /** No pause is longer than this share of the time that is left. */
    private static final int PAUSE_SHARE = 8;

    /** So often is looked whether a key that a change of several keys has taken has been given back. */
    static final long LOCK_NANOS = 2_000_000;

    private final CallContext context;
    private final CasTurns turns;
    private final Key key;
    private int conflicts;
    private @Nullable Timer timer;

    CasTimer(CallContext context, CasTurns turns, Key key) {
        this.context = context;
        this.turns = turns;
        this.key = key;
    }

    /** Runs a task later, and nothing that was to run before. */
    void after(long nanos, Runnable task) {
        set(context.timers().after(Duration.ofNanos(nanos), task));
    }

    /** Takes a timer in place of the one before. */
    void set(Timer next) {
        stop();
        timer = next;
    }

    void stop() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    long silenceNanos(long deadlineNanos) {
        return shareOf(deadlineNanos, SILENCE_SHARE);
    }

    /** How long to wait for the others, when one owner has refused for a greater ballot. */
    long patienceNanos(long deadlineNanos) {
        return shareOf(deadlineNanos, PATIENCE_SHARE);
    }

    private long shareOf(long deadlineNanos, int share) {
        long leftNanos = deadlineNanos - now();
        return Math.max(MIN_SILENCE_NANOS, CallTimes.shareOf(leftNanos, share));
    }

    /** How long the key is still left to other coordinators; 0 when it is not, or when there is no time for that. */
    long othersNanos(long deadlineNanos) {
        long now = now();
        long leftNanos = turns.leftNanos(key, now);
        return conflicts > 0 || leftNanos > CallTimes.shareOf(deadlineNanos - now, PAUSE_SHARE) ? 0 : leftNanos;
    }

    /**
     * Takes note of a conflict, and returns how long to pause: at least as long as the owners took to say so. By then whoever came first is about done, and
     * several coordinators take turns. On a slow machine or between regions a pause of fixed length would end in the midst of the other's
     * round, again and again.
     */
    long pauseNanos(long roundBeganNanos, long deadlineNanos) {
        long now = now();
        long tookNanos = Math.max(MIN_PAUSE_NANOS, now - roundBeganNanos);
        turns.conflict(key, tookNanos, now);
        int most = 1 << Math.min(conflicts++, MAX_PAUSE_DOUBLINGS);
        long nanos = (long) (tookNanos * (1 + context.environment().random().nextDouble() * most));
        return Math.min(nanos, Math.max(MIN_PAUSE_NANOS, CallTimes.shareOf(deadlineNanos - now, PAUSE_SHARE)));
    }

    /** Takes note that the key has been changed, and returns whether there was a conflict before. */
    boolean changed() {
        turns.changed(key, conflicts > 0, now());
        return conflicts > 0;
    }

    /** Forgets the conflicts of operations that have been answered. */
    void roundsBeginAnew() {
        conflicts = 0;
    }

    private long now() {
        return context.now();
    }
}
