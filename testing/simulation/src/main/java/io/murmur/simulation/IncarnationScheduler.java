package io.murmur.simulation;

import io.murmur.spi.Timers.Timer;

/**
 * Schedules the events of one process, and cancels them all when the process exits. Otherwise long timers would keep
 * the store of every dead process in memory until the end of the run.
 */
final class IncarnationScheduler implements EventScheduler {

    private final EventQueue eventQueue;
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
        return isClosed ? () -> {} : eventQueue.at(nanos, this, task);
    }

    /** Cancels all pending events and ignores new ones. */
    void close() {
        isClosed = true;
        eventQueue.cancelAll(this);
    }
}
