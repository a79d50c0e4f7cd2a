package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.protocol.Failure;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The first phase of Paxos: a majority, or only the near replica, promises a ballot and returns its cells. If the cells
 * {@linkplain Conflicts conflict}, the round waits for the other replicas to show which side is right.
 */
final class PrepareRound extends PaxosRound {

    private final PrepareResponses promised;

    /** The former replicas that have not yet sent their ancestry links; null until they are asked. */
    private @Nullable Set<NodeId> formerReplicas;

    /** Creates a round. {@code near} is the only replica to ask, as a bit mask, or 0 to ask all acceptors. */
    PrepareRound(CallContext context, Proposer proposer, ReplicaPlan plan, Consistency level, int near, long id) {
        super(context, proposer, plan, level, near, id);
        this.promised = new PrepareResponses(plan.size(), this::isMajority);
    }

    @Override
    int targets() {
        return near() == 0 ? acceptors() : near();
    }

    @Override
    public boolean isQuorum(int replicas) {
        return promised.whyUndecided() == null && isEnough(replicas);
    }

    private boolean isEnough(int replicas) {
        return near() == 0 ? super.isQuorum(replicas) : (replicas & near()) != 0;
    }

    @Override
    public boolean cannotSucceed() {
        return !isEnough(possible()) || (promised.whyUndecided() != null && awaited() == 0);
    }

    @Override
    boolean countAnswer(int index, PeerReply reply) {
        if (reply instanceof PeerReply.Promised promise && !isClosed()) {
            promised.add(index, promise);
            acknowledge(1 << index);
            String problem = promised.whyUndecided();
            if (problem != null) {
                recordRejection(new Failure.StorageFailed(problem, Failure.Effect.NONE));
            }
        }
        return reply instanceof PeerReply.Promised;
    }

    @Override
    protected void receiveFromNonReplica(NodeId from, PeerReply reply) {
        if (formerReplicas != null && formerReplicas.remove(from)) {
            if (reply instanceof PeerReply.Promised answer) {
                promised.addLinks(answer.links());
            }
            proposer().onReply(reply);
        }
    }

    PrepareResponses promised() {
        return promised;
    }

    /** Returns the newest cell of the replicas that have promised, or null if none of them has one. */
    @Nullable
    Cell newest() {
        return promised.newest();
    }

    /** Returns whether the replicas were asked for the key's ancestry and recent cells from this version on. */
    boolean hasRecordsSince(Version version) {
        return request() instanceof PeerRequest.Prepare prepare
                && prepare.since() != null
                && !prepare.since().isAfter(version);
    }

    /** Returns whether the replicas were asked to search for this id. */
    boolean hasSearchedFor(Version id) {
        return request() instanceof PeerRequest.Prepare prepare
                && prepare.operations().contains(id);
    }

    /** Returns whether no cell from this version on can have been accepted under an earlier ring. */
    boolean hasSameOwnersSince(Version version) {
        return version.wallMillis()
                > context().plans().lastRingChangeMillis()
                        + context().hybridClock().maxSkewMillis();
    }

    /**
     * Asks the key's former replicas, once per prepare phase, for the links that its new replicas did not receive with
     * the cells. Returns whether a reply is outstanding.
     */
    boolean askFormerReplicas() {
        if (formerReplicas == null && request() instanceof PeerRequest.Prepare prepare) {
            PeerRequest query = new PeerRequest.Prepare(
                    prepare.id(),
                    prepare.epoch(),
                    prepare.deadlineNanos(),
                    prepare.key(),
                    Version.ZERO,
                    prepare.since());
            formerReplicas = context().plans().formerReplicas(prepare.key(), plan());
            formerReplicas.forEach(node -> context().channels().sendAlone(node, query));
        }
        return formerReplicas != null && !formerReplicas.isEmpty();
    }

    /** Returns the replicas whose promise reported exactly this cell. */
    int holdersOf(@Nullable Cell current) {
        return promised().holdersOf(current) & acknowledged();
    }

    /** Returns whether every operation with a higher ballot is certain to see the cell, and no copy of it is damaged. */
    boolean isSettled(@Nullable Cell current) {
        return isQuorum(promised.settledHoldersOf(current, acknowledged()));
    }

    /**
     * Returns whether the current cell can be returned without an accept phase. It must be settled and must not have
     * just expired: a node with a lagging clock could still see such a value, so a tombstone must replace it.
     */
    boolean canSkipAccept(@Nullable Cell current) {
        return isSettled(current)
                && !context().expiry().needsWrite(current, context().wallMillis());
    }
}
