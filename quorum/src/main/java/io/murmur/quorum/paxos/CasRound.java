package io.murmur.quorum.paxos;

import io.murmur.cluster.Timers.Timer;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Failure.Effect;
import io.murmur.quorum.call.BatchMasks;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.common.Deltas;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.QuorumRule;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.plan.ResponseTracker;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One round trip of an atomic operation: sends a request to all live replicas and collects their replies. Sets of replicas
 * are bit masks of indexes in the plan.
 */
final class CasRound {

    private final ReplicaPlan plan;
    private final ResponseTracker responses;
    private final long startedNanos;
    /** The promises received; empty in the accept phase. */
    private @Nullable PrepareResponses promised;

    private final CallContext context;
    private final QuorumRule rule;
    private final Consistency level;

    /** Replicas that take no part in this phase, and only receive its result: other regions' at LOCAL_SERIAL. */
    private final int learners;

    private final int alive;

    /** The replica that gets the request separately: the local one, or the near replica of {@link FastPath}; or 0. */
    private final int near;

    private @Nullable PeerRequest request;

    /** The parent of the proposed cell, or null if there is none. */
    private @Nullable Cell parent;

    /** The request as other nodes first receive it, which may have a delta. */
    private @Nullable PeerRequest remoteRequest;

    /** The digest that confirms the near replica's cell; used only with a digest request. */
    private @Nullable Digest expected;

    /** The former replicas whose links are outstanding; null until they are asked. */
    private @Nullable Set<NodeId> formerReplicas;

    private int contacted;
    private int replied;
    /** Replicas that rejected the ballot and will also reject any duplicate of the request. */
    private int preempted;
    /** Replicas that rejected the request with a transient failure or an unmet condition, and need a hint. */
    private int rejecting;

    private @Nullable Version preemptingVersion;
    private @Nullable Failure rejection;
    private long rejectionEpoch;
    private boolean isReserved;

    /**
     * Creates a Paxos phase, without sending its request.
     *
     * @param alive the replicas that are alive
     * @param nearIndex the index of the replica for {@link #sendToNear}, or -1 for none
     */
    CasRound(CallContext context, ReplicaPlan plan, Consistency level, int alive, int nearIndex, long startedNanos) {
        this.context = context;
        this.plan = plan;
        this.rule = plan.rule(level);
        this.level = level;
        this.learners = level.equals(Consistency.LOCAL_SERIAL) ? plan.remoteReplicas() : 0;
        this.responses = new ResponseTracker(plan, rule, alive);
        this.startedNanos = startedNanos;

        this.alive = alive & ~learners;
        this.near = nearIndex < 0 ? 0 : alive & (1 << nearIndex);
    }

    ReplicaPlan plan() {
        return plan;
    }

    ResponseTracker responses() {
        return responses;
    }

    long startedNanos() {
        return startedNanos;
    }

    PrepareResponses promised() {
        if (promised == null) {
            promised = new PrepareResponses(plan.size());
        }
        return promised;
    }

    /** Returns whether a set of replicas is a majority. A round at ALL waits for more. */
    boolean isMajority(int replicas) {
        return plan.rule(plan.paxosLevel(level)).isMetBy(replicas, plan);
    }

    /** Returns whether the promises contain the replicas' records from this version on. */
    boolean hasRecordsSince(Version version) {
        return request instanceof PeerRequest.Prepare prepare
                && prepare.since() != null
                && !prepare.since().isAfter(version);
    }

    /** Returns whether the replicas were asked to search for this id. */
    boolean hasSearchedFor(Version id) {
        return request instanceof PeerRequest.Prepare prepare
                && prepare.operations().contains(id);
    }

    /** Returns whether no cell from this version on can have been accepted under an earlier ring. */
    boolean hasSameOwnersSince(Version version) {
        return version.wallMillis()
                > context.plans().lastRingChangeMillis() + context.hybridClock().maxSkewMillis();
    }

    /** Records that a batch has sent this round's request, and that {@code holders} have accepted it. */
    void sentInBatch(PeerRequest sent, int holders) {
        request = sent;
        contacted = isConditional() && holders == 0 ? alive & ~plan.localMask() : alive;
        replied = holders;
        BatchMasks.forEach(holders, responses::acknowledge);
    }

    /** Returns whether a replica is down, and the local replica and one peer are the only majority that is left. */
    boolean isLastPair() {
        return unreachable() != 0
                && Integer.bitCount(alive) == 2
                && (alive & plan.localMask()) != 0
                && isMajority(alive);
    }

    boolean isSent() {
        return request != null;
    }

    /** Returns whether a replica has not replied to this round's request yet. */
    boolean awaitsReplies() {
        return (contacted & ~replied) != 0;
    }

    /** Lets the peers receive this round's proposal as a delta from a cell. */
    void setParent(@Nullable Cell cell) {
        parent = cell;
    }

    /** Sends this round's request to the live acceptors other than the near replica. */
    void sendToPeers(TraceRecorder trace, PeerRequest sent) {
        request = sent;
        remoteRequest = sent instanceof PeerRequest.Accept accept ? Deltas.encode(accept, parent) : sent;
        contacted = alive & ~near;
        for (int left = contacted; left != 0; left &= left - 1) {
            send(trace, Integer.numberOfTrailingZeros(left), false);
        }
    }

    /** Sends the request to the near replica, if any. The local one may reply before this method returns. */
    void sendToNear(TraceRecorder trace) {
        if (near != 0) {
            contacted |= near;
            send(trace, Integer.numberOfTrailingZeros(near), near == plan.localMask());
        }
    }

    private void send(TraceRecorder trace, int index, boolean isWhole) {
        PeerRequest sent = isWhole || remoteRequest == null ? Objects.requireNonNull(request) : remoteRequest;
        if (near == (1 << index) && sent instanceof PeerRequest.Accept accept) {
            sent = accept.unconditional();
        }
        context.requests().send(trace, plan, index, sent, trace.reason());
    }

    /**
     * Asks the key's former replicas, once per prepare phase, for the links that its new replicas did not receive with
     * the cells. Returns whether a reply is outstanding.
     */
    boolean askFormerReplicas() {
        if (formerReplicas == null && request instanceof PeerRequest.Prepare prepare) {
            PeerRequest query = new PeerRequest.Prepare(
                    prepare.id(),
                    prepare.epoch(),
                    prepare.deadlineNanos(),
                    prepare.key(),
                    Version.ZERO,
                    prepare.since());
            formerReplicas = context.plans().formerReplicas(prepare.key(), plan);
            formerReplicas.forEach(node -> context.environment().network().send(node, query));
        }
        return formerReplicas != null && !formerReplicas.isEmpty();
    }

    /** Records the reply of a former replica. Returns false if none was expected from that node. */
    boolean recordLinks(NodeId from, PeerReply reply) {
        boolean isExpected = formerReplicas != null && formerReplicas.remove(from);
        if (isExpected && reply instanceof PeerReply.Promised answer) {
            promised().addLinks(answer.links());
        }
        return isExpected;
    }

    /** Asks only the near replica for a promise. */
    void prepareNear(TraceRecorder trace, PeerRequest.Prepare prepare) {
        request = prepare;
        sendToNear(trace);
    }

    /**
     * Returns whether a peer has accepted a proposal that the near replica has not received yet. Until a peer does, a
     * conditional proposal may be based on a stale cell, and must not be stored.
     */
    boolean canNearAccept() {
        return request instanceof PeerRequest.Accept && responses.acknowledged() != 0 && (near & ~contacted) != 0;
    }

    /** Returns whether this round has sent a conditional accept request. */
    boolean isConditional() {
        return request instanceof PeerRequest.Accept accept && accept.basis() != null;
    }

    /** Asks the peers whether they hold the same settled cell as the near replica. */
    void confirm(TraceRecorder trace, PeerRequest.ReadDigest read, @Nullable Cell cell) {
        expected = cell == null ? null : Digest.of(cell);
        BatchMasks.forEach(near, responses::acknowledge);
        sendToPeers(trace, read);
    }

    /** Records a reply. Returns false if it is a duplicate, asks for the whole cell, or does not belong to this phase. */
    boolean recordReply(TraceRecorder trace, int index, PeerReply reply) {
        int bit = 1 << index;
        if ((replied & bit) != 0) {
            return false;
        }
        switch (reply) {
            case PeerReply.Promised promise -> {
                if (!(request instanceof PeerRequest.Prepare)) {
                    return false;
                }
                promised().add(index, promise);
                responses.acknowledge(index);
            }
            case PeerReply.Accepted ignored -> {
                if (!(request instanceof PeerRequest.Accept)) {
                    return false;
                }
                responses.acknowledge(index);
            }
            case PeerReply.BallotRejected rejected -> {
                // A rejection based on the promise floor is not conclusive: the replica may have accepted the cell and
                // forgotten it.
                preempted |= rejected.version().isSynthetic() ? 0 : bit;
                rejecting |= request instanceof PeerRequest.Accept accept && rejected.isBelow(accept.cell()) ? bit : 0;
                responses.markFailed(index);
                isReserved |= rejected.isReserved();
                if (preemptingVersion == null || rejected.version().isAfter(preemptingVersion)) {
                    preemptingVersion = rejected.version();
                }
            }
            case PeerReply.Refused rejected -> {
                rejected(bit, rejected);
                responses.markFailed(index);
            }
            // A batch acknowledges a proposal like a write.
            case PeerReply.WriteReply ignored -> {
                if (!(request instanceof PeerRequest.Accept)) {
                    return false;
                }
                responses.acknowledge(index);
            }
            case PeerReply.ParentMissing ignored -> {
                if ((contacted & bit) != 0) {
                    send(trace, index, true);
                }
                return false;
            }
            case PeerReply.HintStored ignored -> {
                return false;
            }
            case PeerReply.DuplicateWrite ignored -> {
                return false;
            }
            case PeerReply.ReadReply ignored -> {
                return false;
            }
            case PeerReply.DigestReply found -> {
                if (!(request instanceof PeerRequest.ReadDigest)) {
                    return false;
                }
                if (Objects.equals(found.digest(), expected)
                        && found.settledState() == PeerReply.SettledState.SETTLED) {
                    responses.acknowledge(index);
                }
            }
        }
        replied |= bit;
        return true;
    }

    private void rejected(int bit, PeerReply.Refused reply) {
        if (reply.failure() instanceof Failure.StaleRing) {
            // The replica may have accepted a duplicate of this request under the previous ring.
            rejectionEpoch = Math.max(rejectionEpoch, reply.epoch());
        } else if (QuorumFailures.shouldHint(reply.failure())) {
            rejecting |= bit;
        }
        rejection = QuorumFailures.mostRelevant(rejection, reply.failure());
    }

    /** Returns the highest version that caused a replica to reject the ballot, or null if none did. */
    @Nullable
    Version preemptingVersion() {
        return preemptingVersion;
    }

    /** Returns whether a replica that rejected the ballot will give the next one a turn between transactions. */
    boolean isReserved() {
        return isReserved;
    }

    /** Returns whether a replica rejected the request because of a ring that this node does not have yet. */
    boolean isAwaitingNewerRing() {
        return context.plans().isAwaitingRing(plan, rejectionEpoch);
    }

    /**
     * Returns whether all replies so far reject the proposal and more are outstanding. These are worth a short wait: if
     * all replicas reject the proposal, it certainly had no effect.
     */
    boolean mayAllReject() {
        return request instanceof PeerRequest.Accept
                && preemptingVersion != null
                && awaitsReplies()
                && (replied & ~preempted) == 0;
    }

    /** Returns whether the outstanding replies can show that the proposal is accepted, or that it has no effect. */
    boolean mayStillDecide() {
        return awaitsReplies() && (!responses.cannotSucceed() || mayAllReject());
    }

    /** Returns whether any replica may have accepted the proposal or may still do so. */
    boolean mayBeAccepted() {
        return (contacted & ~preempted) != 0;
    }

    @Nullable
    Timer scheduleLivenessRetry(long deadlineNanos, Runnable retry) {
        return context.plans().scheduleLivenessRetry(deadlineNanos, plan, alive | learners, retry);
    }

    int unreachable() {
        return plan.all() & ~alive & ~learners;
    }

    /**
     * Sends the committed cell to the learners as a plain write. Stores hints: now for replicas that are down or
     * failed, and at the deadline for those that do not reply.
     *
     * @return whether late replies to request {@code id} are now awaited
     */
    boolean propagate(long id, TraceRecorder trace, Cell cell) {
        // A transaction's intent would only block the key in other regions.
        int recipients = learners == 0 || TransactionLock.of(cell) != null ? 0 : learners;
        int sent = recipients == 0 ? 0 : recipients & context.plans().alive(plan);
        for (int left = sent; left != 0; left &= left - 1) {
            PeerRequest write = new PeerRequest.Write(id, plan.epoch(), trace.deadlineNanos(), trace.key(), cell);
            context.requests().send(trace, plan, Integer.numberOfTrailingZeros(left), write, trace.reason());
        }
        int silent = (alive & ~replied & ~plan.localMask()) | sent;
        if (silent != 0) {
            context.lateAcknowledgements().await(id, trace, plan, cell, silent, null);
        }
        context.requests()
                .storeHint(trace, plan, (unreachable() | rejecting | (recipients & ~sent)) & ~plan.localMask(), cell);
        return silent != 0;
    }

    /** Returns the replicas whose promise reported exactly this cell. */
    int holdersOf(@Nullable Cell current) {
        return promised().holdersOf(current) & responses.acknowledged();
    }

    /** Returns whether every operation with a higher ballot is certain to see the cell. */
    boolean isSettled(@Nullable Cell current) {
        return rule.isMetBy(promised().settled() & holdersOf(current), plan);
    }

    /**
     * Returns whether the current cell can be returned without an accept phase. It must be settled and must not have
     * just expired: a node with a lagging clock could still see such a value, so a tombstone must replace it.
     */
    boolean canSkipAccept(@Nullable Cell current) {
        return isSettled(current) && !context.limits().expiredWithinClockSkew(current, context.wallMillis());
    }

    Failure unavailable() {
        return new Failure.Unavailable(rule.counted(alive, plan), rule.required(alive, plan));
    }

    Failure timeout(Effect effect) {
        return new Failure.Timeout(responses.counted(), responses.required(), effect);
    }

    /** Returns a replica's rejection, or a timeout if no replica reported one. */
    Failure failure() {
        return rejection == null ? timeout(Effect.NONE) : rejection;
    }
}
