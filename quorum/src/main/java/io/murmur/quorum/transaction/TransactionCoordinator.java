package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.Limits;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.CasCall;
import io.murmur.quorum.paxos.CasCoordinator;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.quorum.transaction.TransactionSteps.LockResult;
import io.murmur.quorum.transaction.TransactionSteps.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the multi-key transactions that one shard coordinates, one at a time in each slot, and finishes the transactions
 * of other coordinators whose locks it finds.
 *
 * <p>A transaction changes several keys of one slot atomically, and is ordered with all other operations on these keys.
 * Requests that queued behind the previous transaction are batched into the next, and applied in order. A transaction
 * consists of single-key atomic operations ({@link TransactionSteps}) and a replicated decision, as in J. Gray and L.
 * Lamport, "Consensus on Transaction Commit", 2006:
 * <ol>
 *   <li><i>Lock</i> all keys in parallel, by storing a {@link TransactionLock} in each. If another transaction holds
 *       one of them, lock them one by one in key order to avoid deadlock. Other operations wait for a lock; plain
 *       writes ignore it.
 *   <li><i>Validate</i> that all locks are still held. If so, the values read form a consistent snapshot, and none of
 *       the keys can be read until the decision.
 *   <li><i>Decide</i>: store the new values as this coordinator's last {@link TransactionDecision} in this slot, unless
 *       another node has aborted the transaction. This is the commit point, at which the callers get their results.
 *   <li><i>Release</i> the keys with their new values. Only then does the coordinator's next transaction in this slot
 *       start.
 * </ol>
 *
 * <p>A decision is overwritten only after all its keys have been released. So a lock that remains after its coordinator
 * has decided a later transaction belongs to a transaction that had no effect. If the coordinator dies, a node that
 * finds one of its locks follows its last decision or aborts the transaction: see {@link #resolveLock}.
 */
public final class TransactionCoordinator {

    /** Maximum number of queued requests per slot. */
    private static final int MAX_QUEUED = 1024;

    /** Maximum number of slots whose last decision is cached, and of tracked locks. */
    private static final int MAX_TRACKED = 1 << 12;

    /** Transaction timeout. As in {@link CasCall}, it ends before a Redis client would resend its command. */
    private static final long TIMEOUT_NANOS = Duration.ofMillis(1500).toNanos();

    /** Time for which an undecided transaction may block another operation before it is aborted. */
    private static final long ABORT_AFTER_NANOS = Duration.ofMillis(400).toNanos();

    /**
     * Interval between reads of a blocking transaction's decision. Each read competes with the coordinator's commit.
     */
    private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(50).toNanos();

    /** Maximum number of requests in one transaction. */
    private static final int MAX_CALLS = 64;

    /** Maximum number of keys of all requests in one transaction; a single request may have more. */
    static final int MAX_KEYS = 64;

    /**
     * The key limit under contention. It is lower because sequential locking is slow, and waiters abort slow
     * transactions.
     */
    private static final int MAX_SEQUENTIAL_KEYS = 8;

    private static final Failure TIMED_OUT = new Failure.Timeout(0, 1, Failure.Effect.NONE);

    /** This coordinator's request queue and last decision for one cache, slot and level. */
    private static final class SlotState {
        private final Key key;
        private final Level level;
        private final Deque<TransactionCall<?>> waiting = new ArrayDeque<>();
        private boolean isBusy;

        /** The number of upcoming transactions that must lock sequentially because of recent contention. */
        private int sequentialRuns;

        /** The encoded last decision, or null if none exists. */
        private byte @Nullable [] lastDecision;

        /** Whether the cached decision is believed to be current, and all its keys have been released. */
        private boolean isLastDecisionFinished;

        private SlotState(Key key, Level level) {
            this.key = key;
            this.level = level;
        }
    }

    /** A lock that is blocking an operation. */
    private static final class BlockingLock {
        private final Version transactionId;
        private final Level level;
        private final long sinceNanos;
        private long nextPollNanos;
        private boolean isPolling;
        private @Nullable Version finished;

        private BlockingLock(Version transactionId, Level level, long sinceNanos) {
            this.level = level;
            this.transactionId = transactionId;
            this.sinceNanos = sinceNanos;
            this.nextPollNanos = sinceNanos + POLL_INTERVAL_NANOS;
        }
    }

    private final CallContext context;
    private final CasCoordinator atomics;
    private final Map<Key, SlotState> slotStates = new LinkedHashMap<>();
    /** The locks that are blocking operations, by key, oldest first. */
    private final Map<Key, BlockingLock> blockingLocks = new LinkedHashMap<>();

    public TransactionCoordinator(CallContext context, CasCoordinator atomics) {
        this.context = context;
        this.atomics = atomics;
    }

    /**
     * Queues a transaction that changes several keys atomically.
     *
     * @param keys sorted, distinct keys of one cache and slot
     * @param level SERIAL or LOCAL_SERIAL
     */
    public <R> void change(
            List<Key> keys,
            Level level,
            long sinceNanos,
            long deadlineNanos,
            TransactionFunction<R> change,
            Consumer<CasOutcome<R>> callback) {
        Key first = keys.get(0);
        for (int index = 1; index < keys.size(); index++) {
            Key key = keys.get(index);
            if (key.slot() != first.slot()
                    || !key.cache().equals(first.cache())
                    || key.compareTo(keys.get(index - 1)) <= 0) {
                throw new IllegalArgumentException("keys must be sorted, distinct and in one cache and slot: " + keys);
            }
        }
        SlotState slotState = slotStates.computeIfAbsent(
                TransactionDecision.key(
                        first.cache(), first.slot(), context.environment().self(), level.equals(Level.LOCAL_SERIAL)),
                key -> new SlotState(key, level));
        if (slotState.waiting.size() >= MAX_QUEUED) {
            context.counters().countOverload();
            callback.accept(new CasOutcome.Failed<>(
                    new Failure.Overloaded(MAX_QUEUED + " transactions are already queued for this slot")));
            return;
        }
        long now = context.now();
        long remainingNanos = Math.min(deadlineNanos - now, sinceNanos + TIMEOUT_NANOS - now);
        TransactionCall<R> call = new TransactionCall<>(keys, now + remainingNanos, change, callback);
        call.setDeadlineTimer(
                context.timers().after(Duration.ofNanos(Math.max(0, remainingNanos)), () -> call.fail(TIMED_OUT)));
        slotState.waiting.add(call);
        if (!slotState.isBusy) {
            slotState.isBusy = true;
            startNext(slotState);
        }
    }

    /** Starts a transaction for the queued requests, after recovering the previous decision if necessary. */
    private void startNext(SlotState slotState) {
        slotState.waiting.removeIf(TransactionCall::isCompleted);
        if (slotState.waiting.isEmpty()) {
            slotState.isBusy = false;
            evictIdleSlots();
        } else if (slotState.isLastDecisionFinished) {
            new PendingTransaction(slotState, nextBatch(slotState)).start();
        } else {
            recoverLastDecision(slotState);
        }
    }

    private static List<TransactionCall<?>> nextBatch(SlotState slotState) {
        int maxKeys = slotState.sequentialRuns > 0 ? MAX_SEQUENTIAL_KEYS : MAX_KEYS;
        Set<Key> keys = new HashSet<>();
        List<TransactionCall<?>> batch = new ArrayList<>();
        while (batch.size() < MAX_CALLS && !slotState.waiting.isEmpty()) {
            keys.addAll(slotState.waiting.getFirst().keys());
            if (!batch.isEmpty() && keys.size() > maxKeys) {
                break;
            }
            batch.add(slotState.waiting.remove());
        }
        return batch;
    }

    private void recoverLastDecision(SlotState slotState) {
        List<TransactionCall<?>> queued = List.copyOf(slotState.waiting);
        change(
                slotState.key,
                slotState.level,
                latestDeadline(slotState.waiting),
                (current, wallMillis) -> new ChangeFunction.Step.Keep<>(Optional.ofNullable(current)),
                outcome -> {
                    switch (outcome) {
                        case CasOutcome.Done<Optional<Cell.Live>> done -> {
                            Cell.Live held = done.result().orElse(null);
                            TransactionDecision last = TransactionDecision.of(held);
                            slotState.lastDecision = held == null ? null : held.value();
                            if (last == null) {
                                slotState.isLastDecisionFinished = true;
                                startNext(slotState);
                                return;
                            }
                            finish(last, slotState.level, isFinished -> {
                                slotState.isLastDecisionFinished = isFinished;
                                if (isFinished) {
                                    startNext(slotState);
                                } else {
                                    fail(slotState, queued, TIMED_OUT);
                                }
                            });
                        }
                        case CasOutcome.Failed<Optional<Cell.Live>> failed -> fail(slotState, queued, failed.failure());
                    }
                });
    }

    private void fail(SlotState slotState, List<TransactionCall<?>> calls, Failure failure) {
        calls.forEach(call -> call.fail(failure));
        startNext(slotState);
    }

    /**
     * Starts the next transaction after one has ended, whether or not its locks are known to be released.
     *
     * @param unfinished the unfinished requests, which return to the front of the queue
     */
    private void ended(SlotState slotState, List<TransactionCall<?>> unfinished) {
        for (TransactionCall<?> call : unfinished.reversed()) {
            slotState.waiting.addFirst(call);
        }
        startNext(slotState);
    }

    private static long latestDeadline(Collection<TransactionCall<?>> calls) {
        return calls.stream()
                .mapToLong(call -> call.deadlineNanos())
                .reduce((one, other) -> one - other > 0 ? one : other)
                .orElseThrow();
    }

    /**
     * Fails a request whose deadline has passed, and returns whether it is complete. After a stall, this check can run
     * before the deadline timer.
     */
    private boolean expireIfOverdue(TransactionCall<?> call) {
        if (hasPassed(call.deadlineNanos())) {
            call.fail(TIMED_OUT);
        }
        return call.isCompleted();
    }

    private void evictIdleSlots() {
        Iterator<SlotState> oldest = slotStates.values().iterator();
        while (slotStates.size() > MAX_TRACKED && oldest.hasNext()) {
            if (!oldest.next().isBusy) {
                oldest.remove();
            }
        }
    }

    /**
     * Replaces the remaining locks of a committed transaction with its new values, and reports whether all locks were
     * released.
     */
    private void finish(TransactionDecision decision, Level level, Consumer<Boolean> callback) {
        int[] outstanding = {decision.newValues().size()};
        boolean[] isFinished = {true};
        if (outstanding[0] == 0) {
            callback.accept(true);
            return;
        }
        decision.newValues()
                .forEach((key, next) -> release(
                        key,
                        level,
                        new TransactionSteps.Release(decision.transactionId(), decision, next),
                        isReleased -> {
                            isFinished[0] &= isReleased;
                            if (--outstanding[0] == 0) {
                                callback.accept(isFinished[0]);
                            }
                        }));
    }

    /** Releases a lock, and reports whether the release is confirmed. */
    private void release(Key key, Level level, TransactionSteps.Release release, Consumer<Boolean> callback) {
        release(key, level, release, context.now() + TIMEOUT_NANOS, callback);
    }

    private void release(
            Key key, Level level, TransactionSteps.Release release, long deadlineNanos, Consumer<Boolean> callback) {
        change(key, level, deadlineNanos, release, outcome -> {
            boolean isUnknown = outcome instanceof CasOutcome.Failed<Boolean> failed
                    && failed.failure().effect() == Failure.Effect.UNKNOWN;
            if (isUnknown && !hasPassed(deadlineNanos)) {
                // A plain write overwrote the key and hid the outcome, so retry.
                release(key, level, release, deadlineNanos, callback);
            } else {
                callback.accept(outcome instanceof CasOutcome.Done<Boolean>);
            }
        });
    }

    /**
     * Tries to resolve a lock that blocks an operation. Releases the lock if its transaction has been decided, and
     * aborts the transaction if it stays undecided for too long. Call it repeatedly while the key is locked.
     */
    public void resolveLock(Key key, TransactionLock lock) {
        BlockingLock known = blockingLocks.get(key);
        if (known == null || !known.transactionId.equals(lock.transactionId())) {
            known = new BlockingLock(
                    lock.transactionId(), lock.levelFrom(context.plans().localRegion()), context.now());
            blockingLocks.remove(key);
            blockingLocks.put(key, known);
            if (blockingLocks.size() > MAX_TRACKED) {
                blockingLocks.remove(blockingLocks.keySet().iterator().next());
            }
        }
        if (known.isPolling || !hasPassed(known.nextPollNanos)) {
            return;
        }
        BlockingLock blocking = known;
        blocking.isPolling = true;
        long overdueNanos = blocking.sinceNanos + ABORT_AFTER_NANOS;
        boolean isOverdue = hasPassed(overdueNanos);
        blocking.nextPollNanos = context.now()
                + (isOverdue ? POLL_INTERVAL_NANOS : Math.min(POLL_INTERVAL_NANOS, overdueNanos - context.now()));
        change(
                TransactionDecision.key(key.cache(), key.slot(), blocking.transactionId.node(), lock.region() != null),
                blocking.level,
                context.now() + TIMEOUT_NANOS,
                new TransactionSteps.Resolve(blocking.transactionId, isOverdue, blocking.finished),
                outcome -> {
                    blocking.isPolling = false;
                    if (outcome instanceof CasOutcome.Done<Status> done) {
                        onStatus(done.result(), key, blocking);
                    }
                });
    }

    private void onStatus(Status status, Key key, BlockingLock blocking) {
        switch (status) {
            case Status.Pending ignored -> {}
            case Status.Decided decided ->
                releaseResolved(
                        key, blocking, decided.decision().newValues().containsKey(key) ? decided.decision() : null);
            case Status.Obsolete ignored -> releaseResolved(key, blocking, null);
            case Status.AwaitingPrevious behind ->
                finish(behind.previous(), blocking.level, isFinished -> {
                    if (isFinished) {
                        blocking.finished = behind.previous().transactionId();
                        blocking.nextPollNanos = context.now();
                    }
                });
        }
    }

    private void releaseResolved(Key key, BlockingLock blocking, @Nullable TransactionDecision decision) {
        blockingLocks.remove(key, blocking);
        Cell.Live next = decision == null ? null : decision.newValues().get(key);
        release(
                key,
                blocking.level,
                new TransactionSteps.Release(blocking.transactionId, decision, next),
                ignored -> {});
    }

    // ---- helpers for transactions

    private <R> void change(
            Key key, Level level, long deadlineNanos, ChangeFunction<R> change, Consumer<CasOutcome<R>> callback) {
        atomics.change(key, level, context.now(), deadlineNanos, change, null, callback);
    }

    /** Returns why the new values exceed a limit, or null if they are allowed. */
    private @Nullable Failure rejection(Map<Key, Cell.@Nullable Live> next, Map<Key, Cell> current) {
        for (Map.Entry<Key, Cell.@Nullable Live> entry : next.entrySet()) {
            Cell.Live state = entry.getValue();
            Failure rejection = state == null
                    ? null
                    : context.limits()
                            .replacementRejection(
                                    entry.getKey(),
                                    state.value(),
                                    Cell.visible(current.get(entry.getKey()), context.wallMillis()));
            if (rejection != null) {
                return rejection;
            }
        }
        long bytes = TransactionDecision.maxEncodedBytes(next);
        return bytes <= Limits.VALUE_CEILING_BYTES
                ? null
                : new Failure.BadRequest("transaction too large: " + bytes + " bytes; at most "
                        + Limits.VALUE_CEILING_BYTES + " are allowed");
    }

    private boolean hasPassed(long deadlineNanos) {
        return context.now() - deadlineNanos >= 0;
    }

    /**
     * One transaction in flight: locks the keys of its requests, applies the requests, commits, and releases the locks.
     */
    private final class PendingTransaction {

        /**
         * Time limit for applying requests, which blocks the keys and the event loop. The rest wait for the next
         * transaction.
         */
        private static final long MAX_APPLY_NANOS = Duration.ofMillis(10).toNanos();

        /** The number of transactions that lock sequentially after a lock conflict. */
        private static final int SEQUENTIAL_RUNS_AFTER_CONFLICT = 16;

        private final SlotState slotState;
        private final List<TransactionCall<?>> calls;
        private final Map<Key, Cell> found = new HashMap<>();
        private List<Key> keys = List.of();
        private Version transactionId;
        private long deadlineNanos;

        private int outstanding;
        private boolean isHeldByAnother;
        private boolean wasLastLockedAlone;
        private boolean mustRestart;

        /**
         * Creates a transaction for a batch of requests.
         *
         * @param slotState the coordinator's state for the slot of the keys
         * @param calls the requests, in arrival order
         */
        PendingTransaction(SlotState slotState, List<TransactionCall<?>> calls) {
            this.slotState = slotState;
            this.calls = calls;
            this.transactionId = context.hybridClock().stamp();
        }

        /** Starts or restarts the transaction. The slot's last decision must be known, and its keys released. */
        void start() {
            calls.removeIf(TransactionCall::isCompleted);
            if (calls.isEmpty()) {
                end();
                return;
            }
            transactionId = context.hybridClock().stamp();
            deadlineNanos = latestDeadline(calls);
            keys = calls.stream()
                    .flatMap(call -> call.keys().stream())
                    .distinct()
                    .sorted()
                    .toList();
            found.clear();
            if (slotState.sequentialRuns > 0) {
                slotState.sequentialRuns--;
                acquireLocks(0, 1, true);
            } else {
                acquireLocks(0, keys.size(), false);
            }
        }

        /** Locks the keys in an index range in parallel. All earlier keys are already locked. */
        private void acquireLocks(int from, int to, boolean waitsForLock) {
            outstanding = to - from;
            wasLastLockedAlone = outstanding == 1;
            mustRestart = false;
            isHeldByAnother = false;
            String region =
                    slotState.level.equals(Level.LOCAL_SERIAL) ? context.plans().localRegion() : null;
            for (Key key : keys.subList(from, to)) {
                change(
                        key,
                        slotState.level,
                        deadlineNanos,
                        new TransactionSteps.Acquire(transactionId, region, waitsForLock),
                        outcome -> {
                            onLockResult(key, outcome);
                            if (--outstanding == 0) {
                                onAllLockResults(to);
                            }
                        });
            }
        }

        private void onLockResult(Key key, CasOutcome<LockResult> outcome) {
            switch (outcome) {
                case CasOutcome.Done<LockResult> done -> {
                    switch (done.result()) {
                        case LockResult.Acquired held -> found.put(key, held.previous());
                        case LockResult.Conflict another -> {
                            isHeldByAnother = true;
                            resolveLock(key, another.lock());
                        }
                        case LockResult.TooLarge ignored ->
                            fail(
                                    key,
                                    new Failure.BadRequest(
                                            "the value of " + key + " is too large for a multi-key transaction"));
                    }
                }
                case CasOutcome.Failed<LockResult> failed -> {
                    if (failed.failure().effect() == Effect.UNKNOWN) {
                        // A plain write overwrote the lock, or the deadline has passed.
                        mustRestart = true;
                    } else {
                        fail(key, failed.failure());
                    }
                }
            }
        }

        /** Fails the requests that use this key. The transaction restarts without them. */
        private void fail(Key key, Failure reason) {
            mustRestart = true;
            calls.stream().filter(call -> call.keys().contains(key)).forEach(call -> call.fail(reason));
        }

        private void onAllLockResults(int tried) {
            if (mustRestart) {
                // Include keys whose lock attempt had an unknown outcome.
                release(keys.subList(0, tried));
                start();
            } else if (isHeldByAnother) {
                // To avoid deadlock, never wait for a key while holding a later one. Retry with fewer keys, locked in
                // order.
                release(keys.stream().filter(found::containsKey).toList());
                slotState.sequentialRuns = SEQUENTIAL_RUNS_AFTER_CONFLICT;
                end();
            } else if (tried == keys.size()) {
                // A key that was locked last and on its own needs no validation.
                validateLocks(wasLastLockedAlone ? tried - 1 : tried);
            } else {
                acquireLocks(tried, tried + 1, true);
            }
        }

        private void validateLocks(int count) {
            outstanding = count;
            if (count == 0) {
                apply();
                return;
            }
            for (Key key : keys.subList(0, count)) {
                change(key, slotState.level, deadlineNanos, new TransactionSteps.Validate(transactionId), outcome -> {
                    mustRestart |= !(outcome instanceof CasOutcome.Done<Boolean> done && done.result());
                    if (--outstanding > 0) {
                        return;
                    }
                    if (mustRestart) {
                        release(keys);
                        start();
                    } else {
                        apply();
                    }
                });
            }
        }

        /** Applies the requests in order, up to the time and size limits. */
        private void apply() {
            long wallMillis = context.wallMillis();
            Map<Key, Cell> held = new HashMap<>(found);
            Map<Key, Cell.@Nullable Live> next = new LinkedHashMap<>();
            List<TransactionCall<?>> applied = new ArrayList<>();
            long untilNanos = context.now() + MAX_APPLY_NANOS;
            for (TransactionCall<?> call : calls) {
                if (!applied.isEmpty() && hasPassed(untilNanos)) {
                    break;
                }
                if (expireIfOverdue(call)) {
                    continue;
                }
                Map<Key, Cell.@Nullable Live> changed = call.apply(held, wallMillis, context.limits());
                Failure rejection = rejection(changed, held);
                if (rejection != null) {
                    call.fail(rejection);
                    continue;
                }
                Map<Key, Cell.@Nullable Live> combined = new LinkedHashMap<>(next);
                combined.putAll(changed);
                if (!next.isEmpty() && TransactionDecision.maxEncodedBytes(combined) > Limits.VALUE_CEILING_BYTES) {
                    break;
                }
                next = combined;
                changed.forEach((key, state) -> held.put(
                        key,
                        state == null
                                ? new Cell.Tombstone(context.hybridClock().stamp())
                                : new Cell.Live(
                                        context.hybridClock().stamp(), state.expiresAtMillis(), state.value())));
                call.setInDoubt(!changed.isEmpty());
                applied.add(call);
            }
            if (next.isEmpty()) {
                release(keys);
                applied.forEach(call -> call.complete(transactionId, 0));
                end();
            } else {
                decide(new TransactionDecision(transactionId, next), applied);
            }
        }

        private void decide(TransactionDecision decision, List<TransactionCall<?>> applied) {
            byte[] value = decision.value();
            TransactionSteps.Decide decide = new TransactionSteps.Decide(transactionId, slotState.lastDecision, value);
            change(slotState.key, slotState.level, deadlineNanos, decide, outcome -> {
                switch (outcome) {
                    case CasOutcome.Done<Boolean> done
                    when done.result() -> {
                        slotState.isLastDecisionFinished = false;
                        applied.forEach(call -> call.complete(transactionId, done.holders()));
                        release(keys.stream()
                                .filter(key -> !decision.newValues().containsKey(key))
                                .toList());
                        finish(decision, slotState.level, isFinished -> {
                            slotState.isLastDecisionFinished = isFinished;
                            slotState.lastDecision = value;
                            end();
                        });
                    }
                    case CasOutcome.Done<Boolean> ignored -> {
                        // A waiter has aborted the transaction.
                        slotState.isLastDecisionFinished = false;
                        applied.forEach(call -> call.setInDoubt(false));
                        release(keys);
                        end();
                    }
                    case CasOutcome.Failed<Boolean> failed -> {
                        slotState.isLastDecisionFinished = false;
                        if (failed.failure().effect() == Effect.NONE) {
                            applied.forEach(call -> call.setInDoubt(false));
                            release(keys);
                        }
                        applied.forEach(call -> call.fail(failed.failure()));
                        end();
                    }
                }
            });
        }

        /** Releases locks, restoring the previous values. */
        private void release(List<Key> locked) {
            locked.forEach(key -> TransactionCoordinator.this.release(
                    key, slotState.level, new TransactionSteps.Release(transactionId, null, null), ignored -> {}));
        }

        /** Ends this transaction, and requeues its unfinished requests. */
        private void end() {
            calls.removeIf(TransactionCall::isCompleted);
            ended(slotState, calls);
        }
    }
}
