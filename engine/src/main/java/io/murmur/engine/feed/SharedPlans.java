package io.murmur.engine.feed;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Replication;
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
    private final Map<Replication, ReplicaPlan[]> plans = new HashMap<>();

    SharedPlans(Ring ring, NodeId self) {
        this.ring = ring;
        this.self = self;
    }

    /** Returns whether these plans were made for a ring of the same epoch as {@code other}. */
    boolean isFor(Ring other) {
        return ring.epoch() == other.epoch();
    }

    /** Returns the plan for a slot and a replication factor. */
    ReplicaPlan of(int slot, Replication replication) {
        ReplicaPlan[] byPartition = plans.computeIfAbsent(replication, ignored -> new ReplicaPlan[ring.partitions()]);
        int partition = ring.partitionOf(slot);
        if (byPartition[partition] == null) {
            byPartition[partition] = byOwners.computeIfAbsent(
                    List.of(ring.owners(partition, replication.current()), ring.nextOwners(partition, replication)),
                    owners -> new ReplicaPlan(ring, partition, replication, self));
        }
        return byPartition[partition];
    }
}
