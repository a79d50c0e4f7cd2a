package io.murmur.redis.keyspace;

import io.murmur.cluster.atomic.KeySnapshot;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.atomic.TransactionFunction.Changed;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.datatypes.page.AtomicExecutor;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.protocol.Failure;
import io.murmur.redis.keyspace.StagedKeyspace.Mode;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.CommandWorkerPool;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs and commits a transaction or script.
 *
 * <p>The body runs on the coordinating shard, and is retried after a conflict. If it accesses keys that were not
 * loaded, the coordinator adds them to the same transaction and, unless all are absent, runs it again.
 * A new transaction would not suffice: a
 * key that is derived from a contended counter would differ each time. A body that keeps discovering keys,
 * because each depends on the previous value, gets one dry run on a worker thread that reads them as it goes.
 *
 * <p>A slow body runs on a worker thread against a snapshot instead, and commits only if the keys have not changed
 * since. If that fails, a moderately slow body returns to the shard with a longer time limit.
 *
 * <p>A body that needs pages of a large collection runs again when they have been fetched. If that keeps happening, it
 * moves to a worker thread, which can wait for them.
 *
 * @param <R> the result type
 */
final class StagedCall<R> {

    /** Maximum number of attempts on a worker thread. Each concurrent write to the keys forces another attempt. */
    private static final int MAX_WORKER_ATTEMPTS = 20;

    /**
     * Number of times that a transaction adds keys before a worker thread discovers the rest. Doubles with each
     * discovery, because the keys may have changed since.
     */
    private static final int MAX_EXTENSIONS = 16;

    /** Number of attempts on a shard that may end with missing pages. */
    private static final int MAX_PAGE_ROUNDS = 32;

    /**
     * The result of an attempt.
     *
     * @param written the keys that the attempt changed
     * @param afterCommit the tasks to run after the commit
     * @param thrown the exception that aborted the attempt, or null on success
     */
    record AttemptResult<R>(
            @Nullable R result,
            List<Key> written,
            List<Runnable> afterCommit,
            @Nullable RuntimeException thrown) {}

    /** Signals that an attempt was a dry run. Carries all keys for the next attempt. */
    private static final class KeysNeeded extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final transient List<Key> keys;

        KeysNeeded(List<Key> keys) {
            super(null, null, false, false);
            this.keys = keys;
        }
    }

    /** Signals that the transaction has reached {@link #MAX_EXTENSIONS}. */
    private static final class DiscoveryNeeded extends RuntimeException {
        private static final long serialVersionUID = 1L;

        DiscoveryNeeded() {
            super(null, null, false, false);
        }
    }

    /** Signals that the body is too slow for the shard's event loop. Carries the snapshot for the worker thread. */
    private static final class Offloaded extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final transient List<Key> keys;
        final transient List<Cell> cells;
        final long wallMillis;

        Offloaded(List<Key> keys, List<Cell> cells, long wallMillis) {
            super(null, null, false, false);
            this.keys = keys;
            this.cells = cells;
            this.wallMillis = wallMillis;
        }
    }

    /** Signals that pages cannot be fetched. Unlike the error of one command, it aborts the whole transaction. */
    private static final class FetchFailed extends RuntimeException {
        private static final long serialVersionUID = 1L;
        final transient Failure failure;

        FetchFailed(Failure failure) {
            super(null, null, false, false);
            this.failure = failure;
        }
    }

    private final ClusterKeyspace keyspace;
    private final CommandCall call;
    private final AtomicExecutor operation;
    private final CollectionCopies copies;
    private final List<Key> declaredKeys;
    private final Keyspace.TransactionBody<R> work;
    private final Consumer<R> callback;
    private final long startMillis;
    private final long seed = ThreadLocalRandom.current().nextLong();
    private int workerAttempts;
    private int pageRounds;
    private int discoveries;

    /** The duration of the last attempt on a worker thread. */
    private volatile long workerNanos = Long.MAX_VALUE;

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
        this.startMillis = keyspace.wallMillis();
        this.operation = keyspace.newOperation(call);
        this.copies = new CollectionCopies(keyspace);
        this.declaredKeys = declaredKeys;
        this.work = work;
        this.callback = callback;
    }

    /** Adapts a multi-key function to a single-key operation. */
    static <R> UpdateFunction.OfCell<R> forSingleKey(TransactionFunction<R> change) {
        return (current, now) -> {
            TransactionFunction.Changed<R> changed = change.apply(List.of(current), now);
            Cell next = changed.next().get(0);
            if (isUnchanged(current, next)) {
                return new UpdateFunction.Update.Keep<>(changed.result());
            }
            return next instanceof Cell.Live live
                    ? new UpdateFunction.Update.Put<>(live.value(), live.expiresAtMillis(), changed.result())
                    : new UpdateFunction.Update.Remove<>(changed.result(), true);
        };
    }

    void start() {
        TreeSet<Key> keys = new TreeSet<>(work.watchedKeys());
        for (int index = 0; index < declaredKeys.size(); index++) {
            if (work.isLikelyToNeed(index)) {
                keys.add(declaredKeys.get(index));
            }
        }
        run(List.copyOf(keys), Mode.SHARD);
    }

    private void run(List<Key> keys, Mode mode) {
        // A single key uses a cheaper atomic operation, which cannot add keys.
        commit(
                keys,
                mode,
                keys.size() > 1 ? new ExtendingFunction(keys, mode) : (cells, now) -> attempt(keys, cells, now, mode));
    }

    /** Runs the body, and requests any missing keys from the coordinator. */
    private final class ExtendingFunction implements TransactionFunction<AttemptResult<R>> {
        private final List<Key> initialKeys;
        private final Mode mode;
        private int extensionsLeft = MAX_EXTENSIONS << discoveries;

        /** The keys of the last dry run. A retry starts with them, instead of discovering them again. */
        private List<Key> expectedKeys;

        ExtendingFunction(List<Key> initialKeys, Mode mode) {
            this.initialKeys = initialKeys;
            this.expectedKeys = initialKeys;
            this.mode = mode;
        }

        @Override
        public Changed<AttemptResult<R>> apply(List<Cell> cells, long wallMillis) {
            List<Key> keys = expectedKeys;
            return keys.equals(initialKeys)
                    ? applyTo(keys, cells, wallMillis)
                    : Changed.needing(keys, (all, now) -> applyTo(keys, all, now));
        }

        private Changed<AttemptResult<R>> applyTo(List<Key> keys, List<Cell> cells, long wallMillis) {
            StagedKeyspace staged = stage(keys, cells, wallMillis, mode);
            Changed<AttemptResult<R>> changed = attempt(keys, cells, staged);
            if (!(changed.result().thrown() instanceof KeysNeeded needed)) {
                return changed;
            }
            if (extensionsLeft-- <= 0) {
                return abort(cells, new DiscoveryNeeded());
            }
            expectedKeys = needed.keys.stream()
                    .filter(key -> staged.hasUsed(key) || Collections.binarySearch(initialKeys, key) >= 0)
                    .toList();
            R result = changed.result().result();
            return Changed.needing(
                    needed.keys,
                    (all, now) -> result != null && staged.areMissingKeysAbsent(needed.keys, all)
                            ? succeed(needed.keys, all, staged, result)
                            : applyTo(needed.keys, all, now));
        }
    }

    private void commit(List<Key> keys, Mode mode, TransactionFunction<AttemptResult<R>> change) {
        if (keys.isEmpty()) {
            onOutcome(change.apply(List.of(), keyspace.wallMillis()).result(), mode);
        } else {
            keyspace.commit(call, operation, keys, change, outcome -> onOutcome(outcome, mode));
        }
    }

    private Changed<AttemptResult<R>> attempt(List<Key> keys, List<Cell> cells, long wallMillis, Mode mode) {
        return attempt(keys, cells, stage(keys, cells, wallMillis, mode));
    }

    private Changed<AttemptResult<R>> attempt(List<Key> keys, List<Cell> cells, StagedKeyspace staged) {
        long wallMillis = staged.wallMillis();
        R result = null;
        RuntimeException thrown = null;
        try {
            result = staged.run(work);
        } catch (StagedKeyspace.WorkerNeeded e) {
            return abort(cells, new Offloaded(keys, cells, wallMillis));
        } catch (RuntimeException e) {
            thrown = e;
        }
        if (!staged.missingKeys().isEmpty()) {
            // An error of a dry run means nothing. Its result is valid if the missing keys turn out to be absent.
            return new Changed<>(cells, new AttemptResult<>(result, List.of(), List.of(), afterDryRun(keys, staged)));
        }
        if (thrown instanceof MissingPages) {
            if (++pageRounds <= MAX_PAGE_ROUNDS) {
                throw thrown;
            }
            pageRounds = 0;
            return abort(cells, new Offloaded(keys, cells, wallMillis));
        }
        if (thrown != null) {
            return abort(cells, thrown);
        }
        return succeed(keys, cells, staged, result);
    }

    private Changed<AttemptResult<R>> succeed(
            List<Key> keys, List<Cell> cells, StagedKeyspace staged, @Nullable R result) {
        long wallMillis = staged.wallMillis();
        List<Cell> states = staged.states(keys, cells);
        List<Key> written = new ArrayList<>();
        for (int index = 0; index < states.size(); index++) {
            if (!isUnchanged(cells.get(index), states.get(index))) {
                written.add(keys.get(index));
            }
        }
        staged.afterCommit(() -> {
            for (int index = 0; index < states.size(); index++) {
                call.session().tracking().expires(keys.get(index), Cell.visible(states.get(index), wallMillis));
            }
        });
        return new Changed<>(states, new AttemptResult<>(result, written, staged.afterCommit(), null));
    }

    private StagedKeyspace stage(List<Key> keys, List<Cell> cells, long wallMillis, Mode mode) {
        StagedKeyspace staged = new StagedKeyspace(
                keys,
                cells,
                wallMillis,
                startMillis,
                keyspace.leadMillis(),
                mode,
                seed,
                keyspace.notifier(),
                mode == Mode.SHARD ? new EventLoopPages(operation)::pages : operation::pages);
        staged.uploadCopiesWith(copies);
        if (mode == Mode.WORKER) {
            staged.fetchMissingPagesWith(this::awaitPages);
        }
        return staged;
    }

    private void awaitPages(MissingPages missing) {
        Failure failure = keyspace.awaitPages(call, operation, missing);
        if (failure != null) {
            throw new FetchFailed(failure);
        }
    }

    /** Returns the keys for the next attempt, or an error if the first missing key cannot be added. */
    private RuntimeException afterDryRun(List<Key> loaded, StagedKeyspace staged) {
        Set<Key> missing = staged.missingKeys();
        if (!new HashSet<>(declaredKeys).containsAll(missing)) {
            work.onUndeclaredKey();
        }
        Key first = missing.iterator().next();
        TreeSet<Key> keys = new TreeSet<>(loaded);
        if (keys.size() + missing.size() > TransactionFunction.MAX_KEYS) {
            keys.removeIf(key -> !staged.hasUsed(key));
        }
        keys.add(first);
        if (keys.size() > TransactionFunction.MAX_KEYS) {
            return new CommandException("ERR a transaction or script can access at most " + TransactionFunction.MAX_KEYS
                    + " keys; it had no effect, so split it into smaller steps");
        }
        for (Key key : missing) {
            if (keys.size() < TransactionFunction.MAX_KEYS) {
                keys.add(key);
            }
        }
        return new KeysNeeded(List.copyOf(keys));
    }

    @SuppressWarnings("ReferenceEquality") // Unchanged cells keep their identity.
    private static boolean isUnchanged(Cell before, Cell after) {
        return before == after;
    }

    private Changed<AttemptResult<R>> abort(List<Cell> cells, RuntimeException cause) {
        return new Changed<>(cells, new AttemptResult<>(null, List.of(), List.of(), cause));
    }

    private void onOutcome(AttemptResult<R> outcome, Mode mode) {
        switch (outcome.thrown()) {
            case null -> {
                outcome.afterCommit().forEach(Runnable::run);
                callback.accept(outcome.result());
            }
            case KeysNeeded needed -> run(needed.keys, mode);
            case StagedKeyspace.PreparationNeeded unprepared -> unprepared.prepare(call, this::start);
            case DiscoveryNeeded ignored -> discover(mode);
            case Offloaded offloaded when mode == Mode.SHARD && fitsOnShard() -> run(offloaded.keys, Mode.SHARD_RETRY);
            case Offloaded offloaded -> runOnWorker(offloaded);
            case FetchFailed failed -> ClusterKeyspace.fail(call, failed.failure);
            default -> throw outcome.thrown();
        }
    }

    private void discover(Mode mode) {
        countWorkerAttempt();
        discoveries++;
        StagedKeyspace staged = stage(List.of(), List.of(), keyspace.wallMillis(), Mode.WORKER);
        staged.readMissingKeysWith(key -> keyspace.readForDryRun(call, key));
        CommandWorkerPool.submit(
                call, () -> attemptAndUnpin(List.of(), List.of(), staged), done -> onOutcome(done.result(), mode));
    }

    private boolean fitsOnShard() {
        return workerNanos < Mode.SHARD_RETRY.timeoutNanos();
    }

    private void countWorkerAttempt() {
        if (++workerAttempts > MAX_WORKER_ATTEMPTS) {
            throw new CommandException(
                    "TRYAGAIN slow command kept conflicting with concurrent writes; it had no effect");
        }
    }

    private void runOnWorker(Offloaded offloaded) {
        countWorkerAttempt();
        CommandWorkerPool.submit(call, () -> attemptOnWorker(offloaded), done -> {
            if (done.result().thrown() == null) {
                commit(offloaded.keys, Mode.SHARD, (cells, now) -> commitIfUnchanged(offloaded, done, cells, now));
            } else {
                onOutcome(done.result(), fitsOnShard() ? Mode.SHARD_RETRY : Mode.SHARD);
            }
        });
    }

    private Changed<AttemptResult<R>> attemptOnWorker(Offloaded offloaded) {
        long startNanos = System.nanoTime();
        StagedKeyspace staged = stage(offloaded.keys, offloaded.cells, offloaded.wallMillis, Mode.WORKER);
        Changed<AttemptResult<R>> done = attemptAndUnpin(offloaded.keys, offloaded.cells, staged);
        workerNanos = System.nanoTime() - startNanos;
        return done;
    }

    /** Runs an attempt outside a commit, which would otherwise release its pages. */
    private Changed<AttemptResult<R>> attemptAndUnpin(List<Key> keys, List<Cell> cells, StagedKeyspace staged) {
        try {
            return attempt(keys, cells, staged);
        } finally {
            operation.unpin();
        }
    }

    private Changed<AttemptResult<R>> commitIfUnchanged(
            Offloaded offloaded, Changed<AttemptResult<R>> done, List<Cell> cells, long now) {
        List<Cell> before = offloaded.cells;
        List<Cell> next = new ArrayList<>();
        for (int index = 0; index < cells.size(); index++) {
            KeySnapshot snapshot = KeySnapshot.of(Keyspace.withoutInlinePages(before.get(index)), offloaded.wallMillis);
            if (!snapshot.matches(Keyspace.withoutInlinePages(cells.get(index)))) {
                return abort(cells, new Offloaded(offloaded.keys, cells, now));
            }
            Cell after = done.next().get(index);
            next.add(isUnchanged(before.get(index), after) ? cells.get(index) : after);
        }
        return new Changed<>(next, done.result());
    }
}
