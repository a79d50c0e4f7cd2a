package io.murmur.migration.progress;

import io.murmur.model.Units;

/** Estimates a task's remaining time from its progress since the first sample. Not thread-safe. */
public final class RemainingTime {
    /** Minimum fraction of the work to observe. Earlier estimates fluctuate too much. */
    private static final double MIN_SHARE = 0.02;

    private final long startNanos;
    private long initiallyDone = -1;

    public RemainingTime(long nowNanos) {
        this.startNanos = nowNanos;
    }

    /** Returns the seconds since the start. */
    public double seconds(long nowNanos) {
        return (nowNanos - startNanos) / 1e9;
    }

    /** Returns a suffix such as ", about 5 s left", or an empty string if there is no estimate yet. */
    public String left(long done, long total, long nowNanos) {
        return suffix(secondsLeft(done, total, nowNanos));
    }

    /** Returns the remaining seconds, or NaN if there is no estimate yet. */
    double secondsLeft(long done, long total, long nowNanos) {
        if (initiallyDone < 0) {
            initiallyDone = done;
        }
        long progress = done - initiallyDone;
        return progress <= 0 || progress < MIN_SHARE * total || done > total
                ? Double.NaN
                : Math.ceil(seconds(nowNanos) / progress * (total - done));
    }

    static String suffix(double secondsLeft) {
        return Double.isNaN(secondsLeft) ? "" : ", about " + Units.seconds(Math.round(secondsLeft)) + " left";
    }
}
