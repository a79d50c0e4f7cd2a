package io.murmur.cluster;

import java.util.concurrent.Executor;

/** Thread of a node that owns the parts on it: runs tasks one at a time, in the order given, and their {@link Timers}. From any thread. */
public interface Loop extends Executor {

    /** Returns whether the caller is on this thread. */
    boolean isCurrent();

    /** Returns this thread's timers, which are for tasks on it. */
    Timers timers();

    /** Runs the task at once when the caller is on this thread, else as a task of its own. */
    default void run(Runnable task) {
        if (isCurrent()) {
            task.run();
        } else {
            execute(task);
        }
    }
}
