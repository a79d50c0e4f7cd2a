package io.murmur.cache.feed;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Caches the replica plans of one ring for callers that only count replicas. Partitions with the same owners share one
 * plan, which keeps it in the CPU cache. Callers must not rely on a plan's partition.
 */
final class SharedPlans {

    private final Ring ring;

    private final NodeId self;
    private final Map<List<List<NodeId>>, ReplicaPlan> byOwners = new HashMap<>();

    /** Indexed by replication factor and partition. */
    private final ReplicaPlan[][] plans;

    SharedPlans(Ring ring, NodeId self) {
        this.ring = ring;
        this.self = self;
        this.plans = new ReplicaPlan[ring.replicas() + 1][ring.partitions()];
    }

    /** Returns whether these plans were made for a ring of the same epoch as {@code other}. */
    boolean isFor(Ring other) {
        return ring.epoch() == other.epoch();
    }

    /** Returns the plan for a slot and a replication factor. */
    ReplicaPlan of(int slot, int replicas) {
        int capped = Math.min(replicas, ring.replicas());
        int partition = ring.partitionOf(slot);
        if (plans[capped][partition] == null) {
            plans[capped][partition] = byOwners.computeIfAbsent(
                    List.of(ring.owners(partition, capped), ring.nextOwners(partition, capped)),
                    owners -> new ReplicaPlan(ring, partition, capped, self));
        }
        return plans[capped][partition];
    }
}
