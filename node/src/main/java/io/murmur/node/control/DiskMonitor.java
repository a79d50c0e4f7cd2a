package io.murmur.node.control;

import io.murmur.model.Units;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a disk that hangs, by running a probe on the commit log's thread. It counts checks instead of reading a
 * clock, so that a pause of the whole process does not count as a stall.
 */
public final class DiskMonitor {
    /** The delay between two calls of {@link #check}. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(DiskMonitor.class);
    private static final int MAX_MISSED_CHECKS = 5;

    private final Executor logThread;
    private final Runnable probe;
    private final Executor reporter;
    private final AtomicBoolean isProbing = new AtomicBoolean();
    private volatile int missedChecks;

    /**
     * Creates a monitor.
     *
     * @param probe blocks while the disk hangs
     * @param reporter writes the log messages, which blocks if the log file is on the same disk
     */
    public DiskMonitor(Executor logThread, Runnable probe, Executor reporter) {
        this.logThread = logThread;
        this.probe = probe;
        this.reporter = reporter;
    }

    /** Starts a probe, unless the previous one is still running. Does not block. Always call it on the same thread. */
    public void check() {
        int missed = missedChecks;
        if (isProbing.getAndSet(true)) {
            missedChecks = missed + 1;
            if (missed + 1 == MAX_MISSED_CHECKS) {
                String problem = problem();
                reporter.execute(() -> LOG.error("{}", problem));
            }
            return;
        }
        missedChecks = 0;
        if (missed >= MAX_MISSED_CHECKS) {
            reporter.execute(
                    () -> LOG.info("the disk responds again after {}", Units.duration(INTERVAL.multipliedBy(missed))));
        }
        logThread.execute(() -> {
            probe.run();
            isProbing.set(false);
        });
    }

    /** Describes the stall, or returns null if the disk responds. Thread-safe. */
    public @Nullable String problem() {
        int missed = missedChecks;
        return missed < MAX_MISSED_CHECKS
                ? null
                : "the disk has not completed a write for " + Units.duration(INTERVAL.multipliedBy(missed))
                        + "; check the device and the file system of the data directory";
    }
}
