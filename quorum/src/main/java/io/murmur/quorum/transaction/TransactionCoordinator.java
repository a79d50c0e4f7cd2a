package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.TransactionFunction;
import io.murmur.cluster.message.TransactionMessage.Join;
import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.quorum.transaction.TransactionSteps.LockResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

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
 *
 * <p>Requests with keys of several slots or caches go to the node's {@link CrossSlotCoordinator}.
 */
public final class TransactionCoordinator {

    /** Maximum number of slots whose last decision is cached. */
    private static final int MAX_TRACKED = 1 << 12;

    /** Additional timeout for each key of a cross-slot request. */
    private static final long TIMEOUT_NANOS_PER_KEY = 1_000_000;

    /** Maximum number of keys of all requests in one transaction; a single request may have more. */
    static final int MAX_KEYS = 64;

    /**
     * The key limit under contention. It is lower because sequential locking is slow, and waiters abort slow
     * transactions.
     */
    private static final int MAX_SEQUENTIAL_KEYS = 8;

    /** This coordinator's request queue and last decision for one cache, slot and level. */
    private final class SlotState {
        private final Consistency level;
        private final Deque<TransactionCall<?>> waiting = new ArrayDeque<>();
        private final DecisionRecord record;
        private final TransactionHost host;
        private final Contention contention;
        private boolean isBusy;

        private SlotState(Key key, Consistency level) {
            this.level = level;
            this.record = new DecisionRecord(context, locks, key, level, false);
            this.host = record.host();
            this.contention = new Contention(context, hosts, locks, record);
        }

        private int maxKeys() {
            return contention.isContended() ? MAX_SEQUENTIAL_KEYS : MAX_KEYS;
        }
    }

    private final CallContext context;
    private final Supplier<TransactionRouter> router;
    private final LockResolver locks;
    private final CrossSlotCoordinator crossSlot;
    private final HostSelector hosts;
    private final Map<Key, SlotState> slotStates = new LinkedHashMap<>();

    public TransactionCoordinator(CallContext context, Supplier<TransactionRouter> router) {
        this.context = context;
        this.router = router;
        this.hosts = new HostSelector(context);
        this.locks = new LockResolver(context, hosts, router);
        this.crossSlot = new CrossSlotCoordinator(context, hosts, locks);
    }

    /**
     * Queues a transaction that changes several keys atomically.
     *
     * @param keys sorted, distinct keys
     * @param level SERIAL or LOCAL_SERIAL
     */
    public <R> void transact(
            List<Key> keys,
            Consistency level,
            long sinceNanos,
            long deadlineNanos,
            TransactionFunction<R> change,
            Consumer<CasOutcome<R>> callback) {
        if (!areSorted(keys)) {
            throw new IllegalArgumentException("keys must be sorted and distinct: " + keys);
        }
        if (!areInOneSlot(keys)) {
            long timeoutNanos = Math.min(
                    deadlineNanos - sinceNanos, TransactionCall.TIMEOUT_NANOS + keys.size() * TIMEOUT_NANOS_PER_KEY);
            router.get().transactAcrossSlots(keys, level, sinceNanos + timeoutNanos, change, callback);
            return;
        }
        SlotState slotState = slotState(keys.getFirst(), level);
        if (slotState.waiting.size() >= TransactionCall.MAX_QUEUED) {
            context.counters().increment(QuorumCounter.OVERLOADED);
            callback.accept(new CasOutcome.Failed<>(new Failure.Overloaded(
                    TransactionCall.MAX_QUEUED + " transactions are already queued for this slot")));
            return;
        }
        long timeoutNanos = Math.min(deadlineNanos - sinceNanos, TransactionCall.TIMEOUT_NANOS);
        slotState.contention.recordRequest(sinceNanos, deadlineNanos);
        slotState.waiting.add(new TransactionCall<>(
                context,
                keys,
                sinceNanos + timeoutNanos,
                change,
                callback,
                () -> router.get().transactAcrossSlots(keys, level, sinceNanos + timeoutNanos, change, callback)));
        startIfIdle(slotState);
    }

    /** Serves {@link TransactionRouter#transactAcrossSlots}. Only one shard of a node may receive these requests. */
    public <R> void transactAcrossSlots(
            List<Key> keys,
            Consistency level,
            long deadlineNanos,
            TransactionFunction<R> change,
            Consumer<CasOutcome<R>> callback) {
        crossSlot.submit(new TransactionCall<>(context, keys, deadlineNanos, change, callback, null), level);
    }

    /** Queues another coordinator as a guest of this node's transactions. Ignores a request with invalid keys. */
    public void host(NodeId guest, Join join) {
        List<Key> keys = join.keys();
        Consistency level = join.isLocal() ? Consistency.LOCAL_SERIAL : Consistency.SERIAL;
        if (!areSorted(keys)) {
            return;
        }
        if (join.isCrossSlot()) {
            crossSlot.host(guest, join, level);
        } else if (areInOneSlot(keys)
                && context.settings().caches().get(keys.getFirst().cache()) != null) {
            SlotState slotState = slotState(keys.getFirst(), level);
            slotState.host.add(guest, join);
            startIfIdle(slotState);
        }
    }

    private static boolean areSorted(List<Key> keys) {
        for (int index = 1; index < keys.size(); index++) {
            if (keys.get(index).compareTo(keys.get(index - 1)) <= 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether sorted keys belong to one slot of one cache. */
    private static boolean areInOneSlot(List<Key> keys) {
        return keys.getFirst().slot() == keys.getLast().slot()
                && keys.getFirst().cache().equals(keys.getLast().cache());
    }

    private SlotState slotState(Key key, Consistency level) {
        return slotStates.computeIfAbsent(
                decisionKey(key, context.environment().self(), level),
                decisionKey -> new SlotState(decisionKey, level));
    }

    private static Key decisionKey(Key key, NodeId coordinator, Consistency level) {
        return TransactionDecision.key(key.cache(), key.slot(), coordinator, level.equals(Consistency.LOCAL_SERIAL));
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
        if (!hasGuests && slotState.contention.tryJoin(slotState.waiting, () -> startNext(slotState))) {
            return;
        }
        if (!slotState.record.isFinished()) {
            recoverLastDecision(slotState);
        } else if (hasGuests && slotState.host.needsRegistration()) {
            slotState.record.commitEmpty(slotState.record.latestDeadline(List.of()), () -> startNext(slotState));
        } else {
            new PendingTransaction(slotState, nextBatch(slotState)).start();
        }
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
        slotState.record.recover(slotState.record.latestDeadline(queued), failure -> {
            if (failure != null) {
                slotState.host.declineAll();
                queued.forEach(call -> call.fail(failure));
            }
            startNext(slotState);
        });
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

    private void evictIdleSlots() {
        Iterator<SlotState> oldest = slotStates.values().iterator();
        while (slotStates.size() > MAX_TRACKED && oldest.hasNext()) {
            if (!oldest.next().isBusy) {
                oldest.remove();
            }
        }
    }

    /** Tries to resolve a lock that blocks an operation. Call it repeatedly while the key is locked. */
    public void resolveLock(Key key, TransactionLock lock) {
        locks.resolveLock(key, lock);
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
        private boolean isHeldAcrossSlots;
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
            this.transactionId = Version.ZERO;
            this.guests = slotState.host.newRound(transactionId);
        }

        /** Starts or restarts the transaction. The slot's last decision must be known, and its keys released. */
        void start() {
            calls.removeIf(TransactionCall::isCompleted);
            if (!slotState.host.hasGuests() && calls.isEmpty()) {
                end();
                return;
            }
            transactionId = slotState.record.nextId();
            guests = slotState.host.newRound(transactionId);
            deadlineNanos = slotState.record.latestDeadline(calls);
            Set<Key> needed = new TreeSet<>();
            calls.forEach(call -> needed.addAll(call.keys()));
            slotState.host.addKeysTo(needed, slotState.maxKeys());
            keys = List.copyOf(needed);
            found.clear();
            if (slotState.contention.isContended()) {
                slotState.contention.recordRun();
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
            String region = slotState.record.region();
            for (Key key : keys.subList(from, to)) {
                locks.update(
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
                            isHeldAcrossSlots |= another.lock().crossSlot() != null;
                            resolveLock(key, another.lock());
                        }
                        case LockResult.TooLarge ignored -> fail(key, LockResult.TooLarge.failure(key));
                        case LockResult.Changed ignored -> mustRestart = true;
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
                if (isHeldAcrossSlots && crossSlot.rejection(keys) == null) {
                    // Cross-slot transactions do not lock in key order, so compete with them under their rules.
                    slotState.host.declineAll();
                    calls.forEach(TransactionCall::transferToCrossSlot);
                } else {
                    slotState.contention.recordConflict();
                }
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
            deadlineNanos = TransactionCall.later(deadlineNanos, slotState.record.latestDeadline(calls));
            validateLocks(batch, keys.size());
        }

        private void validateLocks(TransactionBatch batch, int count) {
            outstanding = count;
            if (count == 0) {
                apply(batch);
                return;
            }
            for (Key key : keys.subList(0, count)) {
                locks.update(
                        key, slotState.level, deadlineNanos, new TransactionSteps.Validate(transactionId), outcome -> {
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
            slotState.record.commit(batch, guests, batch.apply(calls), keys, deadlineNanos, this::end);
        }

        private void release(List<Key> locked) {
            locks.restore(locked, slotState.level, transactionId);
        }

        /** Ends this transaction, and requeues its unfinished requests. */
        private void end() {
            calls.removeIf(TransactionCall::isCompleted);
            ended(slotState, calls);
        }
    }
}
