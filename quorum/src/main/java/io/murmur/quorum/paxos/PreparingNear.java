package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Trace.Action;
import io.murmur.protocol.Trace.Reason;
import java.util.List;

/**
 * Asks only the near replica for a promise and its cell. If that replica is slow, the proposer runs both phases on the
 * other replicas.
 */
record PreparingNear(CasProposer proposer, boolean isFollowUp, PrepareRound round, Version ballot)
        implements ProposerState.InRound {

    PreparingNear(CasProposer proposer, int nearIndex, boolean isFollowUp) {
        this(
                proposer,
                isFollowUp,
                new PrepareRound(
                        proposer.context(),
                        proposer,
                        proposer.plan(),
                        proposer.level(),
                        1 << nearIndex,
                        proposer.context().calls().nextId()),
                proposer.context().hybridClock().stamp());
    }

    void start() {
        if (proposer.tryStart(this)) {
            long deadlineNanos = proposer.deadlineNanos();
            proposer.timer().shorten(deadlineNanos, () -> {
                round.context().plans().avoid(round.plan().node(Integer.numberOfTrailingZeros(round.near())));
                proposer.trace().timedOut(Action.PREPARE);
                proposer.restart(Reason.REPLACEMENT);
            });
            List<Version> ids = proposer.queue().ids();
            List<Version> searched = ids.subList(0, Math.min(ids.size(), PeerRequest.MAX_OPERATIONS));
            round.start(new PeerRequest.Prepare(
                    round.id(), round.plan().epoch(), deadlineNanos, proposer.key(), ballot, null, searched, null));
        }
    }

    @Override
    public void advance() {
        Cell cell = round.newest();
        Version preempting =
                cell != null && !ballot.isAfter(cell.version()) ? cell.version() : round.preemptingVersion();
        if (preempting != null) {
            proposer.onPreempted(preempting);
        } else if (round.cannotSucceed()) {
            proposer.restart(Reason.REPLACEMENT);
        } else if (round.isMet() && !proposer.expireOverdue(round.context().now())) {
            PeerReply.Promised promise = round.promised().promises().getFirst();
            FastPath fastPath = proposer.shared().fastPath();
            switch (fastPath.afterPromise(proposer.queue(), round.plan(), ballot, promise, isFollowUp)) {
                case Proposal step -> new Accepting(proposer, step, round.near()).start();
                case FastPath.Confirm step -> new Confirming(proposer, step.batch(), round.near()).start();
                default -> proposer.start();
            }
        }
    }
}
