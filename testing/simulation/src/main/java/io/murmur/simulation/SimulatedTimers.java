package io.murmur.simulation;

import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.concurrent.Executor;

/** Timers that follow a machine's monotonic clock, and submit each task to an executor when it is due. */
final class SimulatedTimers implements Timers {

    private final EventScheduler scheduler;
    private final Oscillator oscillator;
    private final Executor executor;

    SimulatedTimers(EventScheduler scheduler, Oscillator oscillator, Executor executor) {
        this.scheduler = scheduler;
        this.oscillator = oscillator;
        this.executor = executor;
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        PendingTask pending = new PendingTask(task);
        schedule(pending, oscillator.nanos() + Math.max(0, delay.toNanos()));
        return pending;
    }

    private void schedule(PendingTask pending, long dueNanos) {
        pending.due = scheduler.after(oscillator.nanosUntil(dueNanos), () -> {
            if (oscillator.nanos() < dueNanos) {
                // The clock has slowed down or stopped meanwhile.
                schedule(pending, dueNanos);
            } else {
                executor.execute(pending);
            }
        });
    }

    /** A timer task that can still be cancelled while it waits in the executor's queue. */
    private static final class PendingTask implements Timer, Runnable {
        private final Runnable task;
        private Timer due = () -> {};
        private boolean cancelled;

        PendingTask(Runnable task) {
            this.task = task;
        }

        @Override
        public void cancel() {
            cancelled = true;
            due.cancel();
        }

        @Override
        public void run() {
            if (!cancelled) {
                task.run();
            }
        }
    }
}
