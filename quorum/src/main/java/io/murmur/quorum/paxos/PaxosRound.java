package io.murmur.quorum.paxos;

import io.murmur.model.Consistency;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.PeerRequest.VoteWait;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.call.QuorumRound;
import io.murmur.quorum.call.TraceRecorder;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One phase of Paxos for one key.
 *
 * <p>A round may have a <i>near replica</i> (docs/design/replication.md#one-round-trip), which forms a majority with
 * any other acceptor. Only that replica promises the ballot in a {@link PrepareRound}. An {@link AcceptRound} or a
 * {@link DigestRound} then checks on another acceptor that the near replica's cell was current.
 */
abstract sealed class PaxosRound extends QuorumRound permits PrepareRound, AcceptRound, DigestRound {

    /** Runs a round. */
    interface Proposer {
        TraceRecorder trace();

        /** See {@link PeerRequest.Prepare#age}. */
        @Nullable
        Version age();

        /** Called when the round has counted a reply. */
        void onReply(PeerReply reply);

        void ringChanged();
    }

    private final Proposer proposer;
    private final Consistency level;
    private final int near;
    private @Nullable PeerRequest request;
    private int replied;

    /** @param near the near replica as a bit mask, or 0 for none */
    PaxosRound(CallContext context, Proposer proposer, ReplicaPlan plan, Consistency level, int near, long id) {
        super(context, plan, level, context.plans().alive(plan), id);
        this.proposer = proposer;
        this.level = level;
        this.near = near;
    }

    /** Returns the replicas that should have the request by now. */
    abstract int targets();

    /** Counts a reply other than a rejection. Returns false if it does not answer the request. */
    abstract boolean countAnswer(int index, PeerReply reply);

    /** Sends the request to the live replicas that need it now. */
    final void start(PeerRequest sent) {
        VoteWait wait = plan().staysInRegion(level) ? VoteWait.REGIONAL : VoteWait.ALL;
        Version age = proposer.age();
        request = wait == VoteWait.ALL && age == null ? sent : adapt(sent, wait, age);
        sendTo(targets() & possible());
    }

    private static PeerRequest adapt(PeerRequest request, VoteWait wait, @Nullable Version age) {
        if (request instanceof PeerRequest.Prepare prepare) {
            return prepare.with(wait, age);
        }
        return request instanceof PeerRequest.Accept accept ? accept.with(wait, age) : request;
    }

    void sendTo(int replicas) {
        send(replicas, request());
    }

    final void send(int replicas, PeerRequest sent) {
        send(replicas, sent, proposer.trace().reason());
    }

    /** Counts the reply of the replica with this index. Returns false if it is a duplicate or decides nothing. */
    private boolean count(int index, PeerReply reply) {
        int replica = 1 << index;
        if ((replied & replica) != 0) {
            return false;
        }
        if (reply instanceof PeerReply.BallotRejected rejected) {
            markPreempted(replica, rejected.version());
            onRejection(replica, reply);
        } else if (reply instanceof PeerReply.Refused refused) {
            markFailed(replica);
            recordRejection(refused.failure());
            onRejection(replica, reply);
        } else if (!countAnswer(index, reply)) {
            return false;
        }
        replied |= replica;
        return true;
    }

    void onRejection(int replica, PeerReply reply) {}

    @Override
    protected final void receive(int index, PeerReply reply) {
        if (count(index, reply)) {
            proposer().onReply(reply);
        }
    }

    @Override
    public final void ringChanged() {
        proposer().ringChanged();
    }

    @Override
    protected final TraceRecorder trace() {
        return proposer().trace();
    }

    final Proposer proposer() {
        return proposer;
    }

    final PeerRequest request() {
        return Objects.requireNonNull(request);
    }

    final boolean isSent() {
        return request != null;
    }

    final int near() {
        return near;
    }

    final int acceptors() {
        return plan().acceptors(level);
    }

    /** Returns the acceptors that are down. */
    final int unreachable() {
        return acceptors() & failed() & ~contacted();
    }

    /** Returns whether enough replicas are alive for the level. Call it before {@link #start}. */
    final boolean isAvailable() {
        return rule().isMetBy(possible(), plan());
    }

    /** Returns whether a set of replicas is a majority. A round at ALL waits for more. */
    final boolean isMajority(int replicas) {
        return plan().rule(plan().paxosLevel(level)).isMetBy(replicas, plan());
    }
}
