package io.murmur.model.ring;

import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.RingChange.SetReplicas;
import io.murmur.model.ring.RingSteps.Refused;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Pure functions that plan and validate a change of a replication factor. The change passes through the phases
 * described in {@link RingSteps}. The joint ring keeps the old factors, and the final ring has the new ones.
 *
 * <p>Every partition gets a new ownership epoch in each phase, even if its owners stay the same. Two nodes that agree on
 * a partition's epoch therefore also agree on its quorums, and on the caches that a repair compares.
 */
public final class ReplicationSteps {

    private ReplicationSteps() {}

    /** Validates a change and plans the next owners. */
    static Transition plan(Ring ring, SetReplicas change) throws Refused {
        if (change.replicas() < 1 || change.replicas() > Ring.MAX_CONFIGURED_REPLICAS) {
            throw new Refused("the replication factor must be from 1 to " + Ring.MAX_CONFIGURED_REPLICAS + ", not "
                    + change.replicas());
        }
        String cache = change.cache();
        if (cache != null) {
            if (!ring.caches().containsKey(cache) || ring.isClosed(cache)) {
                throw new Refused("there is no cache '" + cache + "'; 'murmur cache list' shows the existing caches");
            }
            checkCacheFactor(ring, cache, change.replicas());
        }
        Ring planned = cache == null ? RingPlanner.withReplicas(ring, change.replicas()) : ring;
        return new Transition(change, ring.members(), planned.owners(), List.of());
    }

    static void checkCacheFactor(Ring ring, String cache, int replicas) throws Refused {
        if (replicas > ring.replicas()) {
            throw new Refused("cache '" + cache + "' cannot have " + replicas
                    + " replicas; this cluster allows at most " + ring.replicas()
                    + ". Raise its factor first with 'murmur ring replicas " + replicas + "'");
        }
    }

    /** Rejects a joint ring under which requests could not meet their cache's default consistency levels. */
    static void checkQuorums(Ring joint) throws Refused {
        for (int partition = 0; partition < joint.partitions(); partition++) {
            Set<NodeId> owners = new HashSet<>(joint.owners(partition));
            owners.addAll(joint.nextOwners(partition));
            if (owners.size() > Ring.MAX_OWNERS) {
                throw new Refused("a partition would have " + owners.size() + " owners in all regions, but at most "
                        + Ring.MAX_OWNERS + " are supported; choose a lower factor, or change it in smaller steps");
            }
        }
        for (CacheSettings cache : joint.caches().values()) {
            Replication replication = joint.replication(cache);
            int remaining = joint.nextOwners(0, replication).size();
            for (Consistency level : List.of(cache.readLevel(), cache.writeLevel())) {
                if (replication.next() < replication.current() && Consistency.fixedReplicas(level) > remaining) {
                    throw new Refused("cache '" + cache.name() + "' uses consistency level " + level
                            + ", but would have only " + remaining
                            + " replicas; lower the level first with 'murmur cache set'");
                }
            }
        }
    }

    /** Returns the cache definitions that apply once the transition of {@code joint} has completed. */
    static List<CacheSettings> nextCaches(Ring joint) {
        return joint.caches().values().stream()
                .map(cache -> joint.replicationChange() == null
                        ? cache
                        : cache.withReplicas(joint.replication(cache).next()))
                .toList();
    }

    /** Returns the replication in {@code ring} of the cache or cluster that a change refers to. */
    public static Replication replication(Ring ring, SetReplicas change) {
        String cache = change.cache();
        return cache == null ? ring.replication(ring.replicas()) : ring.replication(cache, ring.replicas());
    }

    /** Returns whether the ring has the requested factor, and no change in progress alters it. */
    public static boolean isDone(Ring ring, SetReplicas change) {
        return (change.cache() == null || ring.caches().containsKey(change.cache()))
                && replication(ring, change).equals(new Replication(change.replicas(), change.replicas()));
    }

    /** Returns whether the change in progress lowers a replication factor. */
    public static boolean isLowering(Ring ring) {
        SetReplicas change = ring.replicationChange();
        return change != null && change.replicas() < replication(ring, change).current();
    }
}
