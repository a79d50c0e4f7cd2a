package io.murmur.redis.session;

import io.murmur.redis.resp.CommandRefusal;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Threads for what would hold up everybody else on a loop: long scripts, and long lists that are sorted. */
public final class LongWork {

    private static final int MOST_WAITING = 1000;

    private static final ExecutorService THREADS =
            threads(Math.max(1, Runtime.getRuntime().availableProcessors() / 2));

    private LongWork() {}

    private static ExecutorService threads(int count) {
        ThreadPoolExecutor threads = new ThreadPoolExecutor(
                count,
                count,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MOST_WAITING),
                Thread.ofPlatform().daemon().name("long-work-", 1).factory());
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    /**
     * Does work on another thread, and goes on with its result on the loop of the call; what the work throws is the call's answer.
     *
     * @throws CommandRefusal when too much waits already
     */
    public static <R> void of(CommandCall call, Supplier<R> work, Consumer<R> then) {
        try {
            THREADS.execute(() -> {
                Runnable next = result(work, then);
                call.session().loop().execute(() -> call.goOn(next));
            });
        } catch (RejectedExecutionException e) {
            throw new CommandRefusal("TRYAGAIN overloaded: too many long commands wait; nothing was done");
        }
    }

    /** Returns what is to follow on the loop. */
    private static <R> Runnable result(Supplier<R> work, Consumer<R> then) {
        try {
            R result = work.get();
            return () -> then.accept(result);
        } catch (RuntimeException e) {
            return () -> {
                throw e;
            };
        }
    }
}
