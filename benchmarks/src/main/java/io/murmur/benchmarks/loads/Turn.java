package io.murmur.benchmarks.loads;

import com.google.common.base.Verify;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Counts and times the operations of one turn. Thread-safe. */
final class Turn {
    /** The longest wait for one operation. */
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** A blocking operation of one of several threads, which are numbered from 0. */
    interface Operation {
        void run(int thread) throws Exception;
    }

    /** An asynchronous operation, and the check of its result. */
    record Pending<T extends @Nullable Object>(CompletionStage<T> result, Consumer<T> check) {}

    private final Histogram latencies = new ConcurrentHistogram(2);
    private final long startNanos = System.nanoTime();
    private final Duration time;

    Turn(Duration time) {
        this.time = time;
    }

    boolean hasTimeLeft() {
        return System.nanoTime() - startNanos < time.toNanos();
    }

    /** Records an operation that has just completed. */
    void record(long operationStartNanos) {
        latencies.recordValue(System.nanoTime() - operationStartNanos);
    }

    Outcome end(int callsPerOperation) {
        return new Outcome(
                latencies.getTotalCount() * callsPerOperation,
                System.nanoTime() - startNanos,
                latencies.getValueAtPercentile(99) / 1e6);
    }

    /** Returns a load of threads that each repeat an operation. */
    static Load onThreads(int threads, Operation operation) {
        return onThreads(threads, 1, operation);
    }

    /** Returns a load of threads that each repeat an operation, which counts as several calls. */
    static Load onThreads(int threads, int callsPerOperation, Operation operation) {
        return time -> {
            Turn turn = new Turn(time);
            inParallel(threads, time.plus(TIMEOUT), thread -> {
                do {
                    long start = System.nanoTime();
                    operation.run(thread);
                    turn.record(start);
                } while (turn.hasTimeLeft());
            });
            return turn.end(callsPerOperation);
        };
    }

    /** Passes each number below {@code count} to an action, on several threads. */
    static void forEach(int count, int threads, IntConsumer action) throws InterruptedException, ExecutionException {
        AtomicInteger next = new AtomicInteger();
        inParallel(threads, TIMEOUT, _ -> {
            for (int number = next.getAndIncrement(); number < count; number = next.getAndIncrement()) {
                action.accept(number);
            }
        });
    }

    /** Runs a task once on each of several threads, and throws if one fails or they take longer than the limit. */
    private static void inParallel(int threads, Duration limit, Operation task)
            throws InterruptedException, ExecutionException {
        List<Callable<Boolean>> tasks = IntStream.range(0, threads)
                .<Callable<Boolean>>mapToObj(thread -> () -> {
                    task.run(thread);
                    return true;
                })
                .toList();
        ExecutorService pool =
                Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory());
        try {
            for (Future<Boolean> done : pool.invokeAll(tasks, limit.toNanos(), TimeUnit.NANOSECONDS)) {
                Verify.verify(!done.isCancelled(), "an operation did not complete within %s", limit);
                done.get();
            }
        } finally {
            pool.shutdownNow();
        }
    }

    /** Returns a load of one thread that keeps a number of asynchronous operations in flight. */
    static <T extends @Nullable Object> Load inFlight(int count, Supplier<Pending<T>> operations) {
        return time -> {
            Turn turn = new Turn(time);
            Semaphore free = new Semaphore(count);
            CompletableFuture<Void> failure = new CompletableFuture<>();
            do {
                acquire(free, 1);
                long start = System.nanoTime();
                Pending<T> pending = operations.get();
                pending.result().thenAccept(pending.check()).whenComplete((_, error) -> {
                    if (error != null) {
                        failure.completeExceptionally(error);
                    }
                    turn.record(start);
                    free.release();
                });
            } while (turn.hasTimeLeft() && !failure.isDone());
            acquire(free, count);
            failure.complete(null);
            failure.get();
            return turn.end(1);
        };
    }

    /** Takes permits, and throws after the timeout. */
    static void acquire(Semaphore semaphore, int permits) throws InterruptedException {
        Verify.verify(
                semaphore.tryAcquire(permits, TIMEOUT.toNanos(), TimeUnit.NANOSECONDS),
                "a reply or message did not arrive within %s",
                TIMEOUT);
    }
}
