package io.murmur.quorum.paxos;

import io.murmur.model.Key;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Prevents starvation on contended keys: after each successful change, this shard yields the key to other coordinators
 * for a while. Otherwise it would always be one step ahead, and slower coordinators would never win.
 *
 * <p>The yield time adapts: a conflict adds the duration of two rounds, and a change without a conflict subtracts an
 * eighth. Operations that arrive meanwhile are queued and applied as one batch.
 */
final class CasFairness {

    /** Maximum number of tracked keys. The least recently updated key is evicted. */
    private static final int MAX_KEYS = 1 << 10;

    /** A key is no longer tracked once its yield time falls below this. */
    private static final long MIN_YIELD_NANOS = 500_000;

    /** Time for which a key counts as contended after a conflict. It is longer on slow nodes. */
    private static final long CONTENTION_NANOS = 2_000_000_000L;

    /** Indexed by hash code, so that long keys take no memory. */
    private final Map<Integer, YieldPeriod> periods = new LinkedHashMap<>();

    /**
     * A period in which this proposer yields the key to other proposers.
     *
     * @param yieldNanos how long to yield the key after a change
     * @param endsAtNanos the end of the current yield period, on the monotonic clock
     * @param conflictNanos the time of the last conflict
     */
    private record YieldPeriod(long yieldNanos, long endsAtNanos, long conflictNanos) {}

    /**
     * Increases the yield time after another coordinator has preempted this one.
     *
     * @param roundNanos the duration of the failed round
     * @param maxYieldNanos the limit of the yield time
     */
    void recordConflict(Key key, long roundNanos, long maxYieldNanos, long now) {
        YieldPeriod period = periods.remove(key.hashCode());
        long before = period == null ? 0 : period.yieldNanos;
        periods.put(key.hashCode(), new YieldPeriod(Math.min(maxYieldNanos, before + 2 * roundNanos), now, now));
        if (periods.size() > MAX_KEYS) {
            Iterator<Integer> oldest = periods.keySet().iterator();
            oldest.next();
            oldest.remove();
        }
    }

    /** Starts a yield period after this shard has changed a contended key. */
    void recordSuccess(Key key, boolean hadConflict, long now) {
        YieldPeriod period = periods.isEmpty() ? null : periods.remove(key.hashCode());
        if (period == null) {
            return;
        }
        long nanos = hadConflict ? period.yieldNanos : period.yieldNanos / 8 * 7;
        if (nanos >= MIN_YIELD_NANOS) {
            periods.put(key.hashCode(), new YieldPeriod(nanos, now + nanos, period.conflictNanos));
        }
    }

    /** Returns whether another coordinator has recently preempted this one on the key. */
    boolean isContended(Key key, long now) {
        YieldPeriod period = periods.isEmpty() ? null : periods.get(key.hashCode());
        return period != null && now - period.conflictNanos < CONTENTION_NANOS + 8 * period.yieldNanos;
    }

    boolean isTracking(Key key) {
        return !periods.isEmpty() && periods.containsKey(key.hashCode());
    }

    /** Returns the remaining yield time of a key, or 0. */
    long remainingNanos(Key key, long now) {
        YieldPeriod period = periods.isEmpty() ? null : periods.get(key.hashCode());
        return period == null ? 0 : Math.max(0, period.endsAtNanos - now);
    }
}
