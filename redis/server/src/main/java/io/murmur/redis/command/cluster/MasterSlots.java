package io.murmur.redis.command.cluster;

import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.backend.RedisTopology.NodeEndpoint;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the slots of which this node is the master in the current {@link SlotMap}. Cluster clients combine the keys
 * that all masters report, so each slot must belong to exactly one of the nodes that they ask. Thread-safe.
 */
public final class MasterSlots {

    /** The slot map for one topology and replication factor. Immutable. */
    public static final class Assignment {
        private final RedisTopology topology;
        private final List<SlotMap.Range> ranges;
        private final BitSet localSlots = new BitSet(Slots.COUNT);

        /**
         * Clients may not ask a master that is down or in another region, so the first other master reports those
         * slots. If their replicas are unavailable, the client gets an error instead of an incomplete result.
         */
        private Assignment(RedisTopology topology, int replicas) {
            this.topology = topology;
            this.ranges = SlotMap.of(topology, replicas);
            NodeId substitute = ranges.stream()
                    .filter(this::hasNearbyMaster)
                    .map(Assignment::masterOf)
                    .findFirst()
                    .orElse(null);
            for (SlotMap.Range range : ranges) {
                if (topology.self().equals(hasNearbyMaster(range) ? masterOf(range) : substitute)) {
                    localSlots.set(range.first(), range.last() + 1);
                }
            }
        }

        private boolean hasNearbyMaster(SlotMap.Range range) {
            return !range.owners().isEmpty()
                    && range.owners().getFirst().isServing()
                    && topology.isInLocalRegion(range.owners().getFirst());
        }

        private static NodeId masterOf(SlotMap.Range range) {
            return range.owners().getFirst().member().id();
        }

        /** Returns the slots whose keys this node reports to cluster clients. The caller must not modify the set. */
        public BitSet localSlots() {
            return localSlots;
        }

        /** Returns the {@code host:port} of a slot's master, or null if that is down or in another region. */
        public @Nullable String masterAddress(int slot, boolean isExternal) {
            for (SlotMap.Range range : ranges) {
                if (range.first() <= slot && slot <= range.last() && hasNearbyMaster(range)) {
                    NodeEndpoint master =
                            topology.forClusterClient(range.owners().getFirst(), isExternal);
                    return master.member().host() + ":" + master.respPort();
                }
            }
            return null;
        }
    }

    private record State(RedisTopology topology, Map<Integer, Assignment> byReplicas) {}

    private volatile State state;

    /** Starts without a ring, and therefore without slots. */
    public MasterSlots(NodeId self) {
        state = new State(new RedisTopology(self, null, Map.of()), new ConcurrentHashMap<>());
    }

    /** Switches to the given topology. Does not compute a slot map. */
    public void update(RedisTopology topology) {
        if (!topology.equals(state.topology())) {
            state = new State(topology, new ConcurrentHashMap<>());
        }
    }

    /** Returns the current assignment. The first call after a topology change takes milliseconds. */
    public Assignment get(int replicas) {
        State current = state;
        return current.byReplicas().computeIfAbsent(replicas, factor -> new Assignment(current.topology(), factor));
    }

    /** Returns the current assignment, or null if {@link #get} has not computed it yet. */
    public @Nullable Assignment getIfComputed(int replicas) {
        return state.byReplicas().get(replicas);
    }
}
