package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.ChangeFunction;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Level;
import io.murmur.model.NodeId;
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
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;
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
 *
 * <p>After a lock conflict, coordinators stop competing and join the transactions of one replica ({@link HostSelector}).
 * That {@link TransactionHost} collects the changes of its {@link TransactionGuest}s between steps 1 and 2.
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

    /** Maximum number of keys of all requests in one transaction; a single request may have more. */
    static final int MAX_KEYS = 64;

    /**
     * The key limit under contention. It is lower because sequential locking is slow, and waiters abort slow
     * transactions.
     */
    private static final int MAX_SEQUENTIAL_KEYS = 8;

    /** The number of transactions for which a slot counts as contended after a conflict. */
    private static final int CONTENDED_RUNS = 16;

    /**
     * A request with a shorter timeout joins no host, because it could not outlast the host's failure. The time that a
     * request has left does not matter: competing for the locks would make a slow cluster even slower.
     */
    private static final long MIN_TIMEOUT_TO_JOIN_NANOS = 3 * TransactionGuest.TIMEOUT_NANOS;

    /** This coordinator's request queue and last decision for one cache, slot and level. */
    private static final class SlotState {
        private final Key key;
        private final Level level;
        private final Deque<TransactionCall<?>> waiting = new ArrayDeque<>();
        private final TransactionHost host;
        private boolean isBusy;

        /** The number of upcoming transactions that join a host or lock sequentially because of recent contention. */
        private int contendedRuns;

        /** The time from which a host may be joined, on the monotonic clock. */
        private long nextJoinNanos;

        /** The encoded last decision, or null if none exists. */
        private byte @Nullable [] lastDecision;

        /** Whether the cached decision is believed to be current, and all its keys have been released. */
        private boolean isLastDecisionFinished;

        private SlotState(CallContext context, Key key, Level level) {
            this.key = key;
            this.level = level;
            this.host = new TransactionHost(context);
            this.nextJoinNanos = context.now();
        }

        private int maxKeys() {
            return contendedRuns > 0 ? MAX_SEQUENTIAL_KEYS : MAX_KEYS;
        }
    }

    /** Identifies a lock. A waiter alternates between two locks of one key if its local replica is stale. */
    private record LockId(Key key, Version transactionId) {}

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
    private final HostSelector hosts;
    private final Map<Key, SlotState> slotStates = new LinkedHashMap<>();
    /** The locks that have recently blocked operations, oldest first. */
    private final Map<LockId, BlockingLock> blockingLocks = new LinkedHashMap<>();

    public TransactionCoordinator(CallContext context, CasCoordinator atomics) {
        this.context = context;
        this.atomics = atomics;
        this.hosts = new HostSelector(context);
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
        if (!areValid(keys)) {
            throw new IllegalArgumentException("keys must be sorted, distinct and in one cache and slot: " + keys);
        }
        SlotState slotState = slotState(keys.getFirst(), level);
        if (slotState.waiting.size() >= MAX_QUEUED) {
            context.counters().countOverload();
            callback.accept(new CasOutcome.Failed<>(
                    new Failure.Overloaded(MAX_QUEUED + " transactions are already queued for this slot")));
            return;
        }
        long now = context.now();
        long remainingNanos = Math.min(deadlineNanos - now, sinceNanos + TIMEOUT_NANOS - now);
        TransactionCall<R> call = new TransactionCall<>(keys, now + remainingNanos, change, callback);
        call.setDeadlineTimer(context.timers()
                .after(Duration.ofNanos(Math.max(0, remainingNanos)), () -> call.fail(TransactionCall.TIMED_OUT)));
        if (deadlineNanos - sinceNanos < MIN_TIMEOUT_TO_JOIN_NANOS) {
            slotState.nextJoinNanos = later(slotState.nextJoinNanos, deadlineNanos);
        }
        slotState.waiting.add(call);
        startIfIdle(slotState);
    }

    /** Queues another coordinator as a guest of this node's transactions. Ignores a request with invalid keys. */
    public void host(NodeId guest, Join join) {
        if (areValid(join.keys())
                && context.settings().caches().get(join.keys().getFirst().cache()) != null) {
            SlotState slotState = slotState(join.keys().getFirst(), join.isLocal() ? Level.LOCAL_SERIAL : Level.SERIAL);
            slotState.host.add(guest, join);
            startIfIdle(slotState);
        }
    }

    private static boolean areValid(List<Key> keys) {
        Key first = keys.getFirst();
        for (int index = 1; index < keys.size(); index++) {
            Key key = keys.get(index);
            if (key.slot() != first.slot()
                    || !key.cache().equals(first.cache())
                    || key.compareTo(keys.get(index - 1)) <= 0) {
                return false;
            }
        }
        return true;
    }

    private SlotState slotState(Key key, Level level) {
        return slotStates.computeIfAbsent(
                decisionKey(key, context.environment().self(), level),
                decisionKey -> new SlotState(context, decisionKey, level));
    }

    private static Key decisionKey(Key key, NodeId coordinator, Level level) {
        return TransactionDecision.key(key.cache(), key.slot(), coordinator, level.equals(Level.LOCAL_SERIAL));
    }

    private void startIfIdle(SlotState slotState) {
        if (!slotState.isBusy) {
            slotState.isBusy = true;
            startNext(slotState);
        }
    }

    /** Starts a transaction for the queued requests, after recovering the previous decision if necessary. */
    private void startNext(SlotState slotState) {
        slotState.waiting.removeIf(TransactionCall::isCompleted);
        boolean hasGuests = slotState.host.hasGuests();
        if (!hasGuests && slotState.waiting.isEmpty()) {
            slotState.isBusy = false;
            evictIdleSlots();
            return;
        }
        if (!hasGuests && tryJoin(slotState)) {
            return;
        }
        if (!slotState.isLastDecisionFinished) {
            recoverLastDecision(slotState);
        } else if (hasGuests && slotState.host.needsRegistration()) {
            new PendingTransaction(slotState, new ArrayList<>()).registerGuests();
        } else {
            new PendingTransaction(slotState, nextBatch(slotState)).start();
        }
    }

    /** Joins another node's transaction if the slot is contended and a host is available, and returns whether it did. */
    private boolean tryJoin(SlotState slotState) {
        if (slotState.contendedRuns == 0 || !hasPassed(slotState.nextJoinNanos)) {
            return false;
        }
        List<Key> keys = TransactionGuest.keysToJoin(slotState.waiting);
        NodeId host = keys.isEmpty() ? null : hosts.select(keys, slotState.level);
        if (host == null) {
            return false;
        }
        TransactionGuest.Fence fence = (transactionId, callback) -> fence(
                decisionKey(keys.getFirst(), host, slotState.level), slotState.level, transactionId, null, callback);
        new TransactionGuest(context, hosts, host, slotState.waiting, fence, verdict -> onVerdict(slotState, verdict))
                .join(keys, slotState.level, latestDeadline(slotState, slotState.waiting));
        return true;
    }

    private void onVerdict(SlotState slotState, Verdict verdict) {
        switch (verdict) {
            case COMMITTED -> slotState.contendedRuns = CONTENDED_RUNS;
            case COMMITTED_UNCONTENDED, ABORTED -> slotState.contendedRuns--;
            case DECLINED -> slotState.nextJoinNanos = context.now() + HostSelector.BACKOFF_NANOS;
            case PENDING -> throw new IllegalArgumentException("the verdict is not final");
        }
        startNext(slotState);
    }

    /**
     * Implements {@link TransactionGuest.Fence}.
     *
     * @param finished see {@link TransactionSteps.Resolve}
     */
    private void fence(
            Key decisionKey,
            Level level,
            Version transactionId,
            @Nullable Version finished,
            Consumer<Map<NodeId, Version>> callback) {
        TransactionSteps.Resolve resolve = new TransactionSteps.Resolve(transactionId, true, finished);
        change(decisionKey, level, context.now() + TIMEOUT_NANOS, resolve, outcome -> {
            switch (outcome instanceof CasOutcome.Done<Status> done ? done.result() : new Status.Pending()) {
                case Status.Pending ignored -> callback.accept(Map.of());
                case Status.Decided decided ->
                    callback.accept(decided.decision().receipts());
                case Status.Obsolete obsolete ->
                    callback.accept(obsolete.later().receipts());
                case Status.AwaitingPrevious behind ->
                    finish(behind.previous(), level, isFinished -> {
                        if (isFinished) {
                            fence(
                                    decisionKey,
                                    level,
                                    transactionId,
                                    behind.previous().transactionId(),
                                    callback);
                        } else {
                            callback.accept(Map.of());
                        }
                    });
            }
        });
    }

    private static List<TransactionCall<?>> nextBatch(SlotState slotState) {
        int maxKeys = slotState.maxKeys();
        Set<Key> keys = new HashSet<>();
        List<TransactionCall<?>> batch = new ArrayList<>();
        while (batch.size() < TransactionBatch.MAX_CALLS && !slotState.waiting.isEmpty()) {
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
                latestDeadline(slotState, queued),
                (current, wallMillis) -> new ChangeFunction.Step.Keep<>(Optional.ofNullable(current)),
                outcome -> {
                    switch (outcome) {
                        case CasOutcome.Done<Optional<Cell.Live>> done -> {
                            Cell.Live held = done.result().orElse(null);
                            TransactionDecision last = TransactionDecision.of(held);
                            slotState.lastDecision = held == null ? null : held.value();
                            slotState.host.setReceipts(last == null ? Map.of() : last.receipts());
                            if (last == null) {
                                slotState.isLastDecisionFinished = true;
                                startNext(slotState);
                                return;
                            }
                            // Transaction ids must increase, even if the clock was set back during a restart.
                            context.hybridClock().observe(last.transactionId());
                            finish(last, slotState.level, isFinished -> {
                                slotState.isLastDecisionFinished = isFinished;
                                if (isFinished) {
                                    startNext(slotState);
                                } else {
                                    fail(slotState, queued, TransactionCall.TIMED_OUT);
                                }
                            });
                        }
                        case CasOutcome.Failed<Optional<Cell.Live>> failed -> fail(slotState, queued, failed.failure());
                    }
                });
    }

    private void fail(SlotState slotState, List<TransactionCall<?>> calls, Failure failure) {
        slotState.host.declineAll();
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

    /** Returns the latest deadline of these requests and of the waiting guests, or the current time if that is later. */
    private long latestDeadline(SlotState slotState, Collection<TransactionCall<?>> calls) {
        return LongStream.concat(calls.stream().mapToLong(TransactionCall::deadlineNanos), slotState.host.deadlines())
                .reduce(context.now(), TransactionCoordinator::later);
    }

    private static long later(long oneNanos, long otherNanos) {
        return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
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
        LockId id = new LockId(key, lock.transactionId());
        BlockingLock known = blockingLocks.get(id);
        if (known == null) {
            long waitedNanos = hosts.hasJustFailed(lock.transactionId().node()) ? ABORT_AFTER_NANOS : 0;
            known = new BlockingLock(
                    lock.transactionId(), lock.levelFrom(context.plans().localRegion()), context.now() - waitedNanos);
            blockingLocks.put(id, known);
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
        blockingLocks.remove(new LockId(key, blocking.transactionId), blocking);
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

    private boolean hasPassed(long deadlineNanos) {
        return context.now() - deadlineNanos >= 0;
    }

    /**
     * One transaction in flight: locks the keys of its requests, applies the requests, commits, and releases the locks.
     */
    private final class PendingTransaction {

        private final SlotState slotState;
        private final List<TransactionCall<?>> calls;
        private final Map<Key, Cell> found = new HashMap<>();
        private List<Key> keys = List.of();
        private Version transactionId;
        private long deadlineNanos;
        private TransactionHost.Round guests;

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
            this.guests = slotState.host.newRound(transactionId);
        }

        /** Commits receipts for the waiting guests, without locking any key. */
        void registerGuests() {
            deadlineNanos = latestDeadline(slotState, calls);
            decide(slotState.host.registration(transactionId), List.of());
        }

        /** Starts or restarts the transaction. The slot's last decision must be known, and its keys released. */
        void start() {
            calls.removeIf(TransactionCall::isCompleted);
            if (!slotState.host.hasGuests() && calls.isEmpty()) {
                end();
                return;
            }
            transactionId = context.hybridClock().stamp();
            guests = slotState.host.newRound(transactionId);
            deadlineNanos = latestDeadline(slotState, calls);
            Set<Key> needed = new TreeSet<>();
            calls.forEach(call -> needed.addAll(call.keys()));
            slotState.host.addKeysTo(needed, slotState.maxKeys());
            keys = List.copyOf(needed);
            found.clear();
            if (slotState.contendedRuns > 0) {
                slotState.contendedRuns--;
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
            slotState.host.declineAll();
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
                slotState.contendedRuns = CONTENDED_RUNS;
                end();
            } else if (tried == keys.size()) {
                TransactionBatch batch = new TransactionBatch(context, found);
                guests.collect(batch, () -> onGuestsCollected(batch));
            } else {
                acquireLocks(tried, tried + 1, true);
            }
        }

        private void onGuestsCollected(TransactionBatch batch) {
            if (guests.isEmpty()) {
                // A key that was locked last and on its own needs no validation.
                validateLocks(batch, wasLastLockedAlone ? keys.size() - 1 : keys.size());
                return;
            }
            // Like a guest, this node adds the requests that arrived after the locks. They must see any plain write
            // that has replaced a lock since, so all keys are validated.
            int late = batch.coveredPrefix(slotState.waiting, TransactionBatch.MAX_CALLS - calls.size())
                    .size();
            for (int index = 0; index < late; index++) {
                calls.add(slotState.waiting.remove());
            }
            deadlineNanos = later(deadlineNanos, latestDeadline(slotState, calls));
            validateLocks(batch, keys.size());
        }

        private void validateLocks(TransactionBatch batch, int count) {
            outstanding = count;
            if (count == 0) {
                apply(batch);
                return;
            }
            for (Key key : keys.subList(0, count)) {
                change(key, slotState.level, deadlineNanos, new TransactionSteps.Validate(transactionId), outcome -> {
                    mustRestart |= !(outcome instanceof CasOutcome.Done<Boolean> done && done.result());
                    if (--outstanding > 0) {
                        return;
                    }
                    if (mustRestart) {
                        guests.aborted(Verdict.ABORTED);
                        release(keys);
                        start();
                    } else {
                        apply(batch);
                    }
                });
            }
        }

        private void apply(TransactionBatch batch) {
            List<TransactionCall<?>> applied = batch.apply(calls);
            if (batch.newValues().isEmpty()) {
                release(keys);
                complete(applied, 0);
                end();
            } else {
                decide(guests.decision(batch.newValues()), applied);
            }
        }

        private void complete(List<TransactionCall<?>> applied, int holders) {
            guests.committed(applied, holders);
            applied.forEach(call -> call.complete(transactionId, holders));
        }

        private void decide(TransactionDecision decision, List<TransactionCall<?>> applied) {
            byte[] value = decision.value();
            TransactionSteps.Decide decide = new TransactionSteps.Decide(transactionId, slotState.lastDecision, value);
            change(slotState.key, slotState.level, deadlineNanos, decide, outcome -> {
                switch (outcome) {
                    case CasOutcome.Done<Boolean> done
                    when done.result() -> {
                        slotState.isLastDecisionFinished = false;
                        complete(applied, done.holders());
                        release(keys.stream()
                                .filter(key -> !decision.newValues().containsKey(key))
                                .toList());
                        finish(decision, slotState.level, isFinished -> {
                            slotState.isLastDecisionFinished = isFinished;
                            slotState.lastDecision = value;
                            slotState.host.setReceipts(decision.receipts());
                            end();
                        });
                    }
                    case CasOutcome.Done<Boolean> ignored -> {
                        // A waiter has aborted the transaction.
                        guests.aborted(Verdict.ABORTED);
                        slotState.isLastDecisionFinished = false;
                        applied.forEach(call -> call.setInDoubt(false));
                        release(keys);
                        end();
                    }
                    case CasOutcome.Failed<Boolean> failed -> {
                        slotState.isLastDecisionFinished = false;
                        slotState.host.declineAll();
                        if (failed.failure().effect() == Effect.NONE) {
                            guests.aborted(Verdict.DECLINED);
                            applied.forEach(call -> call.setInDoubt(false));
                            release(keys);
                        } else {
                            guests.abandon();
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
