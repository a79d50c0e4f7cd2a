package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Digest;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply.AncestryLink;
import io.murmur.peer.PeerRequest;
import io.murmur.quorum.common.SmallLists;
import io.murmur.quorum.paxos.CasCall.Applied;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cell that the replicas are asked to accept. Its version is the ballot.
 *
 * @param parent the cell to which the operations were applied, or null if the key had none
 * @param operations the operations that complete when a majority has accepted it
 * @param ancestry see {@link PeerRequest.Accept#links}
 * @param condition the digest of the parent, if only the near replica has promised the ballot; otherwise null
 * @param next the ballot to promise together with this cell, or null
 * @param isInOneTrip whether the proposal needed no prepare phase on a majority
 * @param isFollowUp whether this shard has recently run another atomic operation on the key
 */
record Proposal(
        Cell cell,
        @Nullable Cell parent,
        List<Applied<?>> operations,
        List<AncestryLink> ancestry,
        @Nullable Digest condition,
        @Nullable Version next,
        boolean isInOneTrip,
        boolean isFollowUp)
        implements FastPath.Step {

    /** Returns whether all operations are puts and deletes. */
    boolean isBlind() {
        return !SmallLists.any(operations, operation -> operation.call().write() == null);
    }

    PeerRequest.Accept request(long id, ReplicaPlan plan, long deadlineNanos, Key key) {
        return new PeerRequest.Accept(id, plan.epoch(), deadlineNanos, key, cell, ancestry, next, condition, isBlind());
    }
}
