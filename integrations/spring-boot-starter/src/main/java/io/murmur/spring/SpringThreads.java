package io.murmur.spring;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The executors of a cache manager. Their threads start on demand. */
final class SpringThreads implements AutoCloseable {

    private static final int PAUSE_MILLIS = 500;

    private final ExecutorService calls = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            named("murmur-spring"),
            (call, closed) -> call.run());

    private final ScheduledThreadPoolExecutor retries =
            new ScheduledThreadPoolExecutor(1, named("murmur-retries"), new ThreadPoolExecutor.DiscardPolicy());

    SpringThreads() {
        retries.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Runs a task after the retry delay, unless the executors are closed first. */
    void retry(Runnable task) {
        retries.schedule(task, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static ThreadFactory named(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /**
     * Returns the executor for calls that return a future. After {@link #close} it runs them on the caller's thread. It
     * is unbounded, because a cached method may wait for another one, which would deadlock a full pool.
     */
    ExecutorService calls() {
        return calls;
    }

    /** Lets running operations finish, and cancels pending retries. */
    @Override
    public void close() {
        calls.shutdown();
        retries.shutdown();
    }
}
