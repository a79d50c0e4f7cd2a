package io.murmur.transport;

import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;

/** An event loop that may share its thread with other loops. */
public interface SharedLoop {

    /**
     * Runs a task on this loop. While all loops share one thread, the task waits until their queues are empty, but not
     * for I/O. It thus follows all tasks that the same events cause. Thread-safe.
     */
    void executeWhenIdle(Runnable task);

    /** Returns {@link #executeWhenIdle} of a shared loop, and any other loop itself. */
    static Executor whenIdle(EventLoop loop) {
        return loop instanceof SharedLoop shared ? shared::executeWhenIdle : loop;
    }
}
