package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Digest;
import io.murmur.peer.PeerReply;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import org.jspecify.annotations.Nullable;

/** Checks that a cell is still current, without a promise or a write. */
final class DigestRound extends PaxosRound {

    private final @Nullable Cell expected;

    /**
     * Creates a round.
     *
     * @param near the replica on which the cell is known to be settled, as a bit mask. Another acceptor must then have
     *     the same settled cell. If {@code near} is 0, the cell must already be chosen, and a majority must have no
     *     newer one.
     * @param expected the cell, or null for an absent key
     */
    DigestRound(
            CallContext context,
            Proposer proposer,
            ReplicaPlan plan,
            Consistency level,
            int near,
            long id,
            @Nullable Cell expected) {
        super(context, proposer, plan, level, near, id);
        this.expected = expected;
        acknowledge(near);
    }

    @Override
    int targets() {
        return acceptors() & ~near();
    }

    @Override
    boolean countAnswer(int index, PeerReply reply) {
        if (!(reply instanceof PeerReply.DigestReply found)) {
            return false;
        }
        if (isConfirmation(found)) {
            acknowledge(1 << index);
        } else {
            markFailed(1 << index);
        }
        return true;
    }

    private boolean isConfirmation(PeerReply.DigestReply reply) {
        Digest digest = reply.digest();
        return near() != 0
                ? Digest.matches(digest, expected) && reply.settledState() == PeerReply.SettledState.SETTLED
                : digest == null
                        || Digest.matches(digest, expected)
                        || (expected != null && expected.version().isAfter(digest.version()));
    }
}
