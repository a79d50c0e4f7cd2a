package io.murmur.client.internal.cache;

import io.murmur.client.internal.options.DefaultRequestOptions;
import io.murmur.model.Backoff;
import io.murmur.model.TypedValue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Runs optimistic updates. Updates of the same target would only conflict with each other, so they run in the order of
 * their arrival, and those that are waiting share a {@link ComputeBatch}. Thread-safe.
 */
public final class ComputeQueue {

    /** The maximum backoff starts at 2 ms and doubles with each conflict, up to 64 ms. */
    private static final Backoff BACKOFF = Backoff.doubling(Duration.ofMillis(1), Duration.ofMillis(64));

    private static final int MAX_BATCH = 256;

    private final Map<Object, Line> lines = new ConcurrentHashMap<>();

    /** A key or a field. Its methods do not block, and the timeout of their options is the remaining time. */
    public interface Target {

        /** Returns an object that is equal for the targets whose updates conflict. */
        Object id();

        /** Reads the value at a serial level. */
        CompletableFuture<Optional<TypedValue>> read(DefaultRequestOptions options);

        /** Stores or removes the value, and completes with false if the target no longer has the expected one. */
        CompletableFuture<Boolean> write(
                Optional<TypedValue> expected, Optional<TypedValue> value, DefaultRequestOptions options);
    }

    /**
     * The outcome of an update's function.
     *
     * @param isWrite false if the target stays as it is
     * @param value the target's value after the update
     */
    public record Update<T>(T result, boolean isWrite, Optional<TypedValue> value) {}

    /**
     * Starts an update, and returns the result of the run of its function that has taken effect.
     *
     * @param options their timeout covers the wait for earlier updates, and all attempts
     * @param executor runs the function
     */
    public <T> CompletableFuture<T> run(
            Target target,
            CacheRequests requests,
            DefaultRequestOptions options,
            Function<Optional<TypedValue>, Update<T>> function,
            Executor executor) {
        Computation<T> computation = new Computation<>(target, requests, options, function, executor);
        Line created = new Line(target.id());
        Line line =
                lines.compute(created.id, (_, existing) -> (existing == null ? created : existing).add(computation));
        if (line.equals(created)) {
            line.runBatch();
        }
        return computation.future();
    }

    /** The updates of one target. One batch runs at a time, and the line is removed when none is left to run. */
    private final class Line {

        private final Object id;

        /** Guarded by the map's lock of {@link #id}. */
        private final Queue<Computation<?>> computations = new ArrayDeque<>(1);

        /** Halves with each conflict, because a long batch is more likely to lose against other writers. */
        private int batchLimit = MAX_BATCH;

        private int conflictsInARow;

        Line(Object id) {
            this.id = id;
        }

        Line add(Computation<?> computation) {
            computations.add(computation);
            return this;
        }

        void runBatch() {
            List<Computation<?>> members = nextMembers(batchLimit);
            if (!members.isEmpty()) {
                new ComputeBatch(members).run().thenAccept(outcome -> onBatchEnded(outcome, members.getFirst()));
            }
        }

        /** Returns the oldest unfinished updates that can share a write, and removes the line if there are none. */
        private List<Computation<?>> nextMembers(int limit) {
            List<Computation<?>> members = new ArrayList<>();
            lines.compute(id, (_, _) -> {
                while (!computations.isEmpty()
                        && computations.element().future().isDone()) {
                    computations.remove();
                }
                computations.stream()
                        .filter(computation -> !computation.future().isDone())
                        .takeWhile(computation -> computation.canShareWriteWith(computations.element()))
                        .limit(limit)
                        .forEach(members::add);
                return members.isEmpty() && computations.isEmpty() ? null : this;
            });
            return members.isEmpty() && equals(lines.get(id)) ? nextMembers(limit) : members;
        }

        private void onBatchEnded(ComputeBatch.Outcome outcome, Computation<?> first) {
            conflictsInARow = outcome == ComputeBatch.Outcome.CONFLICT ? conflictsInARow + 1 : 0;
            batchLimit = switch (outcome) {
                case DONE -> Math.min(MAX_BATCH, 2 * batchLimit);
                case CONFLICT -> Math.max(1, batchLimit / 2);
                case REJECTED -> 1;
            };
            if (nextMembers(1).isEmpty()) {
                return;
            }
            long maxNanos = BACKOFF.after(conflictsInARow).toNanos();
            long delayNanos = conflictsInARow == 0
                    ? 0
                    : ThreadLocalRandom.current().nextLong(Math.min(maxNanos, first.reserveNanos()));
            // Start in a new task, or a long line of updates that fail immediately would overflow the stack.
            CompletableFuture.delayedExecutor(delayNanos, TimeUnit.NANOSECONDS, Runnable::run)
                    .execute(this::runBatch);
        }
    }
}
