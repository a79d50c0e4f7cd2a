package io.murmur.quorum.transaction;

import io.murmur.cluster.atomic.CasOutcome;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.paxos.TransactionLock;
import io.murmur.quorum.transaction.TransactionSteps.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Runs transaction steps on the shards of their keys, releases locks, and finishes abandoned transactions. */
final class LockResolver {

    /** Maximum number of tracked locks. */
    private static final int MAX_TRACKED = 1 << 12;

    /** Additional time that a cross-slot transaction may take for each of its keys before it is aborted. */
    static final long GRACE_NANOS_PER_KEY = 250_000;

    /** Time for which an undecided transaction may block another operation before it is aborted. */
    private static final long ABORT_AFTER_NANOS = Duration.ofMillis(400).toNanos();

    /**
     * Interval between reads of a blocking transaction's decision. Each read competes with the coordinator's commit.
     */
    private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(50).toNanos();

    /** Identifies a lock. A waiter alternates between two locks of one key if its local replica is stale. */
    private record LockId(Key key, Version transactionId) {}

    /** A lock that is blocking an operation. */
    private static final class BlockingLock {
        private final Version transactionId;
        private final Consistency level;
        private final long sinceNanos;
        private long nextPollNanos;
        private boolean isPolling;
        private @Nullable Version finished;

        private BlockingLock(Version transactionId, Consistency level, long sinceNanos) {
            this.level = level;
            this.transactionId = transactionId;
            this.sinceNanos = sinceNanos;
            this.nextPollNanos = sinceNanos + POLL_INTERVAL_NANOS;
        }
    }

    private final CallContext context;
    private final HostSelector hosts;
    private final Supplier<TransactionRouter> router;

    /** The locks that have recently blocked operations, oldest first. */
    private final Map<LockId, BlockingLock> blockingLocks = new LinkedHashMap<>();

    LockResolver(CallContext context, HostSelector hosts, Supplier<TransactionRouter> router) {
        this.context = context;
        this.hosts = hosts;
        this.router = router;
    }

    <R> void update(
            Key key, Consistency level, long deadlineNanos, UpdateFunction<R> step, Consumer<CasOutcome<R>> callback) {
        router.get().update(key, level, deadlineNanos, step, callback);
    }

    /** Releases locks in the background, restoring the previous values. */
    void restore(Collection<Key> keys, Consistency level, Version transactionId) {
        keys.forEach(
                key -> release(key, level, new TransactionSteps.Release(transactionId, null, null), ignored -> {}));
    }

    /**
     * Aborts a host's transaction if it is undecided, and reports the host's receipts, or none after a failure.
     *
     * @param finished see {@link TransactionSteps.Resolve}
     */
    void fence(
            Key decisionKey,
            Consistency level,
            Version transactionId,
            @Nullable Version finished,
            Consumer<Map<NodeId, Version>> callback) {
        TransactionSteps.Resolve resolve = new TransactionSteps.Resolve(transactionId, true, finished);
        update(decisionKey, level, context.now() + TransactionCall.TIMEOUT_NANOS, resolve, outcome -> {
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

    /**
     * Replaces the remaining locks of a committed transaction with its new values, and reports whether all locks were
     * released.
     */
    void finish(TransactionDecision decision, Consistency level, Consumer<Boolean> callback) {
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
    private void release(Key key, Consistency level, TransactionSteps.Release release, Consumer<Boolean> callback) {
        release(key, level, release, context.now() + TransactionCall.TIMEOUT_NANOS, callback);
    }

    private void release(
            Key key,
            Consistency level,
            TransactionSteps.Release release,
            long deadlineNanos,
            Consumer<Boolean> callback) {
        update(key, level, deadlineNanos, release, outcome -> {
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
    void resolveLock(Key key, TransactionLock lock) {
        LockId id = new LockId(key, lock.transactionId());
        TransactionLock.CrossSlot crossSlot = lock.crossSlot();
        long abortAfterNanos = ABORT_AFTER_NANOS + (crossSlot == null ? 0 : crossSlot.keyCount() * GRACE_NANOS_PER_KEY);
        BlockingLock known = blockingLocks.get(id);
        if (known == null) {
            long waitedNanos = hosts.hasJustFailed(lock.transactionId().node()) ? abortAfterNanos : 0;
            known = new BlockingLock(
                    lock.transactionId(), lock.levelFrom(context.plans().localRegion()), context.now() - waitedNanos);
            known.finished = crossSlot == null ? null : crossSlot.finished();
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
        long overdueNanos = blocking.sinceNanos + abortAfterNanos;
        boolean isOverdue = hasPassed(overdueNanos);
        blocking.nextPollNanos = context.now()
                + (isOverdue ? POLL_INTERVAL_NANOS : Math.min(POLL_INTERVAL_NANOS, overdueNanos - context.now()));
        update(
                TransactionDecision.keyOf(key, lock),
                blocking.level,
                context.now() + TransactionCall.TIMEOUT_NANOS,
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

    private boolean hasPassed(long deadlineNanos) {
        return context.now() - deadlineNanos >= 0;
    }
}
