package io.murmur.cli.demo;

import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Prints the replay's progress every second and tracks the lowest throughput. */
final class ReplayProgress {

    private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Number of initial seconds that are ignored when tracking the lowest throughput, because JVM warm-up dominates
     * them.
     */
    private static final int WARM_UP_SECONDS = 3;

    private final int total;
    private final DemoOutput report;
    private long lastNanos = System.nanoTime();
    private int lastDone;
    private int seconds;
    private int slowestWhileHealthy = Integer.MAX_VALUE;
    private int slowestInOutage = Integer.MAX_VALUE;

    ReplayProgress(int total, DemoOutput report) {
        this.total = total;
        this.report = report;
    }

    /** Prints a progress line if a second has passed. Call several times per second. */
    void show(CacheAsideReplay.Counts counts, boolean isOutage) {
        long now = System.nanoTime();
        if (now - lastNanos < SECOND_NANOS) {
            return;
        }
        int rate = (int) ((counts.done() - lastDone) * (double) SECOND_NANOS / (now - lastNanos));
        lastNanos = now;
        lastDone = counts.done();
        if (++seconds > WARM_UP_SECONDS) {
            if (isOutage) {
                slowestInOutage = Math.min(slowestInOutage, rate);
            } else {
                slowestWhileHealthy = Math.min(slowestWhileHealthy, rate);
            }
        }
        report.progressLine(
                seconds,
                "  %,10d requests, %3d %%, %,7d/s, hit ratio %.1f %%",
                counts.done(),
                (int) (100L * counts.done() / total),
                rate,
                100.0 * counts.hits() / Math.max(1, counts.done()));
    }

    /** Formats the lowest one-second throughput with all nodes up. */
    String slowestWhileHealthy() {
        return text(slowestWhileHealthy);
    }

    /** Formats the lowest one-second throughput between the kill and the node's recovery. */
    String slowestInOutage() {
        return text(slowestInOutage);
    }

    private static String text(int rate) {
        return rate == Integer.MAX_VALUE ? "too short to measure" : String.format(Locale.ROOT, "%,d/s", rate);
    }
}
