package io.murmur.datatypes.page;

import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.spi.Publisher;
import io.murmur.spi.Requester;
import io.murmur.spi.atomic.AtomicRequest;
import io.murmur.spi.atomic.CasOutcome;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.spi.atomic.TransactionView;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.timing.WaitRecorder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Submits a request until its function commits or fails, and then flushes its new pages. Each call of the function is a
 * <em>run</em>. If a run ends early, its {@link RunResult} determines the next step.
 *
 * <p>A request on one key starts as a Paxos operation, which holds no lock, so each rerun is a new submission. The
 * request becomes a transaction if it needs another key or a worker, or keeps being postponed. A transaction fetches
 * pages, writes pages and moves to a worker within one submission, while its keys stay locked, so no writer can starve
 * it.
 *
 * <p>If a run throws an exception, the quorum layer receives a {@link RunResult} as its result. A run without new pages
 * returns the caller's result unwrapped, so an operation on a small value allocates nothing.
 *
 * @param <R> the result type of the caller's function
 */
@SuppressWarnings("unchecked")
abstract sealed class AtomicAttempt<R> implements Consumer<CasOutcome<Object>>, Requester {
    final AtomicExecutor operation;
    final Consistency level;
    final Consumer<CasOutcome<R>> callback;
    long sinceNanos;
    long deadlineNanos;

    private final long timeoutNanos;
    private long arrivalNanos;
    private volatile @Nullable RootAdmission admission;
    private boolean hasRun;
    private @Nullable WaiterPriority priority;

    private record WithPages(Object result, Map<Key, StoredRoot> unflushed) {}

    private AtomicAttempt(
            AtomicExecutor operation,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            Consumer<CasOutcome<R>> callback) {
        this.operation = operation;
        this.level = level;
        this.sinceNanos = sinceNanos;
        this.arrivalNanos = sinceNanos;
        this.deadlineNanos = deadlineNanos;
        this.timeoutNanos = deadlineNanos - sinceNanos;
        this.callback = callback;
    }

    /** Continues the request of {@code earlier}, which has ended. */
    private AtomicAttempt(AtomicAttempt<R> earlier) {
        this(earlier.operation, earlier.level, earlier.sinceNanos, earlier.deadlineNanos, earlier.callback);
        this.arrivalNanos = earlier.arrivalNanos;
        this.admission = earlier.admission;
        this.hasRun = earlier.hasRun;
        this.priority = earlier.priority;
    }

    /** Submits the request, with this object as its callback. */
    abstract void submit();

    /** Returns the attempt that continues the request after a submission that has committed nothing. */
    AtomicAttempt<R> successor(RunResult result) {
        return this;
    }

    @Override
    public final void accept(CasOutcome<Object> outcome) {
        if (outcome instanceof CasOutcome.Done<Object> done && done.result() instanceof RunResult result) {
            requests().whenDone(startWork(result), ignored -> successor(result).resubmit(), this::fail);
        } else if (outcome instanceof CasOutcome.Done<Object> done && done.result() instanceof WithPages committed) {
            committed.unflushed.forEach(
                    (key, root) -> operation.store().flusher().start(key, level, root));
            complete(new CasOutcome.Done<>((R) committed.result, done.version(), done.holders()));
        } else {
            complete((CasOutcome<R>) outcome);
        }
    }

    /** Starts the work that must precede the next run. Call it on the caller's event loop. */
    final CompletableFuture<?> startWork(RunResult result) {
        return switch (result) {
            case RunResult.NeedPages need -> operation.pinned().fetch(need.missing(), requests());
            case RunResult.Restart restart -> restart.work().get();
            case RunResult.Fail fail -> CompletableFuture.failedFuture(fail.cause());
            default -> CompletableFuture.completedFuture(null);
        };
    }

    private void resubmit() {
        long now = operation.nowNanos();
        if (isClientWaiting()) {
            sinceNanos = now;
            deadlineNanos = now + timeoutNanos;
        }
        if (deadlineNanos - now > 0) {
            submit();
        } else {
            fail(Failure.Timeout.of(Failure.Timeout.Cause.PAGES));
        }
    }

    /**
     * Returns whether the request may continue after its deadline. It may not if the leases that protect its new pages
     * from the sweeper could end first.
     */
    @Override
    public final boolean isClientWaiting() {
        RootAdmission roots = admission;
        return (roots == null || roots.areLeasesValidAt(operation.nowNanos() + timeoutNanos))
                && !operation.mayHaveMissedDisconnect(arrivalNanos)
                && operation.isClientWaiting();
    }

    @Override
    public final WaitRecorder waits() {
        return operation.waits();
    }

    @Override
    public final @Nullable Publisher publisher(Key key) {
        return operation.publisher();
    }

    @Override
    public final boolean mayBeQueued() {
        return operation.mayOutliveDeadline();
    }

    private void fail(Failure failure) {
        complete(new CasOutcome.Failed<>(failure));
    }

    private void complete(CasOutcome<R> outcome) {
        operation.endRequest();
        if (outcome instanceof CasOutcome.Done && operation.store().waiters().hasBlockedCommands()) {
            reportWrites();
            priority().handOff(() -> callback.accept(outcome));
        } else {
            callback.accept(outcome);
        }
    }

    /** Passes the last run's writes of keys with blocked commands to {@link WaiterPriority#afterWrite}. */
    abstract void reportWrites();

    final boolean hasBlockedCommand(Key key) {
        return operation.store().waiters().hasBlockedCommand(key);
    }

    final WaiterPriority priority() {
        if (priority == null) {
            priority = new WaiterPriority(operation);
        }
        return priority;
    }

    final PageRequests requests() {
        return operation.requestsBetweenRuns(deadlineNanos);
    }

    final RootAdmission admission() {
        RootAdmission roots = admission;
        if (roots == null) {
            roots = new RootAdmission(operation, this::requests, level);
            admission = roots;
        }
        return roots;
    }

    final void startRun(int maxElements) {
        operation.startRun(hasRun, maxElements);
        hasRun = true;
    }

    /** A Paxos operation. It is its own wrapped function, which saves an allocation per command. */
    static final class OneKey<R> extends AtomicAttempt<R> implements UpdateFunction.OfCell<Object> {
        /**
         * The number of submissions after which the request becomes a transaction, if it can. It is enough to fetch one
         * path through a deep tree.
         */
        private static final int MAX_SUBMISSIONS = 6;

        /**
         * The number of elements that an operation on one key may decode on an event loop. Above this limit, the
         * operation restarts as a transaction on a worker thread. That costs additional round trips, so the limit is
         * higher than a transaction's.
         */
        private static final int MAX_ELEMENTS_ON_LOOP = 10 * AtomicExecutor.MAX_ELEMENTS_ON_LOOP;

        private final Key key;
        private final @Nullable IdempotencyKey origin;
        private final UpdateFunction<Object> function;
        private int submissions;
        private boolean hasProducedRoot;

        /**
         * The input and result of the last run that ended early. Paxos may apply a function several times to one value,
         * and running it again would end in the same way.
         */
        private @Nullable PostponedRun postponed;

        /** The root whose pages were written before its commit, if any. */
        private @Nullable StoredRoot flushed;

        /** The input and result of the last run that has stored a value. */
        private @Nullable Cell replaced;

        private Update.@Nullable Put<Object> stored;

        private record PostponedRun(TypedValue input, Update<Object> step) {}

        OneKey(
                AtomicExecutor operation,
                Key key,
                Consistency level,
                long sinceNanos,
                long deadlineNanos,
                @Nullable IdempotencyKey origin,
                UpdateFunction<R> function,
                Consumer<CasOutcome<R>> callback) {
            super(operation, level, sinceNanos, deadlineNanos, callback);
            this.key = key;
            this.origin = origin;
            this.function = (UpdateFunction<Object>) function;
        }

        @Override
        void submit() {
            postponed = null;
            submissions++;
            operation.submit(
                    new AtomicRequest.OneKey<>(key, level, sinceNanos, deadlineNanos, origin, this, this), this);
        }

        @Override
        AtomicAttempt<R> successor(RunResult result) {
            boolean isSlow = result instanceof RunResult.NeedWorker;
            if (result instanceof RunResult.NeedKey need) {
                return new Transaction<>(this, List.of(key, need.key()), task(), false);
            }
            boolean isStarving = submissions >= MAX_SUBMISSIONS && canBecomeTransaction();
            return isSlow || isStarving ? new Transaction<>(this, List.of(key), task(), isSlow) : this;
        }

        /**
         * Returns whether the request can continue as a transaction, which supports neither idempotency keys nor
         * functions that read tags.
         */
        private boolean canBecomeTransaction() {
            return origin == null && !usesStoredForm();
        }

        private TransactionRun.Task<R> task() {
            return OneKeyTask.asTask(key, (UpdateFunction<R>) function);
        }

        /**
         * Decides whether this request creates the pages of its Paxos batch. Once a run has produced a root, the
         * decision is final, so that a rerun produces the same pages, which may have been written already. A request
         * that is resubmitted repeatedly leaves the creation of pages to other requests, because it could starve on
         * cache misses.
         */
        @Override
        public void beforeRun(boolean isLastInBatch) {
            if (!hasProducedRoot) {
                operation.setLastInBatch(isLastInBatch && submissions < MAX_SUBMISSIONS);
            }
        }

        @Override
        public Update<Object> applyToTagged(Cell current, long wallMillis) {
            operation.onTagsFound(key);
            return applyToCell(current, wallMillis);
        }

        @Override
        public Update<Object> applyToCell(Cell current, long wallMillis) {
            Update<Object> step = run(current, wallMillis);
            flushBeforeCommit(
                    step instanceof Update.Put<Object> put && put.value().isPaged()
                            ? StoredRoot.of(put.value())
                            : null);
            return step;
        }

        /**
         * Starts writing the pages of a run's root. If an earlier run has done so and this run has produced other
         * pages, another change came first, and the flusher is notified that the earlier proposal was lost.
         */
        private void flushBeforeCommit(@Nullable StoredRoot root) {
            PageFlusher flusher = operation.store().flusher();
            if (flushed == null) {
                flushed = root != null && flusher.startBeforeCommit(key, level, root) ? root : null;
            } else if (root == null || !root.references().equals(flushed.references())) {
                flusher.onProposalLost(key);
            }
        }

        private Update<Object> run(Cell current, long wallMillis) {
            if (postponed != null
                    && current instanceof Cell.Live live
                    && live.value().equals(postponed.input())) {
                return postponed.step();
            }
            startRun(function instanceof OneKeyTask ? AtomicExecutor.MAX_ELEMENTS_ON_LOOP : MAX_ELEMENTS_ON_LOOP);
            RunResult result;
            try {
                if (!function.isDeletion()) {
                    operation.requireResolved(key, current);
                }
                Update<Object> step = function.applyToCell(current, wallMillis);
                onStep(current, step);
                if (!(step instanceof Update.Put<Object> put) || !put.value().isPaged()) {
                    return step;
                }
                hasProducedRoot = true;
                RootAdmission.Change change = admission().newChange(false);
                TypedValue value = change.admit(key, put.value(), current);
                if (change.isReady()) {
                    return new Update.Put<>(
                            value, put.expiresAtMillis(), new WithPages(put.result(), change.unflushed()));
                }
                result = new RunResult.Restart(change::prepare);
            } catch (RuntimeException e) {
                result = RunResult.of(e);
            }
            Update<Object> step = new Update.Keep<>(result);
            if (current instanceof Cell.Live live) {
                postponed = new PostponedRun(live.value(), step);
            }
            return step;
        }

        private void onStep(Cell current, Update<Object> step) {
            if (!(step instanceof Update.Keep) && hasBlockedCommand(key)) {
                priority().beforeWrite(key, current, step instanceof Update.Put<Object> put ? cellOf(put) : null);
            }
            if (step instanceof Update.Put<Object> put) {
                replaced = current;
                stored = put;
            }
        }

        private static Cell cellOf(Update.Put<Object> put) {
            return new Cell.Live(Version.ZERO, put.expiresAtMillis(), put.value());
        }

        @Override
        void reportWrites() {
            if (stored != null && hasBlockedCommand(key)) {
                priority().afterWrite(key, replaced, cellOf(stored));
            }
        }

        @Override
        public boolean isFinal(Object result) {
            return !(result instanceof RunResult);
        }

        @Override
        public byte @Nullable [] encodeResult(Object result) {
            return function.encodeResult(result instanceof WithPages committed ? committed.result : result);
        }

        @Override
        public Object decodeResult(byte @Nullable [] encoded) {
            return function.decodeResult(encoded);
        }

        @Override
        public boolean isRewrite() {
            return function.isRewrite();
        }

        @Override
        public boolean isDeletion() {
            return function.isDeletion();
        }

        @Override
        public boolean expectsFollowUp() {
            return function.expectsFollowUp();
        }

        @Override
        public List<TagGeneration> nextTags(List<TagGeneration> current) {
            return function.nextTags(current);
        }

        @Override
        public boolean usesStoredForm() {
            return function.usesStoredForm();
        }
    }

    /** A transaction. Its runs move between threads, but never overlap. */
    static final class Transaction<R> extends AtomicAttempt<R> implements TransactionFunction<Object> {
        /**
         * After this many runs with a wrongly guessed value, each key probably depends on the previous one. Further
         * runs lock each key before they read it.
         */
        private static final int MAX_WRONG_RUNS = 8;

        /** After this many runs that lacked pages, the function moves to a worker, where it can wait for them. */
        private static final int MAX_FETCHES_ON_LOOP = 16;

        private final List<Key> keys;
        private final TransactionRun.Task<R> task;
        private boolean isSlow;
        private int fetches;
        private @Nullable TransactionRun lastRun;

        Transaction(
                AtomicExecutor operation,
                List<Key> keys,
                Consistency level,
                long sinceNanos,
                long deadlineNanos,
                TransactionRun.Task<R> task,
                Consumer<CasOutcome<R>> callback) {
            super(operation, level, sinceNanos, deadlineNanos, callback);
            this.keys = keys;
            this.task = task;
        }

        private Transaction(AtomicAttempt<R> earlier, List<Key> keys, TransactionRun.Task<R> task, boolean isSlow) {
            super(earlier);
            this.keys = keys;
            this.task = task;
            this.isSlow = isSlow;
        }

        @Override
        void submit() {
            operation.submit(new AtomicRequest.Transaction<>(keys, level, sinceNanos, deadlineNanos, this, this), this);
        }

        @Override
        public CompletableFuture<Object> run(TransactionView view) {
            isSlow |= view.wrongRuns() >= MAX_WRONG_RUNS;
            return rerun(view).exceptionally(thrown -> RunResult.of(PageException.unwrap(thrown)));
        }

        @Override
        public boolean isInteractive() {
            return task.isInteractive();
        }

        @Override
        public boolean isBlind() {
            return task.isBlind();
        }

        @Override
        public boolean needsMajorityLocks() {
            return isSlow || isInteractive();
        }

        private CompletableFuture<Object> rerun(TransactionView view) {
            if (!isSlow) {
                return runOnce(view);
            }
            return CompletableFuture.supplyAsync(
                            () -> runOnWorker(view), waits().queueingIn(operation.workers(), operation::nowNanos))
                    .thenCompose(Function.identity());
        }

        /**
         * Runs the function, unless the request has failed while it waited for a worker. Running such requests would
         * keep the workers' queue full while clients time out and retry.
         */
        private CompletableFuture<Object> runOnWorker(TransactionView view) {
            return view.hasFailed() ? CompletableFuture.failedFuture(new CancellationException()) : runOnce(view);
        }

        private CompletableFuture<Object> runOnce(TransactionView view) {
            startRun(isSlow ? AtomicExecutor.UNLIMITED : AtomicExecutor.MAX_ELEMENTS_ON_LOOP);
            TransactionRun run = new TransactionRun(
                    key -> read(view, key),
                    key -> !view.hasUncommittedChange(key),
                    view.wallMillis(),
                    isSlow,
                    operation.newRunMemory());
            run.setLocker(wanted -> lock(view, wanted));
            try {
                R result = task.run(run);
                for (Key key : awaitedWrites(run)) {
                    priority().beforeWrite(key, run.original(key), run.written(key));
                }
                lastRun = run;
                return commit(view, run, result);
            } catch (RuntimeException e) {
                return continueAfter(view, RunResult.of(e));
            }
        }

        /** Returns the written keys on which commands are blocked. */
        private List<Key> awaitedWrites(TransactionRun run) {
            return operation.store().waiters().hasBlockedCommands()
                    ? run.writtenKeys().stream().filter(this::hasBlockedCommand).toList()
                    : List.of();
        }

        @Override
        void reportWrites() {
            TransactionRun run = lastRun;
            if (run != null) {
                awaitedWrites(run).forEach(key -> priority().afterWrite(key, run.read(key), run.written(key)));
            }
        }

        private CompletableFuture<Object> continueAfter(TransactionView view, RunResult result) {
            operation.releaseRunMemory();
            return switch (result) {
                case RunResult.NeedWorker ignored -> {
                    isSlow = true;
                    yield rerun(view);
                }
                case RunResult.NeedPages ignored -> {
                    isSlow |= ++fetches >= MAX_FETCHES_ON_LOOP;
                    yield onCallerLoop(() -> startWork(result)).thenCompose(done -> rerun(view));
                }
                case RunResult.NeedKey need -> view.lock(List.of(need.key())).thenCompose(done -> rerun(view));
                case RunResult.Pause pause ->
                    onCallerLoop(pause.work()).thenCompose(view::lock).thenCompose(done -> rerun(view));
                default -> CompletableFuture.completedFuture(result);
            };
        }

        private boolean lock(TransactionView view, List<Key> wanted) {
            List<Key> unlocked =
                    wanted.stream().filter(key -> !view.isLocked(key)).toList();
            if (!unlocked.isEmpty() && !operation.workers().awaitLock(() -> view.lock(unlocked))) {
                throw new RunResult.Pause(() -> CompletableFuture.completedFuture(unlocked)).toException();
            }
            return !unlocked.isEmpty();
        }

        private Cell read(TransactionView view, Key key) {
            if (view.wrongRuns() >= MAX_WRONG_RUNS
                    && !view.isLocked(key)
                    && !operation.workers().awaitLock(() -> view.lock(List.of(key)))) {
                throw new RunResult.NeedKey(key).toException();
            }
            Cell cell = view.get(key);
            if (view.hasTags(key)) {
                operation.onTagsFound(key);
            }
            operation.requireResolved(key, cell);
            return cell;
        }

        /**
         * Passes a run's writes to the transaction, once the pages that must be written before the commit are durable.
         */
        private CompletableFuture<Object> commit(TransactionView view, TransactionRun run, Object result) {
            Map<Key, Cell> admitted = Map.of();
            Object committed = result;
            if (run.hasPagedWrite()) {
                RootAdmission.Change change = admission().newChange(true);
                admitted = change.admitAll(run);
                if (!change.isReady()) {
                    return onCallerLoop(change::prepare).thenCompose(done -> commit(view, run, result));
                }
                committed = new WithPages(result, change.unflushed());
            }
            for (Key key : run.writtenKeys()) {
                view.put(key, Objects.requireNonNull(run.written(key)));
                if (!run.keepsTags(key)) {
                    view.dropTags(key);
                }
            }
            admitted.forEach(view::put);
            return CompletableFuture.completedFuture(committed);
        }

        private <T> CompletableFuture<T> onCallerLoop(Supplier<CompletableFuture<T>> work) {
            return CompletableFuture.supplyAsync(work, operation.loop()).thenCompose(started -> started);
        }
    }
}
