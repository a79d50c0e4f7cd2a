package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.KeySnapshot;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionFunction.Changed;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandWorkerPool;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs and commits a transaction or script on keys of one slot.
 *
 * <p>The body runs on the coordinating shard. It is retried after a conflict, or when it accesses a key that was not
 * loaded. A slow body runs on a worker thread against a snapshot instead, and commits only if the keys have not changed
 * since.
 *
 * @param <R> the result type
 */
final class StagedCall<R> {

    /** Maximum number of attempts on a worker thread. Each concurrent write to the keys forces another attempt. */
    private static final int MAX_WORKER_ATTEMPTS = 20;

    /**
     * The result of an attempt.
     *
     * @param afterCommit the tasks to run after the commit
     * @param thrown the exception that aborted the attempt, or null on success
     */
    record Outcome<R>(
            @Nullable R result,
            List<Runnable> afterCommit,
            @Nullable RuntimeException thrown) {}

    /** Signals that the body is too slow for the shard's event loop. Carries the snapshot for the worker thread. */
    private static final class Offloaded extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final transient List<Cell> cells;
        final long wallMillis;

        Offloaded(List<Cell> cells, long wallMillis) {
            super(null, null, false, false);
            this.cells = cells;
            this.wallMillis = wallMillis;
        }
    }

    private final ClusterKeyspace keyspace;
    private final CommandCall call;
    private final List<Key> declaredKeys;
    private final TreeSet<Key> keys = new TreeSet<>();
    private final Keyspace.TransactionBody<R> work;
    private final Consumer<R> callback;
    private int workerAttempts;

    /**
     * Creates a transaction, which {@link #start} runs.
     *
     * @param declaredKeys the keys named in the command's arguments
     */
    StagedCall(
            ClusterKeyspace keyspace,
            CommandCall call,
            List<Key> declaredKeys,
            Keyspace.TransactionBody<R> work,
            Consumer<R> callback) {
        this.keyspace = keyspace;
        this.call = call;
        this.declaredKeys = declaredKeys;
        this.work = work;
        this.callback = callback;
        for (int index = 0; index < declaredKeys.size(); index++) {
            if (work.isLikelyToNeed(index)) {
                keys.add(declaredKeys.get(index));
            }
        }
    }

    /** Adapts a multi-key function to a single-key operation. */
    static <R> ChangeFunction.OfCell<R> forSingleKey(TransactionFunction<R> change) {
        return (current, now) -> {
            TransactionFunction.Changed<R> changed = change.apply(List.of(current), now);
            Cell next = changed.next().get(0);
            @SuppressWarnings("ReferenceEquality") // Unchanged cells keep their identity.
            boolean isSame = next == current;
            if (isSame) {
                return new ChangeFunction.Step.Keep<>(changed.result());
            }
            return next instanceof Cell.Live live
                    ? new ChangeFunction.Step.Put<>(live.value(), live.expiresAtMillis(), changed.result())
                    : new ChangeFunction.Step.Remove<>(changed.result(), true);
        };
    }

    void start() {
        List<Key> all = List.copyOf(keys);
        commit(all, (cells, now) -> attempt(all, cells, now, false));
    }

    private void commit(List<Key> all, TransactionFunction<Outcome<R>> change) {
        if (all.isEmpty()) {
            onOutcome(change.apply(List.of(), keyspace.wallMillis()).result());
        } else {
            keyspace.commit(call, all, change, this::onOutcome);
        }
    }

    private Changed<Outcome<R>> attempt(List<Key> all, List<Cell> cells, long wallMillis, boolean isOnWorker) {
        StagedKeyspace staged =
                new StagedKeyspace(all, cells, wallMillis, keyspace.leadMillis(), isOnWorker, keyspace.notifier());
        try {
            R result = work.run(staged);
            List<Cell> states = staged.states();
            staged.afterCommit(() -> {
                for (int index = 0; index < states.size(); index++) {
                    call.session().tracking().expires(all.get(index), Cell.visible(states.get(index), wallMillis));
                }
            });
            return new Changed<>(states, new Outcome<>(result, staged.afterCommit(), null));
        } catch (StagedKeyspace.WorkerNeeded e) {
            return abort(cells, new Offloaded(cells, wallMillis));
        } catch (RuntimeException e) {
            return abort(cells, e);
        }
    }

    private Changed<Outcome<R>> abort(List<Cell> cells, RuntimeException cause) {
        return new Changed<>(cells, new Outcome<>(null, List.of(), cause));
    }

    private void onOutcome(Outcome<R> outcome) {
        switch (outcome.thrown()) {
            case null -> {
                outcome.afterCommit().forEach(Runnable::run);
                callback.accept(outcome.result());
            }
            case StagedKeyspace.KeyMissing missing -> {
                // The prediction of the keys was wrong, so load all declared keys to avoid further restarts.
                keys.addAll(declaredKeys);
                keys.addAll(missing.keys());
                ClusterKeyspace.checkSlot(keys);
                start();
            }
            case StagedKeyspace.PreparationNeeded unprepared -> unprepared.prepare(call, this::start);
            case Offloaded offloaded -> runOnWorker(offloaded);
            default -> throw outcome.thrown();
        }
    }

    private void runOnWorker(Offloaded offloaded) {
        if (++workerAttempts > MAX_WORKER_ATTEMPTS) {
            throw new CommandException(
                    "TRYAGAIN slow command kept conflicting with concurrent writes; it had no effect");
        }
        List<Key> all = List.copyOf(keys);
        CommandWorkerPool.submit(call, () -> attempt(all, offloaded.cells, offloaded.wallMillis, true), done -> {
            if (done.result().thrown() == null) {
                commit(all, (cells, now) -> commitIfUnchanged(offloaded, done, cells, now));
            } else {
                onOutcome(done.result());
            }
        });
    }

    private Changed<Outcome<R>> commitIfUnchanged(
            Offloaded offloaded, Changed<Outcome<R>> done, List<Cell> cells, long now) {
        List<Cell> before = offloaded.cells;
        List<Cell> next = new ArrayList<>();
        for (int index = 0; index < cells.size(); index++) {
            if (!KeySnapshot.of(before.get(index), offloaded.wallMillis).matches(cells.get(index))) {
                return abort(cells, new Offloaded(cells, now));
            }
            @SuppressWarnings("ReferenceEquality") // Unchanged cells keep their identity.
            boolean isUnchanged = done.next().get(index) == before.get(index);
            next.add(isUnchanged ? cells.get(index) : done.next().get(index));
        }
        return new Changed<>(next, done.result());
    }
}
