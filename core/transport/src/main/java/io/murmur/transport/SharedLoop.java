package io.murmur.transport;

import io.netty.channel.EventLoop;
import java.util.concurrent.Executor;

/** An event loop that may share its thread with other loops. */
public interface SharedLoop {

    /**
     * Runs a task on this loop once the loops of its thread have run out of tasks, and before they wait for I/O. It
     * thus follows all that they do in response to the same events. Thread-safe.
     */
    void executeWhenIdle(Runnable task);

    /** Returns {@link #executeWhenIdle} of a shared loop, and any other loop itself. */
    static Executor whenIdle(EventLoop loop) {
        return loop instanceof SharedLoop shared ? shared::executeWhenIdle : loop;
    }
}
