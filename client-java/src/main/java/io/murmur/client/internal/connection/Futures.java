package io.murmur.client.internal.connection;

import io.murmur.client.MurmurException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Waits for the results of requests. */
public final class Futures {
    private Futures() {}

    /** Fails {@code operation} if one of its steps fails, without the wrapper that dependent futures add. */
    public static void forwardFailure(CompletableFuture<?> step, CompletableFuture<?> operation) {
        step.whenComplete((result, failure) -> {
            if (failure != null) {
                operation.completeExceptionally(unwrap(failure));
            }
        });
    }

    /** Completes {@code target} on an executor with the outcome of {@code source}, whose failure it unwraps. */
    public static <T> void forward(CompletableFuture<T> source, CompletableFuture<T> target, Executor executor) {
        source.whenCompleteAsync(
                (result, failure) -> {
                    if (failure == null) {
                        target.complete(result);
                    } else {
                        target.completeExceptionally(unwrap(failure));
                    }
                },
                executor);
    }

    /** Removes the wrapper that a dependent future adds to a failure. */
    public static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Blocks until the future completes, and throws a {@link MurmurException} without a wrapper. */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof MurmurException failure)) {
                throw e;
            }
            // The exception was created on the event loop, so add the caller's stack trace.
            failure.addSuppressed(new RuntimeException("called from here"));
            throw failure;
        }
    }

    /**
     * Waits for a future that does not fail, and completes it with a value if that takes too long. Returns its result.
     * Preserves the interrupt status.
     */
    public static <T extends @Nullable Object> T awaitOrComplete(CompletableFuture<T> future, long nanos, T value) {
        long endNanos = System.nanoTime() + nanos;
        boolean isInterrupted = false;
        while (!future.isDone()) {
            try {
                future.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                isInterrupted = true;
            } catch (ExecutionException | TimeoutException e) {
                future.complete(value);
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return future.join();
    }

    /** Like {@link #await}, but stops waiting if the thread is interrupted. */
    public static <T> T awaitInterruptibly(CompletableFuture<T> future) throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            return await(future);
        }
    }
}
