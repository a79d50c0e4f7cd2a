package io.murmur.client.internal.connection;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;

/** Runs the tasks of an asynchronous operation on the thread that waits for it. */
public final class CallingThreadExecutor {

    private CallingThreadExecutor() {}

    /**
     * Starts an operation, and runs the tasks that it submits until it completes. Throws its unchecked exception
     * without a wrapper. An interrupt does not end the wait, but stays set.
     */
    public static <T> T await(Function<Executor, CompletableFuture<T>> operation) {
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        CompletableFuture<T> future = operation.apply(tasks::add);
        future.whenComplete((result, failure) -> tasks.add(() -> {}));
        boolean isInterrupted = false;
        while (!future.isDone()) {
            try {
                tasks.take().run();
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        try {
            return Futures.await(future);
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException unchecked ? unchecked : e;
        }
    }
}
