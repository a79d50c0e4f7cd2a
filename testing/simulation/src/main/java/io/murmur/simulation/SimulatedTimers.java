package io.murmur.simulation;

import io.murmur.cluster.Timers;
import java.time.Duration;
import java.util.concurrent.Executor;

/** Timers in simulated time that submit each task to an executor when it is due. */
final class SimulatedTimers implements Timers {

    private final EventScheduler scheduler;
    private final Executor executor;

    SimulatedTimers(EventScheduler scheduler, Executor executor) {
        this.scheduler = scheduler;
        this.executor = executor;
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        PendingTask pending = new PendingTask(task);
        pending.due = scheduler.after(Math.max(0, delay.toNanos()), () -> executor.execute(pending));
        return pending;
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
