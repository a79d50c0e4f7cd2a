package io.murmur.gossip;

/**
 * A clock that excludes local pauses, such as garbage collection or VM suspension, so that they do not count as silence
 * of other nodes. It caps the time counted between two gossip rounds.
 *
 * <p>The cap also applies before the next round runs, because a queued heartbeat may be processed first after a pause.
 */
final class PauseAwareClock {

    private final long maxGapNanos;
    private long countedNanos;
    private long roundAtNanos;

    /**
     * Creates a clock that starts at zero.
     *
     * @param maxGapNanos the maximum time counted between two rounds
     */
    PauseAwareClock(long maxGapNanos, long nowNanos) {
        this.maxGapNanos = maxGapNanos;
        this.roundAtNanos = nowNanos;
    }

    /** Records the start of a round, and returns whether this process was paused since the previous one. */
    boolean round(long nowNanos) {
        long gap = nowNanos - roundAtNanos;
        countedNanos += Math.min(gap, maxGapNanos);
        roundAtNanos = nowNanos;
        return gap > maxGapNanos;
    }

    /** Returns the milliseconds since creation, excluding pauses. */
    long millis(long nowNanos) {
        return (countedNanos + Math.min(nowNanos - roundAtNanos, maxGapNanos)) / 1_000_000;
    }
}
