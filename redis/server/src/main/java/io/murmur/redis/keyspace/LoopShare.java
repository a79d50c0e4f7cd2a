package io.murmur.redis.keyspace;

import java.time.Duration;

/** Limits scripts to three quarters of an event loop's time, apart from short bursts. Confined to that event loop. */
final class LoopShare {

    private static final long MAX_BURST_NANOS = Duration.ofMillis(50).toNanos();

    /** The time that scripts earn for each nanosecond without a script. */
    private static final int REFILL_RATE = 3;

    private long remainingNanos = MAX_BURST_NANOS;
    private long lastEndNanos;

    LoopShare(long nowNanos) {
        this.lastEndNanos = nowNanos;
    }

    /** Returns whether a script may start on the event loop. */
    boolean isAvailable(long nowNanos) {
        return remainingAt(nowNanos) > 0;
    }

    /** Records a script's run. A pause of the process during the run costs at most a second burst. */
    void add(long startNanos, long endNanos) {
        remainingNanos = Math.max(-MAX_BURST_NANOS, remainingAt(startNanos) - (endNanos - startNanos));
        lastEndNanos = endNanos;
    }

    private long remainingAt(long nowNanos) {
        return Math.min(MAX_BURST_NANOS, remainingNanos + REFILL_RATE * (nowNanos - lastEndNanos));
    }
}
