package io.murmur.spi;

import io.murmur.model.Invariants;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.concurrent.Executor;

/** An event loop: a single thread that runs tasks in submission order, as well as {@link Timers}. Thread-safe. */
public interface Loop extends Executor {

    /** Returns whether the caller is running on this event loop. */
    boolean isCurrent();

    /** Stops the node unless the caller is running on this event loop. */
    default void checkCurrent() {
        Invariants.check(isCurrent(), "the state of an event loop is used on another thread");
    }

    /** Returns an object that is equal for the event loops that now take turns on one thread. */
    default Object thread() {
        return this;
    }

    /** Returns this event loop's timers, which may only be used on its thread. */
    Timers timers();

    /** Runs the task inline if the caller is on this event loop, and submits it otherwise. */
    default void run(Runnable task) {
        if (isCurrent()) {
            task.run();
        } else {
            execute(task);
        }
    }

    /** Returns this loop's timers, which {@linkplain #checkCurrent check} the caller's thread. */
    default Timers checkedTimers() {

        return new Timers() {
            @Override
            public Timer after(Duration delay, Runnable task) {
                checkCurrent();
                return timers().after(delay, task);
            }

            @Override
            public Timer after(long delayNanos, Runnable task) {
                checkCurrent();
                return timers().after(delayNanos, task);
            }

            @Override
            public void afterCurrentTask(Runnable task) {
                checkCurrent();
                timers().afterCurrentTask(task);
            }
        };
    }
}
