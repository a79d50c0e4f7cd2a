package io.murmur.cli.admin;

import java.util.Locale;

/** Estimates a task's remaining time from its progress since the first sample. */
final class RemainingTime {

    /** Minimum fraction of the work to observe. Earlier estimates fluctuate too much. */
    private static final double MIN_SHARE = 0.02;

    private final long startNanos;
    private long initiallyDone = -1;

    RemainingTime(long nowNanos) {
        this.startNanos = nowNanos;
    }

    double seconds(long nowNanos) {
        return (nowNanos - startNanos) / 1e9;
    }

    /** Returns a suffix such as ", about 5 s left", or an empty string if there is no estimate yet. */
    String left(long done, long total, long nowNanos) {
        if (initiallyDone < 0) {
            initiallyDone = done;
        }
        long progress = done - initiallyDone;
        if (progress <= 0 || progress < MIN_SHARE * total) {
            return "";
        }
        return String.format(
                Locale.ROOT, ", about %.0f s left", Math.ceil(seconds(nowNanos) / progress * (total - done)));
    }
}
