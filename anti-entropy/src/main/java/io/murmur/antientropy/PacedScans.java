package io.murmur.antientropy;

import io.murmur.cluster.Storage.ScanOutcome;
import io.murmur.cluster.Timers;
import io.murmur.model.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Makes a shard's scans of whole slots yield to requests. One step runs at a time, however many scans there are, and
 * the pauses take as long as the steps. A step's time includes its waits for the CPU, the disk and the event loop, so a
 * busy node pauses longer. Confined to the shard's thread.
 */
final class PacedScans {

    /** Shorter pauses are added up, because timers are not that precise. */
    private static final long MIN_PAUSE_NANOS = Duration.ofMillis(1).toNanos();

    /** A step that takes longer has been stalled, and has not used the CPU for that time. */
    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(50).toNanos();

    private final Clock clock;
    private final Timers timers;
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private boolean isBusy;
    private long duePauseNanos;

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
                    pause(clock.monotonicNanos() - startNanos);
                }
            });
        });
        if (!isBusy) {
            next();
        }
    }

    private void pause(long stepNanos) {
        duePauseNanos += Math.min(stepNanos, MAX_PAUSE_NANOS);
        long pauseNanos = duePauseNanos < MIN_PAUSE_NANOS ? 0 : duePauseNanos;
        duePauseNanos -= pauseNanos;
        timers.after(pauseNanos, this::next);
    }

    private void next() {
        Runnable step = waiting.poll();
        isBusy = step != null;
        if (step != null) {
            step.run();
        }
    }
}
