package io.murmur.redis.command.cluster;

import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.redis.backend.RedisTopology;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Presents the ring as a Redis Cluster slot map. All owners of a slot can serve it. One healthy owner, chosen by
 * {@link SlotMasters}, is shown as master, so clients avoid dead nodes immediately. The others are redirect targets.
 * Owners in the local region come first, because the client is probably close to them.
 */
public final class SlotMap {

    /**
     * A range of consecutive slots with the same owners.
     *
     * @param owners the owners, master first; empty if none has a Redis port
     */
    record Range(int first, int last, List<RedisTopology.NodeEndpoint> owners) {}

    private static final Comparator<RedisTopology.NodeEndpoint> BY_ID =
            Comparator.comparing(endpoint -> endpoint.member().id());

    private SlotMap() {}

    /**
     * Returns the slot ranges in ascending order.
     *
     * @param replicas the replication factor of the client's cache
     */
    static List<Range> of(RedisTopology topology, int replicas) {
        Ring ring = topology.ring();
        List<Range> ranges = new ArrayList<>();
        if (ring == null) {
            return ranges;
        }
        Map<List<NodeId>, Owners> known = new HashMap<>();
        List<Owners> owners = new ArrayList<>();
        for (int partition = 0; partition < ring.partitions(); partition++) {
            owners.add(known.computeIfAbsent(ring.owners(partition, replicas), ids -> Owners.of(topology, ids)));
        }
        List<RedisTopology.@Nullable NodeEndpoint> masters = masters(owners);
        for (int partition = 0; partition < ring.partitions(); partition++) {
            List<RedisTopology.NodeEndpoint> shown = owners.get(partition).startingWith(masters.get(partition));
            int first = ring.firstSlot(partition);
            int last = first + ring.slotsPerPartition() - 1;
            Range previous = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
            if (previous != null && previous.owners().equals(shown)) {
                ranges.set(ranges.size() - 1, new Range(previous.first(), last, shown));
            } else {
                ranges.add(new Range(first, last, shown));
            }
        }
        return ranges;
    }

    /**
     * Returns the master of each partition. Only the partitions of a node that is down change their master: Redisson
     * can drop a live master that loses some slots and gains others. They join an adjacent range if possible, because
     * Vert.x sends {@code DBSIZE} and {@code KEYS} once for each range.
     */
    private static List<RedisTopology.@Nullable NodeEndpoint> masters(List<Owners> owners) {
        List<RedisTopology.@Nullable NodeEndpoint> masters =
                SlotMasters.choose(owners.stream().map(Owners::usual).toList());
        BitSet unchanged = new BitSet();
        for (int partition = 0; partition < owners.size(); partition++) {
            RedisTopology.NodeEndpoint usual = masters.get(partition);
            unchanged.set(
                    partition, usual != null && owners.get(partition).near().contains(usual));
        }
        List<List<RedisTopology.NodeEndpoint>> candidates = new ArrayList<>();
        for (int partition = 0; partition < owners.size(); partition++) {
            List<RedisTopology.NodeEndpoint> near = owners.get(partition).near();
            int before = unchanged.previousSetBit(partition);
            int after = unchanged.nextSetBit(partition);
            int closest = before < 0 || (after >= 0 && after - partition < partition - before) ? after : before;
            RedisTopology.NodeEndpoint preferred = closest < 0 ? null : masters.get(closest);
            candidates.add(preferred != null && near.contains(preferred) ? List.of(preferred) : near);
        }
        return SlotMasters.choose(candidates);
    }

    /**
     * The owners of a partition that clients can connect to. All lists are sorted by node ID.
     *
     * @param usual the owners in the local region, including those that are down
     * @param near the owners in the local region, or all owners if none is local
     */
    private record Owners(
            List<RedisTopology.NodeEndpoint> usual,
            List<RedisTopology.NodeEndpoint> near,
            List<RedisTopology.NodeEndpoint> far) {

        /**
         * Selects the live owners without a fault. If those of the local region are all faulty, selects other nodes
         * there, because any node can coordinate a request. If none is alive, selects all owners: clients retry a dead node, but give up on an
         * unassigned slot.
         */
        static Owners of(RedisTopology topology, List<NodeId> ids) {
            List<RedisTopology.NodeEndpoint> all = ids.stream()
                    .filter(topology.endpoints()::containsKey)
                    .map(topology.endpoints()::get)
                    .sorted(BY_ID)
                    .toList();
            List<RedisTopology.NodeEndpoint> usual =
                    all.stream().filter(topology::isInLocalRegion).toList();
            List<RedisTopology.NodeEndpoint> reachable =
                    all.stream().filter(endpoint -> endpoint.respPort() != 0).toList();
            List<RedisTopology.NodeEndpoint> alive =
                    reachable.stream().filter(topology::takesClients).toList();
            if (Collections.disjoint(alive, usual) && usual.stream().anyMatch(RedisTopology.NodeEndpoint::isServing)) {
                alive = topology.endpoints().values().stream()
                        .filter(topology::isHealthy)
                        .sorted(BY_ID)
                        .toList();
            }
            List<RedisTopology.NodeEndpoint> shown = alive.isEmpty() ? reachable : alive;
            List<RedisTopology.NodeEndpoint> near =
                    shown.stream().filter(usual::contains).toList();
            return near.isEmpty()
                    ? new Owners(usual, shown, List.of())
                    : new Owners(
                            usual,
                            near,
                            shown.stream()
                                    .filter(endpoint -> !usual.contains(endpoint))
                                    .toList());
        }

        /** Rotates the nearby owners so that the master is first. */
        List<RedisTopology.NodeEndpoint> startingWith(RedisTopology.@Nullable NodeEndpoint master) {
            int index = master == null ? 0 : near.indexOf(master);
            List<RedisTopology.NodeEndpoint> all = new ArrayList<>(near.subList(index, near.size()));
            all.addAll(near.subList(0, index));
            all.addAll(far);
            return all;
        }
    }

    /**
     * Returns the {@code host:port} of another owner for each slot, or an empty string if there is none. Prefers the
     * nearby owner that has run longest: Redisson cannot follow a redirect to a node that it has not rediscovered
     * since a restart.
     */
    public static List<String> redirectAddresses(RedisTopology topology, int replicas) {
        String[] addresses = new String[Slots.COUNT];
        Arrays.fill(addresses, "");
        Comparator<RedisTopology.NodeEndpoint> preference = Comparator.comparing(topology::isInLocalRegion)
                .reversed()
                .thenComparingLong(RedisTopology.NodeEndpoint::startedSeconds);
        for (Range range : of(topology, replicas)) {
            String address = range.owners().stream()
                    .filter(owner -> !owner.member().id().equals(topology.self()))
                    .min(preference)
                    .map(owner -> owner.member().host() + ":" + owner.respPort())
                    .orElse("");
            Arrays.fill(addresses, range.first(), range.last() + 1, address);
        }
        return Arrays.asList(addresses);
    }

    /** Groups ranges by master and merges adjacent ranges. */
    static Map<NodeId, List<Range>> byMaster(List<Range> ranges) {
        Map<NodeId, List<Range>> byMaster = new LinkedHashMap<>();
        for (Range range : ranges) {
            if (!range.owners().isEmpty()) {
                List<Range> masterRanges =
                        byMaster.computeIfAbsent(range.owners().get(0).member().id(), node -> new ArrayList<>());
                Range previous = masterRanges.isEmpty() ? null : masterRanges.get(masterRanges.size() - 1);
                if (previous != null && previous.last() + 1 == range.first()) {
                    masterRanges.set(
                            masterRanges.size() - 1, new Range(previous.first(), range.last(), previous.owners()));
                } else {
                    masterRanges.add(range);
                }
            }
        }
        return byMaster;
    }
}
