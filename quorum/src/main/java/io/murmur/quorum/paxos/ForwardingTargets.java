package io.murmur.quorum.paxos;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.OperationIds;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the replica to which a shard forwards a key's puts, deletes and reads. A contended key goes to its first live
 * replica, which batches the operations instead of competing with this node. A node that is not a replica forwards to a
 * replica in its own zone, so that the operation needs only one round trip between zones. Any choice is safe, so nodes
 * need not agree.
 */
final class ForwardingTargets {

    private final CallContext context;

    ForwardingTargets(CallContext context) {
        this.context = context;
    }

    /**
     * Returns the replica to forward to, or null. A replica forwards only to replicas that precede it in the plan,
     * which prevents cycles.
     */
    @Nullable
    NodeId choose(ReplicaPlan plan, Consistency level, boolean isContended) {
        int candidates;
        if (isContended) {
            candidates = plan.self() < 0 ? plan.all() : plan.localMask() - 1;
        } else {
            candidates = plan.self() < 0 && FastPath.isPossibleOnReplicas(plan, level) ? plan.localZone() : 0;
        }
        if (candidates == 0
                || !level.equals(Consistency.SERIAL)
                || hasRingChangedRecently()
                || !context.plans().isAvailable(plan, level)) {
            return null;
        }
        int index = context.plans().firstResponsive(plan, candidates);
        return index < 0 ? null : plan.node(index);
    }

    /**
     * Returns whether the ring changed too recently to forward. A forwarded write gets an id, and a new owner may lack
     * the ancestry links that the search for this id needs.
     */
    private boolean hasRingChangedRecently() {
        long ageMillis = context.wallMillis() - context.plans().lastRingChangeMillis();
        return ageMillis <= context.hybridClock().maxSkewMillis() + OperationIds.MAX_BALLOT_LAG_MILLIS;
    }
}
