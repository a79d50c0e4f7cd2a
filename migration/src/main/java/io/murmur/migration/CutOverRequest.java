package io.murmur.migration;

import java.time.Duration;
import java.util.List;

/**
 * How the operator wants to cut over.
 *
 * @param isReverse whether the operator expects to go back to Redis, which the running migration must match
 * @param pauses whether Redis is paused; otherwise the operator stops the writers
 * @param maxPause how long Redis may be paused, or the writers may take to stop, before the cut-over is abandoned
 * @param keepPaused how long Redis stays paused afterwards
 */
public record CutOverRequest(boolean isReverse, boolean pauses, Duration maxPause, Duration keepPaused) {
    /** Parses the words of {@link #format}. */
    static CutOverRequest parse(List<String> words) {
        return new CutOverRequest(
                Boolean.parseBoolean(words.get(0)),
                Boolean.parseBoolean(words.get(1)),
                Duration.parse(words.get(2)),
                Duration.parse(words.get(3)));
    }

    String format() {
        return isReverse + " " + pauses + " " + maxPause + " " + keepPaused;
    }
}
