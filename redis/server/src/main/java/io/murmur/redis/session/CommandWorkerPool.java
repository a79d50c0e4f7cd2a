package io.murmur.redis.session;

import io.murmur.datatypes.page.Workers;
import io.murmur.redis.resp.CommandException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** A thread pool for work that would stall an event loop, such as slow scripts and large sorts. */
public final class CommandWorkerPool {

    private static final int MAX_QUEUED = 1000;

    private static final ThreadPoolExecutor THREADS =
            threads(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));

    private static final ThreadLocal<long[]> BLOCKED_NANOS = ThreadLocal.withInitial(() -> new long[1]);

    /** This pool, as the engine uses it. */
    static final Workers WORKERS = new Workers() {
        @Override
        public void execute(Runnable task) {
            THREADS.execute(task);
        }

        @Override
        public boolean awaitLock(Supplier<CompletableFuture<Void>> lock) {
            resize(1);
            try {
                await(lock.get());
                return true;
            } finally {
                resize(-1);
            }
        }
    };

    private CommandWorkerPool() {}

    private static synchronized void resize(int change) {
        int size = THREADS.getCorePoolSize() + change;
        // The core size must not exceed the maximum size at any time.
        THREADS.setMaximumPoolSize(Math.max(size, THREADS.getCorePoolSize()));
        THREADS.setCorePoolSize(size);
        THREADS.setMaximumPoolSize(size);
    }

    /** Blocks the calling worker until a future completes, and returns its result or throws its exception. */
    public static <T> T await(CompletableFuture<T> future) {
        long startNanos = System.nanoTime();
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        } finally {
            BLOCKED_NANOS.get()[0] += System.nanoTime() - startNanos;
        }
    }

    /** Returns the total time that the calling thread has spent in {@link #await}, in nanoseconds. */
    public static long blockedNanos() {
        return BLOCKED_NANOS.get()[0];
    }

    private static ThreadPoolExecutor threads(int count) {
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
