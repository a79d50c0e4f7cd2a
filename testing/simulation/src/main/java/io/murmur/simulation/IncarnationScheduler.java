package io.murmur.simulation;

import io.murmur.cluster.Timers.Timer;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Schedules the events of one process, and cancels them all when the process exits. Otherwise long timers would keep
 * the store of every dead process in memory until the end of the run.
 */
final class IncarnationScheduler implements EventScheduler {

    private final EventQueue eventQueue;
    private final Set<ScheduledTask> pending = new LinkedHashSet<>();
    private boolean isClosed;

    IncarnationScheduler(EventQueue eventQueue) {
        this.eventQueue = eventQueue;
    }

    @Override
    public long nowNanos() {
        return eventQueue.nowNanos();
    }

    @Override
    public Timer at(long nanos, Runnable task) {
        if (isClosed) {
            return () -> {};
        }
        ScheduledTask scheduled = new ScheduledTask(task);
        pending.add(scheduled);
        scheduled.event = eventQueue.at(nanos, scheduled);
        return scheduled;
    }

    /** Cancels all pending events and ignores new ones. */
    void close() {
        isClosed = true;
        pending.forEach(scheduled -> scheduled.event.cancel());
        pending.clear();
    }

    /** A pending task, compared by identity. */
    private final class ScheduledTask implements Timer, Runnable {
        private final Runnable task;
        private Timer event = () -> {};

        ScheduledTask(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            pending.remove(this);
            task.run();
        }

        @Override
        public void cancel() {
            pending.remove(this);
            event.cancel();
        }
    }
}
