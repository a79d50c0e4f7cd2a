package io.murmur.redis.session;

import io.murmur.redis.resp.CommandException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A thread pool for work that would stall an event loop, such as slow scripts and large sorts. */
public final class CommandWorkerPool {

    private static final int MAX_QUEUED = 1000;

    private static final ExecutorService THREADS =
            threads(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));

    private CommandWorkerPool() {}

    private static ExecutorService threads(int count) {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                count,
                count,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_QUEUED),
                Thread.ofPlatform().daemon().name("long-work-", 1).factory());
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /**
     * Runs a task on a worker thread, and passes its result to the callback on the command's event loop. An exception
     * becomes the command's error reply.
     *
     * @throws CommandException if the queue is full
     */
    public static <R> void submit(CommandCall call, Supplier<R> work, Consumer<R> callback) {
        try {
            THREADS.execute(() -> {
                Runnable next = result(work, callback);
                call.session().loop().execute(() -> call.runStep(next));
            });
        } catch (RejectedExecutionException e) {
            throw new CommandException(
                    "TRYAGAIN overloaded: too many slow commands are queued; the command had no effect");
        }
    }

    /** Runs the task and returns a continuation that delivers its result or rethrows its exception. */
    private static <R> Runnable result(Supplier<R> work, Consumer<R> callback) {
        try {
            R result = work.get();
            return () -> callback.accept(result);
        } catch (RuntimeException e) {
            return () -> {
                throw e;
            };
        }
    }
}
