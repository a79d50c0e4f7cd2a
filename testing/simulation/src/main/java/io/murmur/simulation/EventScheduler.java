package io.murmur.simulation;

import io.murmur.spi.Timers;

/** Schedules tasks in simulated time. */
interface EventScheduler {

    long nowNanos();

    /** Schedules a task for the time {@code nanos}, or for now if that time has passed. */
    Timers.Timer at(long nanos, Runnable task);

    default Timers.Timer after(long nanos, Runnable task) {
        return at(nowNanos() + nanos, task);
    }
}
