package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Invariants;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.Deltas;
import io.murmur.quorum.common.QuorumFailures;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/**
 * The second phase of Paxos: a majority stores a proposal. Other nodes receive it as a {@linkplain Deltas delta} if
 * possible.
 *
 * <p>The {@linkplain FastPath near replica} gets the proposal only after another replica has accepted it. Until then, a
 * conditional proposal may be based on a stale cell. Afterwards a majority has promised the ballot, so the proposal
 * needs no condition.
 */
final class AcceptRound extends PaxosRound {

    /** The cell from which to compute a delta; null once the delta has been computed. */
    private @Nullable Cell parent;

    private PeerRequest.@Nullable Accept delta;

    /** Replicas that rejected the ballot and will also reject any duplicate of the request. */
    private int preempted;

    /** Replicas that rejected the request with a transient failure or an unmet condition. */
    private int needingHint;

    /**
     * Creates a round.
     *
     * @param near the replica that accepts last, as a bit mask, or 0 to ask all acceptors concurrently
     * @param parent the cell that the proposal replaces, or null if there is none
     */
    AcceptRound(
            CallContext context,
            Proposer proposer,
            ReplicaPlan plan,
            Consistency level,
            int near,
            long id,
            @Nullable Cell parent) {
        super(context, proposer, plan, level, near, id);
        this.parent = parent;
    }

    private PeerRequest.Accept proposal() {
        return (PeerRequest.Accept) request();
    }

    @Override
    int targets() {
        return acknowledged() == 0 ? acceptors() & ~near() : acceptors();
    }

    @Override
    void sendTo(int replicas) {
        int peers = replicas & ~plan().localMask();
        if (peers != 0 && parent != null) {
            delta = Deltas.encode(proposal(), parent);
            parent = null;
        }
        sendProposal(peers, delta == null ? proposal() : delta);
        sendProposal(replicas & ~peers, proposal());
    }

    private void sendProposal(int replicas, PeerRequest.Accept accept) {
        if (replicas != 0) {
            Invariants.check(acknowledged() != 0 || (replicas & near()) == 0, "the near replica would accept first");
            send(replicas, acknowledged() == 0 ? accept : accept.unconditional());
        }
    }

    @Override
    public void close() {
        super.close();
        delta = null;
    }

    @Override
    boolean countAnswer(int index, PeerReply reply) {
        int replica = 1 << index;
        if (reply instanceof PeerReply.ParentMissing) {
            sendProposal(replica & contacted(), proposal());
        }
        // A replica that is not an acceptor receives the cell as a plain write.
        if (!((replica & acceptors()) != 0
                ? reply instanceof PeerReply.Accepted
                : reply instanceof PeerReply.WriteReply)) {
            return false;
        }
        acknowledge(replica);
        if (!isClosed()) {
            sendTo(near() & possible() & ~contacted());
        }
        return true;
    }

    @Override
    void onRejection(int replica, PeerReply reply) {
        if (reply instanceof PeerReply.BallotRejected rejected) {
            // A rejection because of the slot's promise floor (see CasAcceptor) is not conclusive: the replica may have
            // accepted the cell and forgotten it.
            preempted |= rejected.version().isSynthetic() ? 0 : replica;
            needingHint |= rejected.isBelow(proposal().cell()) ? replica : 0;
        } else if (reply instanceof PeerReply.Refused refused) {
            needingHint |= QuorumFailures.shouldHint(refused.failure()) ? replica : 0;
        }
    }

    /**
     * Returns whether all replies so far reject the proposal and more replies are outstanding. Those are worth a short
     * wait: if all replicas reject the proposal, it certainly had no effect.
     */
    boolean mayAllReject() {
        return preemptingVersion() != null && awaited() != 0 && (contacted() & ~awaited() & ~preempted) == 0;
    }

    /** Returns whether the outstanding replies can show that the proposal is accepted, or that it has no effect. */
    boolean mayStillDecide() {
        return awaited() != 0 && (!cannotSucceed() || mayAllReject());
    }

    /** Returns whether any replica may have accepted the proposal or may still do so. */
    boolean mayBeAccepted() {
        return (contacted() & ~preempted) != 0;
    }

    /** Sends a chosen cell as a plain write to the live replicas that are not acceptors. */
    private void sendToLearners(long deadlineNanos) {
        int learners = plan().all() & ~acceptors();
        if (learners != 0) {
            int alive = learners & context().plans().alive(plan()) & ~acknowledged();
            markFailed(learners);
            reset(alive);
            send(
                    alive,
                    new PeerRequest.Write(
                            id(),
                            plan().epoch(),
                            deadlineNanos,
                            proposal().key(),
                            proposal().cell(),
                            null,
                            PeerRequest.VoteWait.NONE));
        }
    }

    /**
     * Ends a successful round, and ensures that all replicas get the cell. Stores hints: now for replicas that are down
     * or failed, and at the deadline for those that do not reply.
     */
    void propagate() {
        close();
        Cell cell = proposal().cell();
        int recipients = plan().all() & ~plan().localMask();
        if ((recipients & ~acceptors()) != 0) {
            sendToLearners(trace().deadlineNanos());
        }
        if ((recipients & awaited()) != 0) {
            context().lateAcknowledgements().await(this, cell, recipients & awaited(), null);
        }
        storeHints(recipients & (~contacted() | needingHint), cell);
    }
}
