package io.murmur.membership;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.Ballot;
import io.murmur.peer.RingMessage;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Tracks the voters' responses to one Paxos ballot. Performs no I/O. */
final class BallotAttempt {

    private final Ballot ballot;
    private final List<NodeId> voters;
    private final int quorumSize;
    private final Ring proposed;
    private final Set<NodeId> promised = new LinkedHashSet<>();
    private final Set<NodeId> accepted = new LinkedHashSet<>();
    private final Set<NodeId> preemptedBy = new LinkedHashSet<>();
    private final Set<NodeId> ringSentTo = new LinkedHashSet<>();
    private @Nullable Ballot highestAcceptedBallot;
    private Ring value;
    private boolean isAccepting;

    /**
     * Creates an attempt in Paxos phase 1.
     *
     * @param quorumSize the quorum size; any two quorums must intersect
     * @param proposed the ring to propose, unless a voter reports an accepted ring
     */
    BallotAttempt(Ballot ballot, List<NodeId> voters, int quorumSize, Ring proposed) {
        this.ballot = ballot;
        this.voters = voters;
        this.quorumSize = quorumSize;
        this.proposed = proposed;
        this.value = proposed;
    }

    static int majority(int voters) {
        return voters / 2 + 1;
    }

    long epoch() {
        return proposed.epoch();
    }

    Ballot ballot() {
        return ballot;
    }

    List<NodeId> voters() {
        return voters;
    }

    /** Returns the ring that this node originally proposed. */
    Ring proposed() {
        return proposed;
    }

    /** Returns whether phase 2 has started. */
    boolean isAccepting() {
        return isAccepting;
    }

    /**
     * Returns the ring for phase 2: the accepted ring with the highest ballot among the promises, because it may
     * already be decided, or else the proposed ring.
     */
    Ring value() {
        return value;
    }

    /** Records a promise, and returns true if it completes the phase 1 quorum. */
    boolean promise(NodeId from, RingMessage.Promise promise) {
        if (isAccepting || !matches(promise.epoch(), promise.ballot()) || !voters.contains(from)) {
            return false;
        }
        promised.add(from);
        Ballot acceptedBallot = promise.acceptedIn();
        Ring ring = promise.accepted();
        if (acceptedBallot != null
                && ring != null
                && (highestAcceptedBallot == null || acceptedBallot.compareTo(highestAcceptedBallot) > 0)) {
            highestAcceptedBallot = acceptedBallot;
            value = ring;
        }
        isAccepting = promised.size() >= quorumSize;
        if (isAccepting) {
            ringSentTo.clear();
        }
        return isAccepting;
    }

    /** Records an acceptance, and returns true if it completes the phase 2 quorum. */
    boolean accepted(NodeId from, RingMessage.Accepted reply) {
        if (!isAccepting || !matches(reply.epoch(), reply.ballot()) || !voters.contains(from)) {
            return false;
        }
        return accepted.add(from) && accepted.size() == quorumSize;
    }

    /** Records a rejection in favour of a higher ballot, and returns true if a quorum is no longer possible. */
    boolean preempted(NodeId from, RingMessage.Preempted reply) {
        if (reply.epoch() != epoch() || reply.promised().compareTo(ballot) <= 0 || !voters.contains(from)) {
            return false;
        }
        preemptedBy.add(from);
        return voters.size() - preemptedBy.size() < quorumSize;
    }

    /**
     * Returns whether to send the current ring to a lagging voter. True at most once per voter and phase, to prevent
     * message loops.
     */
    boolean shouldSendRing(NodeId voter) {
        return voters.contains(voter) && ringSentTo.add(voter);
    }

    /** Returns the voters that have not responded. */
    List<NodeId> unresponsive() {
        List<NodeId> unresponsive = new ArrayList<>(voters);
        unresponsive.removeAll(promised);
        unresponsive.removeAll(accepted);
        unresponsive.removeAll(preemptedBy);
        return unresponsive;
    }

    private boolean matches(long epoch, Ballot replyBallot) {
        return epoch == epoch() && ballot.equals(replyBallot);
    }
}
