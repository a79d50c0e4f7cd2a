package io.murmur.quorum.paxos;

import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.quorum.call.CallContext;
import io.murmur.quorum.plan.ReplicaPlan;
import io.murmur.quorum.replica.OperationIds;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the replica to which a shard forwards a key's puts, deletes and reads. A contended key goes to its first live
 * replica, which batches the operations instead of competing with this node. A node that is not a replica uses one in
 * its own zone, which needs only one round trip between zones. Any choice is safe, so nodes need not agree.
 */
final class ForwardingTargets {

    /** Time for which a node that has not completed a forwarded operation gets no others. */
    private static final long AVOID_NANOS = Duration.ofSeconds(1).toNanos();

    private final CallContext context;
    private final Map<NodeId, Long> avoidedUntilNanos = new HashMap<>();

    ForwardingTargets(CallContext context) {
        this.context = context;
    }

    /** Returns the replica to forward to, or null. Replicas forward only to earlier ones, which prevents cycles. */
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
                || plan.ring().version() < ClusterVersion.V6
                || hasRingChangedRecently()
                || !context.plans().isAvailable(plan, level)) {
            return null;
        }
        avoidedUntilNanos.values().removeIf(untilNanos -> context.now() - untilNanos >= 0);
        for (int left = candidates; left != 0; left &= left - 1) {
            NodeId node = plan.node(Integer.numberOfTrailingZeros(left));
            if (context.plans().isAlive(node) && !avoidedUntilNanos.containsKey(node)) {
                return node;
            }
        }
        return null;
    }

    /** A forwarded write gets an id, and a new owner may lack the links that the search for it needs. */
    private boolean hasRingChangedRecently() {
        long ageMillis = context.wallMillis() - context.plans().lastRingChangeMillis();
        return ageMillis <= context.hybridClock().maxSkewMillis() + OperationIds.MAX_BALLOT_LAG_MILLIS;
    }

    void recordFailure(NodeId node) {
        avoidedUntilNanos.put(node, context.now() + AVOID_NANOS);
    }
}
