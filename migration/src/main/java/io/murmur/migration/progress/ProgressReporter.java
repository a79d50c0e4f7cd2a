package io.murmur.migration.progress;

import io.murmur.migration.data.Progress;
import io.murmur.model.Units;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Samples a follower's progress, and formats it as a line of text and as Prometheus metrics. Thread-safe. */
public final class ProgressReporter implements AutoCloseable {
    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

    private final Supplier<Progress> follower;
    private final LongSupplier retries;
    private final MigrationOutput output;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("migration-progress").daemon().factory());

    private @Nullable Progress previous;
    private RemainingTime remaining = new RemainingTime(0);
    private double secondsLeft = Double.NaN;
    private long loggedNanos;

    /**
     * Creates a reporter.
     *
     * @param retries supplies the number of temporary failures so far
     */
    public ProgressReporter(Supplier<Progress> follower, LongSupplier retries, MigrationOutput output) {
        this.follower = follower;
        this.retries = retries;
        this.output = output;
    }

    /** Prints the progress until this reporter is closed. */
    public void start() {
        timer.scheduleWithFixedDelay(
                () -> sample(System.nanoTime()), 0, SAMPLE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    synchronized void sample(long nowNanos) {
        Progress now = follower.get();
        boolean isNewPhase =
                previous == null || previous.phase() != now.phase() || previous.fullCopies() != now.fullCopies();
        previous = now;
        if (isNewPhase) {
            remaining = new RemainingTime(nowNanos);
        }
        if (now.phase() == Progress.Phase.FOLLOWING) {
            secondsLeft = Double.NaN;
        } else
            secondsLeft = now.totalBytes() > 0
                    ? remaining.secondsLeft(now.copiedBytes(), now.totalBytes(), nowNanos)
                    : remaining.secondsLeft(now.copiedKeys(), now.totalKeys(), nowNanos);
        boolean isLogged = isNewPhase || nowNanos - loggedNanos >= LOG_INTERVAL.toNanos();
        if (isLogged) {
            loggedNanos = nowNanos;
        }
        output.progress(name(now.phase()) + ": " + describe(now) + RemainingTime.suffix(secondsLeft), isLogged);
    }

    private static String name(Progress.Phase phase) {
        return phase.name().toLowerCase(Locale.ROOT);
    }

    private static String describe(Progress now) {
        String bytes =
                Units.bytes(now.copiedBytes()) + (now.totalBytes() > 0 ? " of " + Units.bytes(now.totalBytes()) : "");
        return switch (now.phase()) {
            case DOWNLOADING -> bytes;
            case COPYING ->
                now.copiedKeys() + (now.totalKeys() > 0 ? " of about " + now.totalKeys() : "") + " keys, " + bytes;
            case FOLLOWING ->
                now.changes() + " changes applied, lag " + Units.duration(now.lag())
                        + (now.lagBytes() > 0 ? " (" + Units.bytes(now.lagBytes()) + ")" : "")
                        + (now.pendingKeys() > 0 ? ", " + now.pendingKeys() + " keys to copy" : "");
        };
    }

    /** Returns the metrics in Prometheus' text format. */
    synchronized String metrics() {
        Progress now = follower.get();
        StringBuilder text = new StringBuilder(header("phase", "1 for the current phase, and 0 for the others."));
        for (Progress.Phase phase : Progress.Phase.values()) {
            text.append(
                    "murmur_migration_phase{phase=\"%s\"} %s\n".formatted(name(phase), phase == now.phase() ? 1 : 0));
        }
        return text
                + metric("copied_keys", "Keys that the full copy has written.", now.copiedKeys())
                + metric("total_keys", "Estimated keys of the full copy, or 0 if unknown.", now.totalKeys())
                + metric("copied_bytes", "Bytes that the full copy has received or written.", now.copiedBytes())
                + metric("total_bytes", "Size of the full copy, or 0 if unknown.", now.totalBytes())
                + metric("remaining_seconds", "Estimated rest of the download or copy, or NaN.", secondsLeft)
                + metric("changes_total", "Changes that were applied.", now.changes())
                + metric("lag_bytes", "Bytes of the replication stream that are not applied.", now.lagBytes())
                + metric(
                        "lag_seconds",
                        "Age of the oldest change that is not applied.",
                        now.lag().toMillis() / 1e3)
                + metric("pending_keys", "Keys that wait to be copied individually.", now.pendingKeys())
                + metric("full_copies_total", "Full copies that were started.", now.fullCopies())
                + metric("retries_total", "Temporary failures.", retries.getAsLong());
    }

    private static String metric(String name, String help, Number value) {
        return header(name, help) + "murmur_migration_" + name + " " + value + "\n";
    }

    private static String header(String name, String help) {
        return "# HELP murmur_migration_%1$s %2$s\n# TYPE murmur_migration_%1$s %3$s\n"
                .formatted(name, help, name.endsWith("_total") ? "counter" : "gauge");
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
