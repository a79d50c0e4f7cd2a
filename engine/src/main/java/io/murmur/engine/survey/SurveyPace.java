package io.murmur.engine.survey;

import java.time.Duration;

/**
 * Limits the share of a shard's time that scans take. Work is measured in elapsed time, so a scan also slows down when
 * the event loop or the disk is busy.
 */
public enum SurveyPace {
    /**
     * For an operator who waits for the answer: uses a quarter of the shard's time during a scan, and a twelfth on
     * average.
     */
    INTERACTIVE(3, 8, 3),
    /** For metrics: uses a twentieth of the shard's time during a scan, and a hundredth on average. */
    BACKGROUND(19, 80, 60);

    /**
     * Work that takes less than this is repeated for every request, so that the answers of a node with little data are
     * current.
     */
    private static final Duration NEGLIGIBLE = Duration.ofMillis(25);

    /** A scan takes no pause until it has worked for this long. */
    private static final Duration BURST = Duration.ofMillis(250);

    private static final Duration MAX_PAUSE = Duration.ofSeconds(1);

    private final int pauseFactor;
    private final int restFactor;
    private final long maxRefreshRestNanos;

    SurveyPace(int pauseFactor, int restFactor, int maxRefreshRestSeconds) {
        this.pauseFactor = pauseFactor;
        this.restFactor = restFactor;
        this.maxRefreshRestNanos = Duration.ofSeconds(maxRefreshRestSeconds).toNanos();
    }

    /** Returns the pause after a step of a scan that has worked for {@code busyNanos} in total. */
    Duration pause(long stepNanos, long busyNanos) {
        return busyNanos < BURST.toNanos()
                ? Duration.ZERO
                : Duration.ofNanos(Math.min(stepNanos * pauseFactor, MAX_PAUSE.toNanos()));
    }

    /** Returns the minimum time between the end of some work and its repetition. */
    long restNanos(long busyNanos) {
        return busyNanos < NEGLIGIBLE.toNanos() ? 0 : busyNanos * restFactor;
    }

    /** Like {@link #restNanos}, but limited, because a refresh of the queues may have waited for a slow replica. */
    long refreshRestNanos(long busyNanos) {
        return Math.min(restNanos(busyNanos), maxRefreshRestNanos);
    }
}
