package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.IdempotencyKey;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.replica.OperationIds;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Queues the atomic operations of one key in arrival order. */
final class CasQueue implements WaitRecorder {

    /** Queue length at which operations with an id are rejected, so that one key cannot fill {@code max-pending}. */
    static final int MAX_OPERATIONS = 1024;

    private final CallContext context;
    private final Key key;
    private final CasProposer proposer;

    /** The operations. The list is immutable until it has a second element, which most queues never get. */
    private List<CasCall<?>> waiting = List.of();
    /** Operations that arrived after the current prepare request was sent. */
    private Set<CasCall<?>> lateArrivals = Set.of();
    /** Operations that the current prepare request checks for duplicates. */
    private Set<CasCall<?>> checkedForDuplicates = Set.of();

    private long roundStartedNanos;

    /** Creates an empty queue for the operations of a proposer. */
    CasQueue(CallContext context, Key key, CasProposer proposer) {
        this.context = context;
        this.proposer = proposer;
        this.key = key;
    }

    Key key() {
        return key;
    }

    /** Returns the number of operations, including completed ones that have not been removed. */
    int size() {
        return waiting.size();
    }

    boolean isFull() {
        return waiting.size() >= MAX_OPERATIONS;
    }

    /**
     * Returns the most recently queued operation, or null. Ignores the internal operation that publishes an expiry,
     * because a batch applies it first.
     */
    @Nullable
    CasCall<?> last() {
        int index = waiting.size() - 1;
        while (index >= 0 && waiting.get(index).isExpiry()) {
            index--;
        }
        return index < 0 ? null : waiting.get(index);
    }

    List<CasCall<?>> all() {
        return List.copyOf(waiting);
    }

    boolean hasTransactionStep() {
        return SmallLists.any(waiting, CasCall::isTransactionStep);
    }

    /** Returns whether all operations are puts and deletes. */
    boolean hasOnlyWrites() {
        return !SmallLists.any(waiting, call -> call.write() == null);
    }

    boolean areAllCompleted() {
        return !SmallLists.any(waiting, call -> !call.isCompleted());
    }

    /**
     * Queues an operation.
     *
     * @param isAfterPrepare whether the current prepare request has already been sent
     */
    void add(CasCall<?> call, boolean isAfterPrepare) {
        waiting = SmallLists.add(waiting, call);
        if (isAfterPrepare) {
            lateArrivals = lateArrivals.isEmpty() ? new HashSet<>() : lateArrivals;
            lateArrivals.add(call);
        }
    }

    /** Queues and returns the operation that publishes the expiry of a value. */
    CasCall<Cell> addExpiry(Cell.Live value) {
        CasCall<Cell> call = proposer.shared().expiries().newCall(key, value, proposer);
        add(call, false);
        return call;
    }

    /** Fails an operation, and counts it if its outcome is unknown. */
    void fail(CasCall<?> call, Failure failure) {
        if (!call.isCompleted() && failure.effect() == Effect.UNKNOWN) {
            context.counters().increment(QuorumCounter.CHANGES_UNKNOWN);
        }
        call.fail(failure);
    }

    /** Records, for each operation, the time since its last recorded wait. */
    void recordWait(WaitCause cause, long now) {
        for (int i = 0; i < waiting.size(); i++) {
            waiting.get(i).recordWait(cause, now);
        }
    }

    /** Sets the start of the round whose waits this queue records. */
    void setRoundStartedNanos(long nanos) {
        roundStartedNanos = nanos;
    }

    long roundStartedNanos() {
        return roundStartedNanos;
    }

    /** Records a wait of the operations that were queued when the round started. */
    @Override
    public void addWait(WaitCause cause, long fromNanos, long toNanos) {
        for (int i = 0; i < waiting.size() && waiting.get(i).queuedNanos() - roundStartedNanos <= 0; i++) {
            waiting.get(i).trace().callerWaits().addWait(cause, fromNanos, toNanos);
        }
    }

    void clear() {
        waiting = List.of();
    }

    /** Marks all queued operations as having arrived before the next prepare request. */
    void onRoundStart() {
        lateArrivals = Set.of();
    }

    /** Returns whether an operation was queued before the current prepare request was sent. */
    boolean arrivedBeforePrepare(CasCall<?> call) {
        return !lateArrivals.contains(call);
    }

    /** Returns whether the current round has checked an operation for an earlier attempt. */
    boolean isCheckedForDuplicates(CasCall<?> call) {
        return checkedForDuplicates.contains(call);
    }

    void removeCompleted() {
        if (areAllCompleted()) {
            clear();
        } else if (waiting.size() > 1) {
            waiting.removeIf(CasCall::isCompleted);
        }
    }

    /** Removes completed operations, and returns the oldest remaining one, or null. */
    @Nullable
    CasCall<?> oldestPending() {
        removeCompleted();
        return waiting.isEmpty() ? null : waiting.getFirst();
    }

    /** Returns the latest deadline of the queued operations, or the current time if that is later. */
    long latestDeadlineNanos(long now) {
        long remainingNanos = 0;
        for (int i = 0; i < waiting.size(); i++) {
            remainingNanos = Math.max(remainingNanos, waiting.get(i).trace().deadlineNanos() - now);
        }
        return now + remainingNanos;
    }

    /** Returns whether any operation may have been applied by an earlier attempt. */
    boolean hasPossibleRetry() {
        return SmallLists.any(waiting, CasCall::isPossibleRetry);
    }

    /**
     * Returns the ids of the operations that the next prepare request must check for duplicates, and marks these
     * operations as checked.
     *
     * @param inDoubt operations with an unknown outcome, which are treated as retries
     */
    List<Version> idsToCheck(Set<CasCall<?>> inDoubt) {
        inDoubt.forEach(CasCall::markPossibleRetry);
        checkedForDuplicates = new HashSet<>();
        List<Version> ids = new ArrayList<>();
        for (CasCall<?> call : waiting) {
            IdempotencyKey origin = call.origin();
            if (origin != null && ids.size() < PeerRequest.MAX_OPERATIONS) {
                ids.add(origin.version());
                checkedForDuplicates.add(call);
            }
        }
        return ids;
    }

    /** Returns the ids of the operations. */
    List<Version> ids() {
        List<Version> ids = List.of();
        for (int i = 0; i < waiting.size(); i++) {
            IdempotencyKey origin = waiting.get(i).origin();
            if (origin != null) {
                ids = SmallLists.add(ids, origin.version());
            }
        }
        return ids;
    }

    /** Returns the lowest id for which the promises so far do not show whether it has taken effect, or null. */
    @Nullable
    Version lowestUndecidedId(PrepareRound round) {
        return checkedForDuplicates.stream()
                .filter(call ->
                        !call.isCompleted() && EarlierAttempts.of(call, round) instanceof EarlierAttempts.Unknown)
                .map(call -> Objects.requireNonNull(call.origin()).version())
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    /**
     * Returns whether a ballot that was prepared in advance is high enough for all queued operations. A put or delete
     * needs a recent ballot even if it has no id, or it would lose to earlier plain writes and be evicted early. Any
     * other operation may write a tombstone, whose version must not be so old that it is purged before all replicas
     * have it.
     */
    boolean canUse(Version ballot) {
        long ageMillis = context.wallMillis() - ballot.wallMillis();
        long maxAgeMillis = Math.min(
                PreparedBallot.MAX_AGE_MILLIS, context.settings().minPurgeAge().toMillis() / 2);
        for (CasCall<?> call : waiting) {
            IdempotencyKey origin = call.origin();
            if ((origin != null && !OperationIds.canInclude(origin.version(), ballot))
                    || ageMillis > (call.write() == null ? maxAgeMillis : OperationIds.MAX_BALLOT_LAG_MILLIS)) {
                return false;
            }
        }
        return true;
    }
}
