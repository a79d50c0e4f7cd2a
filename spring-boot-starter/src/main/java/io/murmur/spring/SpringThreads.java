package io.murmur.spring;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;

/** Threads of a cache manager. Each starts when it is first needed. */
final class SpringThreads implements AutoCloseable {

    /** Runs the calls that return a future. It has no bound: a cached method may wait for another one, and a full pool would deadlock. */
    final ExecutorService calls = Executors.newCachedThreadPool(named("murmur-spring"));

    /** Retries failed evictions. */
    final ScheduledThreadPoolExecutor retries = new ScheduledThreadPoolExecutor(1, named("murmur-evictions"));

    SpringThreads() {
        retries.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    private static ThreadFactory named(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /** Lets the calls end that are under way, and takes no more. */
    @Override
    public void close() {
        calls.shutdown();
        retries.shutdown();
    }
}
