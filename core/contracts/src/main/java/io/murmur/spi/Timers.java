package io.murmur.spi;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Schedules delayed tasks on one event loop (a shard's, or the control loop).
 *
 * <p>A task runs once, no earlier than its delay, and never after {@link Timer#cancel()} has returned. Tasks with
 * similar deadlines run in no defined order. Use only on that event loop.
 */
public interface Timers {

    /**
     * Runs the task once after at least this delay; a delay of zero or less means as soon as the current task has
     * ended.
     */
    Timer after(Duration delay, Runnable task);

    /** Like {@link #after(Duration, Runnable)}, with a delay in nanoseconds. */
    default Timer after(long delayNanos, Runnable task) {
        return after(Duration.ofNanos(Math.max(0, delayNanos)), task);
    }

    /** Runs a task once the current task has ended. Unlike a delay of zero, this need not let I/O events come first. */
    default void afterCurrentTask(Runnable task) {
        after(Duration.ZERO, task);
    }

    /** Cancels the timer, if there is one. */
    static void cancel(@Nullable Timer timer) {
        if (timer != null) {
            timer.cancel();
        }
    }

    /** A handle to a scheduled task. */
    interface Timer {
        /** Cancels the task. Does nothing if it has already run. */
        void cancel();
    }
}
