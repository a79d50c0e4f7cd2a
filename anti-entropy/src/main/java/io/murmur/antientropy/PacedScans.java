package io.murmur.antientropy;

import io.murmur.model.Clock;
import io.murmur.peer.WireBytes;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Makes a shard's scans of whole slots yield to requests. One step runs at a time, however many scans there are, and
 * each pause takes a multiple of its step's time. That multiple is 1 on an idle machine. It rises while the timers of
 * the pauses fire late, because requests then wait for the CPU or the event loop as well. Confined to the shard's
 * thread.
 */
final class PacedScans {

    /** Shorter pauses are added up, because timers are not that precise. */
    private static final long MIN_PAUSE_NANOS = Duration.ofMillis(1).toNanos();

    /** A step that takes longer has been stalled, and has not used the CPU for that time. */
    private static final long MAX_STEP_NANOS = Duration.ofMillis(50).toNanos();

    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(200).toNanos();

    /** Limits a longer pause by the size of its step, so that a shard that is always busy still scans about 1 MB/s. */
    private static final long MAX_PAUSE_NANOS_PER_BYTE = 1000;

    /** The delay of a timer that its precision does not explain. */
    private static final long LATE_NANOS = Duration.ofMillis(2).toNanos();

    private static final double MAX_FACTOR = 64;

    /** With {@link #DECREASE}, keeps the factor steady when one timer in eight is late. */
    private static final double INCREASE = 1.25;

    private static final double DECREASE = 0.97;

    private final Clock clock;
    private final Timers timers;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private boolean isBusy;
    private long duePauseNanos;
    private double factor = 1;

    PacedScans(Clock clock, Timers timers) {
        this.clock = clock;
        this.timers = timers;
    }

    /** Runs a step after all earlier ones, and passes its outcome to the callback. */
    void submit(Consumer<Consumer<ScanOutcome>> step, Consumer<ScanOutcome> callback) {
        waiting.add(() -> {
            long startNanos = clock.monotonicNanos();
            step.accept(outcome -> {
                try {
                    callback.accept(outcome);
                } finally {
                    pause(Math.min(clock.monotonicNanos() - startNanos, MAX_STEP_NANOS), outcome);
                }
            });
        });
        if (!isBusy) {
            next();
        }
    }

    private void pause(long stepNanos, ScanOutcome outcome) {
        long bytes = factor > 1 && outcome instanceof ScanOutcome.CellPage page
                ? page.entries().stream().mapToLong(WireBytes::of).sum()
                : 0;
        long maxNanos = Math.clamp(bytes * MAX_PAUSE_NANOS_PER_BYTE, stepNanos, MAX_PAUSE_NANOS);
        duePauseNanos += Math.min((long) (factor * stepNanos), maxNanos);
        long pauseNanos = duePauseNanos < MIN_PAUSE_NANOS ? 0 : duePauseNanos;
        duePauseNanos -= pauseNanos;
        long endNanos = clock.monotonicNanos() + pauseNanos;
        timers.after(pauseNanos, () -> {
            boolean isLate = clock.monotonicNanos() - endNanos > LATE_NANOS;
            factor = Math.clamp(factor * (isLate ? INCREASE : DECREASE), 1, MAX_FACTOR);
            next();
        });
    }

    private void next() {
        Runnable step = waiting.poll();
        isBusy = step != null;
        if (step != null) {
            step.run();
        }
    }
}
