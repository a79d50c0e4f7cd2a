package io.murmur.quorum.paxos;

import io.murmur.model.Consistency;
import io.murmur.model.Version;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Trace.Reason;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.common.QuorumCounter;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.PaxosHandler;
import io.murmur.spi.timing.WaitCause;

/** Sends a proposal, and completes its operations when a majority has accepted it. */
final class Accepting implements ProposerState.InRound {

    private final CasProposer proposer;
    private final CallContext context;
    private final Proposal proposal;
    private final AcceptRound round;

    /** Whether a replica is down, and the local replica and one peer are the only majority that is left. */
    private final boolean isLastPair;

    /**
     * Creates the accept phase of a proposal.
     *
     * @param near the only replica that has promised the ballot, as a bit mask; ignored unless the proposal is
     *     conditional
     */
    Accepting(CasProposer proposer, Proposal proposal, int near) {
        this.proposer = proposer;
        this.context = proposer.context();
        this.proposal = proposal;
        ReplicaPlan plan = proposer.plan();
        Consistency level = proposer.level();
        int alive = context.plans().alive(plan) & plan.acceptors(level);
        this.isLastPair = alive != plan.acceptors(level)
                && Integer.bitCount(alive) == 2
                && (alive & plan.localMask()) != 0
                && plan.rule(plan.paxosLevel(level)).isMetBy(alive, plan);
        int last = proposal.condition() != null ? near : isLastPair ? plan.localMask() : 0;
        this.round = new AcceptRound(
                context, proposer, plan, level, last, context.calls().nextId(), proposal.parent());
    }

    @Override
    public AcceptRound round() {
        return round;
    }

    @Override
    public Version ballot() {
        return proposal.cell().version();
    }

    Proposal proposal() {
        return proposal;
    }

    /**
     * Sends the proposal. If only the local replica has promised its ballot, first waits until that promise is durable.
     */
    void start() {
        CasTimer timer = proposer.timer();
        timer.allowFor(proposal.cell());
        if (!proposer.tryStart(this)) {
            return;
        }
        PaxosHandler local = context.replica().paxos();
        if (proposal.condition() == null || round.plan().self() < 0 || local.isPromiseDurable(ballot())) {
            send();
            return;
        }
        proposer.trace().startLocalWait(WaitCause.DISK);
        // If the local disk hangs, the peers can still run both phases.
        timer.after(timer.shortTimeoutNanos(proposer.deadlineNanos()), () -> proposer.restart(Reason.REPLACEMENT));
        local.whenPromiseIsDurable(ballot(), () -> {
            if (proposer.isIn(this) && !proposer.expireOverdue(context.now())) {
                proposer.trace().endLocalWait();
                proposer.startTimeout();
                send();
            }
        });
    }

    /**
     * Sends the accept request. If the local replica and one peer are the only majority left, the local replica delays
     * competing requests for the key, and accepts after the peer. Otherwise only one of the two might accept, and after
     * a following plain write, only the replica that is down could know whether the proposal took effect.
     */
    private void send() {
        PeerRequest request = proposal.request(round.id(), round.plan(), proposer.deadlineNanos(), proposer.key());
        if (!isLastPair) {
            round.start(request);
            return;
        }
        proposer.holdKey(ballot());
        context.replica().paxos().findConflict(proposer.key(), ballot(), conflicting -> {
            if (!proposer.isIn(this)) {
                return;
            }
            if (conflicting == null) {
                round.start(request);
            } else {
                proposer.onPreempted(conflicting);
            }
        });
    }

    @Override
    public void advance() {
        if (!round.isMet()) {
            proposer.waitOrAbandon(round);
            return;
        }
        long elapsedNanos = proposer.roundNanos();
        context.times().recordRoundTrip(elapsedNanos);
        context.counters().add(QuorumCounter.CHANGES_IN_ONE_TRIP, proposal.isInOneTrip() ? 1 : 0);
        round.propagate();
        proposer.doubts().clear();
        boolean hadConflict = proposer.timer().hadConflict();
        if (!hadConflict) {
            proposer.shared().contendedKeys().age(proposer.key());
        }
        // After a conditional accept without a next ballot, there is nothing to save: the next operation can use the
        // fast path again.
        if (!hadConflict
                && (proposal.next() != null
                        || (proposal.condition() == null && round.plan().size() > 1))) {
            boolean isBusy = proposal.isFollowUp() || proposal.next() == null;
            PreparedBallot prepared = new PreparedBallot(
                    proposal.cell(), proposal.next(), round.plan().epoch(), proposer.level(), isBusy);
            proposer.shared().preparedBallots().put(proposer.key(), prepared);
        }
        proposer.complete(proposal.operations(), proposal.cell(), round.acknowledged(), elapsedNanos);
        if (!proposal.isBlind()) {
            context.tags().extendRecords(proposer.key(), proposal.cell());
        }
    }
}
