package io.murmur.quorum.call;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.spi.timing.WaitCause;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One round trip for one key: sends requests to replicas of one ring, and counts their replies against a consistency
 * level. Reads, writes, repairs and the phases of Paxos are subclasses, which decide what a reply means.
 *
 * <p>Only replies to the same round form a quorum, so an operation starts another round when the ring changes.
 * Duplicate replies count once. Sets of replicas are bit masks of indexes in the plan. Confined to the shard's thread.
 */
public abstract class QuorumRound implements PeerCalls.ReplyHandler {

    /** The state of a round after the replies so far. */
    public enum Outcome {
        /** Undecided: the round waits for further replies, or for a ring that this node is fetching. */
        PENDING,
        /** The acknowledgements meet the level. */
        MET,
        /** The level cannot be met, and the partition's replicas have changed since the round started. */
        RING_CHANGED,
        /** The level cannot be met, and a replica has reported a higher ballot or a newer cell. */
        PREEMPTED,
        /** The level cannot be met, because replicas are down or have rejected the request. */
        FAILED
    }

    /**
     * The reasons why replicas have not acknowledged.
     *
     * @param epoch the highest epoch in a stale-ring rejection
     */
    private record Rejections(
            @Nullable Failure failure, long epoch, @Nullable Version preempting) {
        static final Rejections NONE = new Rejections(null, 0, null);
    }

    private final CallContext context;
    private final ReplicaPlan plan;
    private final QuorumRule rule;
    private final long id;
    private int contacted;
    private int acknowledged;
    private int failed;
    private Rejections rejections = Rejections.NONE;
    private boolean isRegistered;
    private boolean isClosed;

    /**
     * Creates a round, without sending anything.
     *
     * @param alive the replicas that may reply; the others start as failed
     * @param id the id of the round's requests
     */
    protected QuorumRound(CallContext context, ReplicaPlan plan, Consistency level, int alive, long id) {
        this.context = context;
        this.plan = plan;
        this.rule = plan.rule(level);
        this.id = id;
        this.failed = plan.all() & ~alive;
    }

    /** Returns the trace of the operation, which may already have completed. */
    protected abstract TraceRecorder trace();

    /** Handles the reply of the replica with this index. */
    protected abstract void receive(int index, PeerReply reply);

    /** Handles the reply of a node outside the plan: a fallback node or a former replica. */
    protected void receiveFromNonReplica(NodeId from, PeerReply reply) {}

    /** Handles a newer ring, in which the replicas may be the same. Does nothing by default. */
    public void ringChanged() {}

    public final CallContext context() {
        return context;
    }

    public final ReplicaPlan plan() {
        return plan;
    }

    public final QuorumRule rule() {
        return rule;
    }

    public final long id() {
        return id;
    }

    // ---- requests and replies

    /** Starts to receive replies and ring changes. */
    public final void open() {
        Invariants.check(!isClosed, "a round was opened after it had ended");
        isRegistered = true;
        context.calls().register(id, this);
    }

    /** Ends the round. Does nothing if it has ended. */
    public void close() {
        if (isRegistered && !isClosed) {
            context.calls().close(id);
        }
        isClosed = true;
    }

    public final boolean isClosed() {
        return isClosed;
    }

    /** Sends a request to these replicas, and awaits their replies. */
    protected final void send(int replicas, PeerRequest request, Reason reason) {
        if (contacted == 0 && request instanceof PeerRequest.Store) {
            context.beforeSendingChange(request.key(), plan);
        }
        markContacted(replicas);
        for (int left = replicas & ~plan.localMask(); left != 0; left &= left - 1) {
            transmit(plan.node(Integer.numberOfTrailingZeros(left)), request, reason);
        }
        if ((replicas & plan.localMask()) != 0) {
            transmit(plan.node(plan.self()), request, reason);
        }
    }

    /** Records a request in the trace, and passes it to the node's channel. */
    protected void transmit(NodeId node, PeerRequest request, Reason reason) {
        trace().recordRequest(node, request, reason);
        if (node.equals(context.environment().self())) {
            trace().startLocalWait(context.replica().isBlockedByLock(request) ? WaitCause.CONFLICT : WaitCause.DISK);
        }
        context.channels().send(node, request);
    }

    /** Sends a cell to stale replicas. The round receives their replies if {@code requestId} is its own id. */
    protected final void repair(int stale, long requestId, Cell cell, long deadlineNanos, Reason reason) {
        context.counters().add(QuorumCounter.REPAIRS, Integer.bitCount(stale));
        send(
                stale,
                new PeerRequest.Write(
                        requestId,
                        plan.epoch(),
                        deadlineNanos,
                        trace().key(),
                        cell,
                        null,
                        plan.voteWait(trace().level())),
                reason);
    }

    @Override
    public final void onReply(NodeId from, Message.Reply message) {
        if (message instanceof PeerReply reply) {
            recordReply(from, reply, context.now());
            int index = plan.indexOf(from);
            if (index >= 0) {
                receive(index, reply);
            } else {
                receiveFromNonReplica(from, reply);
            }
        }
    }

    /** Records a reply in the trace, before it is counted. */
    protected void recordReply(NodeId from, PeerReply reply, long nowNanos) {
        trace().recordReply(from, reply, nowNanos);
    }

    // ---- counting

    protected final void markContacted(int replicas) {
        contacted |= replicas;
    }

    protected final void acknowledge(int replicas) {
        acknowledged |= replicas;
        failed &= ~replicas;
    }

    /** Counts replicas as failed, unless they have acknowledged. */
    protected final void markFailed(int replicas) {
        failed |= replicas & ~acknowledged;
    }

    /** Forgets that replicas have acknowledged or failed. */
    protected final void reset(int replicas) {
        acknowledged &= ~replicas;
        failed &= ~replicas;
    }

    /** Counts a replica as failed because it has a higher ballot or a newer cell. */
    protected final void markPreempted(int replica, Version higher) {
        markFailed(replica);
        if (rejections.preempting == null || higher.isAfter(rejections.preempting)) {
            rejections = new Rejections(rejections.failure, rejections.epoch, higher);
        }
    }

    /** Records why a node has rejected a request. */
    public final void recordRejection(Failure failure) {
        long epoch = Math.max(rejections.epoch, failure instanceof Failure.StaleRing stale ? stale.epoch() : 0);
        rejections =
                new Rejections(QuorumFailures.mostRelevant(rejections.failure, failure), epoch, rejections.preempting);
    }

    public final int contacted() {
        return contacted;
    }

    public final int acknowledged() {
        return acknowledged;
    }

    /** Returns the replicas that are down, or have replied without an acknowledgement. */
    public final int failed() {
        return failed;
    }

    /** Returns the replicas that were contacted, and have neither acknowledged nor failed. */
    public final int awaited() {
        return contacted & ~acknowledged & ~failed;
    }

    /** Returns the replicas that have acknowledged or still may. */
    public final int possible() {
        return plan.all() & ~failed;
    }

    /** Returns whether the acknowledgements of these replicas would complete the round. */
    public boolean isQuorum(int replicas) {
        return rule.isMetBy(replicas, plan);
    }

    public final boolean isMet() {
        return isQuorum(acknowledged);
    }

    /** Returns whether the level cannot be met, even if all other replicas acknowledge. */
    public boolean cannotSucceed() {
        return !isQuorum(possible());
    }

    /** Returns the outcome of the round, given the replies so far. */
    public final Outcome outcome() {
        if (isMet()) {
            return Outcome.MET;
        } else if (!cannotSucceed()) {
            return Outcome.PENDING;
        } else if (isOutdated()) {
            return Outcome.RING_CHANGED;
        } else if (rejections.preempting != null) {
            return Outcome.PREEMPTED;
        }
        return isAwaitingNewerRing() ? Outcome.PENDING : Outcome.FAILED;
    }

    /** Returns whether the partition's replicas have changed since this round's ring. */
    public final boolean isOutdated() {
        return context.plans().isOutdated(plan);
    }

    /** Returns whether a replica has rejected the request because of a ring that this node does not have yet. */
    public final boolean isAwaitingNewerRing() {
        return context.plans().isAwaitingRing(plan, rejections.epoch);
    }

    /** Returns the highest ballot or cell version that a replica has reported instead of acknowledging, or null. */
    public final @Nullable Version preemptingVersion() {
        return rejections.preempting;
    }

    /** Returns the most relevant failure that a replica has reported, or null. */
    public final @Nullable Failure rejection() {
        return rejections.failure;
    }

    /** Returns the failure of a round that has too few acknowledgements. */
    public final Failure timeout(Effect effect) {
        return new Failure.Timeout(rule.counted(acknowledged, plan), rule.required(acknowledged, plan), effect);
    }

    /** Returns the failure of a round that has only these live replicas. */
    public final Failure unavailable(int alive) {
        return new Failure.Unavailable(rule.counted(alive, plan), rule.required(alive, plan));
    }

    // ---- hints

    /** Stores a hint on this node for each of these replicas that is still in the ring. */
    protected final void storeHints(int replicas, Cell cell) {
        for (int left = replicas; left != 0; left &= left - 1) {
            if (context.ring().member(plan.node(Integer.numberOfTrailingZeros(left))) != null) {
                storeHints(Integer.lowestOneBit(left), cell, isStored -> {});
            }
        }
    }

    /** Stores hints, and reports for each one whether it is durable, possibly before returning. */
    protected final void storeHints(int replicas, Cell cell, Consumer<Boolean> callback) {
        TraceRecorder trace = trace();
        for (int left = replicas; left != 0; left &= left - 1) {
            NodeId target = plan.node(Integer.numberOfTrailingZeros(left));
            trace.recordHintRequest(context.environment().self(), target);
            context.storeHint(target, trace.key(), cell, isStored -> {
                trace.recordHintResult(target, isStored);
                callback.accept(isStored);
            });
        }
    }

    /** Returns the traces of the operations in flight, oldest first. */
    public static List<Trace> inFlightTraces(PeerCalls calls, long nowNanos, int limit) {
        List<TraceRecorder> traces = new ArrayList<>();
        calls.forEach(QuorumRound.class, round -> traces.add(round.trace()));
        return traces.stream()
                .filter(TraceRecorder::isInFlight)
                .sorted(Comparator.comparingLong((TraceRecorder call) -> nowNanos - call.startedNanos())
                        .reversed())
                .limit(limit)
                .map(TraceRecorder::snapshot)
                .toList();
    }
}
