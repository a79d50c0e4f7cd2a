package io.murmur.quorum.transaction;

import io.murmur.cluster.message.TransactionMessage.Verdict;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.NodeId;
import io.murmur.quorum.call.CallContext;
import java.util.Collection;
import java.util.List;

/** Tracks the recent lock conflicts of one request queue, and joins a host's transactions while they last. */
final class Contention {

    /** The number of transactions for which a queue counts as contended after a conflict. */
    private static final int CONTENDED_RUNS = 16;

    /**
     * A request with a shorter timeout joins no host, because it could not outlast the host's failure. The time that a
     * request has left does not matter: competing for the locks would make a slow cluster even slower.
     */
    private static final long MIN_TIMEOUT_TO_JOIN_NANOS = 3 * TransactionGuest.TIMEOUT_NANOS;

    private final CallContext context;
    private final HostSelector hosts;
    private final LockResolver locks;
    private final DecisionRecord record;
    private int remainingRuns;

    /** The time from which a host may be joined, on the monotonic clock. */
    private long nextJoinNanos;

    Contention(CallContext context, HostSelector hosts, LockResolver locks, DecisionRecord record) {
        this.context = context;
        this.hosts = hosts;
        this.locks = locks;
        this.record = record;
        this.nextJoinNanos = context.now();
    }

    boolean isContended() {
        return remainingRuns > 0;
    }

    void recordConflict() {
        remainingRuns = CONTENDED_RUNS;
    }

    /** Counts a transaction towards the end of the contention. */
    void recordRun() {
        remainingRuns = Math.max(0, remainingRuns - 1);
    }

    void reset() {
        remainingRuns = 0;
    }

    /** Prevents joining while a request with a short timeout is queued. */
    void recordRequest(long sinceNanos, long deadlineNanos) {
        if (deadlineNanos - sinceNanos < MIN_TIMEOUT_TO_JOIN_NANOS) {
            nextJoinNanos = TransactionCall.later(nextJoinNanos, deadlineNanos);
        }
    }

    /** Joins another node's transaction if the queue is contended and a host is available, and returns whether it did. */
    boolean tryJoin(Collection<TransactionCall<?>> queue, Runnable onDone) {
        if (!isContended() || context.now() - nextJoinNanos < 0) {
            return false;
        }
        List<Key> keys = TransactionGuest.keysToJoin(queue, record.isCrossSlot());
        if (keys.isEmpty()) {
            return false;
        }
        // Cross-slot requests have no slot in common, so all nodes use the host of slot 0.
        NodeId host = hosts.select(
                record.isCrossSlot() ? List.of(Key.inSlot(record.key().cache(), KeyKind.ENTRY, 0, "host")) : keys,
                record.level());
        if (host == null) {
            return false;
        }
        TransactionGuest.Fence fence = (offer, callback) ->
                locks.fence(offer.decisionKey(), record.level(), offer.transactionId(), null, callback);
        new TransactionGuest(context, hosts, host, queue, fence, verdict -> onVerdict(verdict, onDone))
                .join(keys, record.level(), record.isCrossSlot(), record.latestDeadline(queue));
        return true;
    }

    private void onVerdict(Verdict verdict, Runnable onDone) {
        switch (verdict) {
            case COMMITTED -> recordConflict();
            case COMMITTED_UNCONTENDED, ABORTED -> recordRun();
            case DECLINED -> nextJoinNanos = context.now() + HostSelector.BACKOFF_NANOS;
            case PENDING -> throw new IllegalArgumentException("the verdict is not final");
        }
        onDone.run();
    }
}
