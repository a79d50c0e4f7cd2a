package io.murmur.quorum.write;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.FallbackNodes;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.Timers.Timer;
import org.jspecify.annotations.Nullable;

/**
 * One round of a plain write: one cell, sent to the replicas of one ring and their fallback nodes, and the replies so
 * far. Only the last round counts. Sets of replicas are bit masks of indexes in the plan.
 */
final class WriteRound extends QuorumRound {

    private final PendingWrite write;
    private final TraceRecorder trace;
    private final Cell cell;
    /** Replicas considered alive at the start of the round. */
    private final int alive;

    /** Null unless the write is sloppy. */
    private final @Nullable FallbackNodes fallbackNodes;

    /** Replicas that hold the cell or a newer one. */
    private int holders;
    /** Replicas that rejected the cell with a transient failure and need a hint. */
    private int rejecting;

    /** The rejecting replicas that are only overloaded. They get the request again if the level needs them. */
    private int overloaded;
    /** Replicas that rejected the cell permanently and must not get a hint. */
    private int excludedFromHints;
    /** Replicas for which a local hint has been requested. */
    private int hinted;
    /** Replicas whose fallback node has stored the cell. */
    private int storedOnFallback;
    /** Replicas whose fallback node has not replied yet. */
    private int awaitingFallback;
    /** The number of durable hints at level ANY. */
    private int hintsStored;

    private int hintsAwaited;

    /** Replicas that no longer know whether they stored this write before their current cell. */
    private int historyUnknown;

    WriteRound(CallContext context, PendingWrite write, ReplicaPlan plan, Cell cell, boolean isSloppy) {
        super(
                context,
                plan,
                write.trace().level(),
                context.plans().alive(plan),
                context.calls().nextId());
        this.write = write;
        this.trace = write.trace();
        this.cell = cell;
        this.alive = possible();
        this.fallbackNodes = isSloppy ? new FallbackNodes(plan, trace.level(), context.plans()::isAlive) : null;
        for (int left = failed(); fallbackNodes != null && left != 0; left &= left - 1) {
            int index = Integer.numberOfTrailingZeros(left);
            if (rule().helps(0, index, plan) && fallbackNodes.choose(index) != null) {
                reset(1 << index);
            }
        }
    }

    @Override
    protected TraceRecorder trace() {
        return trace;
    }

    @Override
    public void ringChanged() {
        write.ringChanged();
    }

    Cell cell() {
        return cell;
    }

    /** Returns the number of acknowledgements that the level needs. */
    int required() {
        return rule().required(acknowledged(), plan());
    }

    boolean isAnyHistoryUnknown() {
        return historyUnknown != 0;
    }

    boolean isAnyHintStored() {
        return hintsStored > 0;
    }

    /** Returns the number of replicas for which only a fallback node holds the cell. */
    int hintedAcks() {
        return Integer.bitCount(storedOnFallback & ~holders);
    }

    /** Returns whether no outstanding reply or hint can satisfy the level. */
    @Override
    public boolean cannotSucceed() {
        return super.cannotSucceed() && hintsAwaited == 0;
    }

    /**
     * Returns whether an earlier attempt of this write may have reached a quorum, counting the replicas that cannot
     * say whether they stored it.
     */
    boolean mayHaveSucceeded() {
        return historyUnknown != 0 && isQuorum(acknowledged() | historyUnknown);
    }

    /** Returns whether outstanding replies can still make {@link #mayHaveSucceeded} true. */
    boolean cannotRuleOutSuccess() {
        return historyUnknown != 0 && isQuorum(possible() | historyUnknown);
    }

    /** Returns whether a quorum has acknowledged the cell or reported a newer one, or still can. */
    boolean canQuorumReply() {
        return isQuorum(possible() | holders);
    }

    /** Returns whether a replica has recovered since this round started. */
    boolean hasReplicaRecovered() {
        return (context().plans().alive(plan()) & ~alive) != 0;
    }

    @Nullable
    Timer scheduleLivenessRetry(Runnable retry) {
        return context().plans().scheduleLivenessRetry(trace.deadlineNanos(), plan(), alive, retry);
    }

    void recordUnreachable() {
        trace.recordUnreachable(plan(), plan().all() & ~alive);
    }

    // ---- sending

    void start() {
        open();
        sendTo(alive, trace.reason());
        if (write.doHintsCount()) {
            hintAndCount(plan().all() & ~alive);
            write.advance();
        }
        for (int left = possible() & ~alive; left != 0 && !isClosed(); left &= left - 1) {
            sendToFallback(Integer.numberOfTrailingZeros(left));
        }
    }

    /** Resends outstanding requests with the same id. */
    void resend() {
        sendTo(alive & ~holders & ~rejecting & ~plan().localMask(), Reason.REPLACEMENT);
        resendToOverloaded();
    }

    boolean needsOverloadedReplicas() {
        return overloaded != 0 && !isQuorum(alive & ~rejecting);
    }

    void resendToOverloaded() {
        int replicas = overloaded & ~holders;
        overloaded = 0;
        rejecting &= ~replicas;
        sendTo(replicas, Reason.REPLACEMENT);
    }

    private void sendTo(int replicas, Reason reason) {
        if (write.isPrepare()) {
            // A clear at LOCAL_QUORUM must not pause the replicas of other regions.
            int paused = trace.level().equals(Consistency.LOCAL_QUORUM)
                    ? replicas & plan().acceptors(Consistency.LOCAL_SERIAL)
                    : replicas;
            send(
                    paused,
                    new PeerRequest.PrepareClear(
                            id(), plan().epoch(), trace.deadlineNanos(), trace.key(), cell.version()),
                    reason);
            return;
        }
        send(
                replicas,
                new PeerRequest.Write(
                        id(),
                        plan().epoch(),
                        trace.deadlineNanos(),
                        trace.key(),
                        cell,
                        write.origin(),
                        fallbackNodes == null ? plan().voteWait(trace.level()) : VoteWait.NONE),
                reason);
    }

    private void sendToFallback(int index) {
        NodeId fallbackNode = fallbackNodes == null ? null : fallbackNodes.of(index);
        if (fallbackNode == null) {
            return;
        }
        NodeId replica = plan().node(index);
        awaitingFallback |= 1 << index;
        if (fallbackNode.equals(context().environment().self())) {
            hinted |= 1 << index;
            storeHints(1 << index, cell, isStored -> onFallbackResult(index, isStored));
        } else {
            transmit(
                    fallbackNode,
                    new PeerRequest.Hint(id(), plan().epoch(), trace.deadlineNanos(), replica, trace.key(), cell),
                    Reason.ABSENCE);
        }
    }

    /**
     * Sends the cell to a new fallback node for each replica in {@code absent}.
     *
     * @return whether a fallback node was found for each of them
     */
    private boolean useFallbacks(int absent) {
        boolean all = true;
        // A local hint may complete synchronously, and end this round.
        for (int index = 0; index < plan().size() && !isClosed(); index++) {
            if ((absent & (1 << index)) != 0) {
                boolean hasFallback =
                        fallbackNodes != null && rule().helps(0, index, plan()) && fallbackNodes.choose(index) != null;
                all &= hasFallback;
                if (hasFallback) {
                    sendToFallback(index);
                }
            }
        }
        return all;
    }

    /** Stores local hints that count towards level ANY. */
    private void hintAndCount(int absent) {
        int indexes = absent & ~hinted & ~plan().localMask();
        hinted |= indexes;
        hintsAwaited += Integer.bitCount(indexes);
        storeHints(indexes, cell, this::onHintResult);
    }

    private void onHintResult(boolean isStored) {
        // Ignore hints of an earlier round, which may hold a different cell.
        if (!isClosed()) {
            hintsAwaited--;
            hintsStored += isStored ? 1 : 0;
            write.advance();
        }
    }

    /**
     * Stores hints for replicas that have not acknowledged the write. A sloppy write sends the hints to fallback nodes.
     * Any other write stores one hint on this node, for the first such replica.
     */
    void hintUnresponsive() {
        int outstanding = plan().all() & ~holders & ~hinted & ~excludedFromHints;
        if (fallbackNodes != null) {
            useFallbacks(outstanding & alive & ~rejecting & ~awaitingFallback & ~storedOnFallback);
        } else if ((outstanding & ~plan().localMask()) != 0) {
            hintAndCount(Integer.lowestOneBit(outstanding & ~plan().localMask()));
        }
    }

    // ---- replies

    @Override
    protected void receive(int index, PeerReply reply) {
        switch (reply) {
            case PeerReply.WriteReply written -> {
                Version higher = written.superseding();
                if (higher == null) {
                    holders |= 1 << index;
                    acknowledge(1 << index);
                } else {
                    superseded(index, higher);
                }
            }
            // The cell is stored, but an atomic operation may have missed it, so it must be restamped above the
            // ballot.
            case PeerReply.BallotRejected preempted -> superseded(index, preempted.version());
            case PeerReply.DuplicateWrite ignored -> {
                holders |= 1 << index;
                historyUnknown |= 1 << index;
                markFailed(1 << index);
            }
            case PeerReply.Refused rejected -> rejected(index, rejected);
            default -> {}
        }
        write.advance();
    }

    private void superseded(int index, Version higher) {
        holders |= 1 << index;
        markPreempted(1 << index, higher);
    }

    private void rejected(int index, PeerReply.Refused reply) {
        int bit = 1 << index;
        recordRejection(reply.failure());
        if (!QuorumFailures.shouldHint(reply.failure())) {
            excludedFromHints |= bit;
            markFailed(1 << index);
            return;
        }
        boolean isFirst = (rejecting & bit) == 0;
        rejecting |= bit;
        if (reply.failure() instanceof Failure.Overloaded && fallbackNodes == null && !write.doHintsCount()) {
            overloaded |= bit;
            return;
        }
        // In a newer ring the node may not be a replica. The next round finds the right replicas.
        boolean mayUseFallback = fallbackNodes != null && !(reply.failure() instanceof Failure.StaleRing);
        if (((storedOnFallback | awaitingFallback) & bit) == 0 && !(isFirst && mayUseFallback && useFallbacks(bit))) {
            markFailed(1 << index);
        }
        if (write.doHintsCount()) {
            hintAndCount(bit);
        }
    }

    @Override
    protected void receiveFromNonReplica(NodeId fallbackNode, PeerReply reply) {
        int index = fallbackNodes == null ? -1 : fallbackNodes.indexOf(fallbackNode);
        if (index >= 0) {
            if (reply instanceof PeerReply.Refused rejected) {
                recordRejection(rejected.failure());
            }
            onFallbackResult(index, reply instanceof PeerReply.HintStored);
        }
    }

    private void onFallbackResult(int index, boolean isStored) {
        int bit = 1 << index;
        if (isClosed() || (awaitingFallback & bit) == 0) {
            return;
        }
        awaitingFallback &= ~bit;
        if (isStored) {
            storedOnFallback |= bit;
            acknowledge(1 << index);
        } else if (!useFallbacks(bit) && (alive & ~rejecting & bit) == 0) {
            markFailed(1 << index);
        }
        write.advance();
    }

    // ---- completion

    /** Returns a replica's rejection or else a timeout, in both cases with an unknown effect. */
    Failure failure() {
        return QuorumFailures.withUnknownEffect(rejection(), timeout(Effect.UNKNOWN));
    }

    /**
     * Ends the last round. Stores hints for replicas that lack the cell, now or when they miss the deadline.
     *
     * @param isExpired whether the deadline has already passed
     */
    void finish(boolean wasSent, boolean isExpired) {
        int missing = wasSent
                ? plan().all() & ~holders & ~excludedFromHints & ~storedOnFallback & ~hinted & ~plan().localMask()
                : 0;
        int outstanding = isExpired ? 0 : missing & ((alive & ~rejecting) | awaitingFallback);
        close();
        if (outstanding != 0) {
            context().lateAcknowledgements().await(this, cell, outstanding, fallbackNodes);
        }
        storeHints(missing & ~outstanding, cell);
    }
}
