package io.murmur.client.internal.connection;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of an asynchronous operation on the thread that waits for it. A blocking cache thereby shares the
 * asynchronous code, while a loader or function sees the caller's thread-locals, such as a transaction.
 */
public final class CallerExecutor implements Executor {

    private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();

    /** The latest wait for another caller. Confined to the waiting thread. */
    private @Nullable CompletableFuture<?> interruptible;

    private CallerExecutor() {}

    /** Runs an operation to its end. Throws its failure, wrapped in a {@link CompletionException} if it is checked. */
    public static <T> T run(Function<Executor, CompletableFuture<T>> operation) {
        CallerExecutor executor = new CallerExecutor();
        CompletableFuture<T> result = operation.apply(executor).whenCompleteAsync((value, failure) -> {}, executor);
        while (!result.isDone()) {
            executor.take().run();
        }
        try {
            return Futures.await(result);
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException unchecked ? unchecked : e;
        }
    }

    @Override
    public void execute(Runnable step) {
        steps.add(step);
    }

    /** Makes an interrupt fail the given wait. Requests are not interruptible, so no lease is left behind. */
    public void failOnInterrupt(CompletableFuture<?> wait) {
        interruptible = wait;
    }

    private Runnable take() {
        boolean isInterrupted = false;
        while (true) {
            try {
                Runnable step = steps.take();
                if (isInterrupted) {
                    Thread.currentThread().interrupt();
                }
                return step;
            } catch (InterruptedException e) {
                isInterrupted = true;
                if (interruptible != null) {
                    interruptible.completeExceptionally(e);
                }
            }
        }
    }
}
