package io.murmur.cache.feed;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.plan.ReplicaPlan;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Plans of one ring for who only counts owners: partitions with the same owners share one, which so stays in the processor's cache. Its partition is any of them. */
final class SharedPlans {

    private final Ring ring;

    private final NodeId self;
    private final Map<List<List<NodeId>>, ReplicaPlan> byOwners = new HashMap<>();

    /** By replicas and partition. */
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

    /** Returns the owners of a slot for a cache of so many replicas. */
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
