package io.murmur.redis.command.cluster;

import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.redis.backend.RedisTopology;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The ring in the terms of Redis Cluster. All owners of a slot serve it alike; one that is alive is shown as its master, so that a client's
 * map leads around the dead at once, and the others as its replicas. Those of this node's own region come first: whoever asks this node is
 * likely to be near to them. Which of them is the master {@link SlotMasters} chooses.
 */
public final class SlotMap {

    /**
     * Slots that follow one another and have the same owners.
     *
     * @param owners the master first; empty when none of them has a port for Redis clients
     */
    record Range(int first, int last, List<RedisTopology.Place> owners) {}

    private SlotMap() {}

    /** @param replicas of the cache that the client uses */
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
        List<RedisTopology.@Nullable Place> masters =
                SlotMasters.choose(owners.stream().map(Owners::near).toList());
        for (int partition = 0; partition < ring.partitions(); partition++) {
            List<RedisTopology.Place> shown = owners.get(partition).ledBy(masters.get(partition));
            int first = ring.firstSlot(partition);
            int last = first + ring.slotsPerPartition() - 1;
            Range before = ranges.isEmpty() ? null : ranges.get(ranges.size() - 1);
            if (before != null && before.owners().equals(shown)) {
                ranges.set(ranges.size() - 1, new Range(before.first(), last, shown));
            } else {
                ranges.add(new Range(first, last, shown));
            }
        }
        return ranges;
    }

    /**
     * The owners of a partition whom clients may go to, each part by id.
     *
     * @param near of this node's region, or all where there is none
     */
    private record Owners(List<RedisTopology.Place> near, List<RedisTopology.Place> far) {

        /** When none is alive, all are named: a client that finds nobody there asks again, and one that finds a hole gives up. */
        static Owners of(RedisTopology topology, List<NodeId> ids) {
            RedisTopology.Place self = topology.places().get(topology.self());
            String region = self == null ? "" : self.member().region();
            List<RedisTopology.Place> reachable = ids.stream()
                    .filter(topology.places()::containsKey)
                    .map(topology.places()::get)
                    .filter(place -> place.respPort() != 0)
                    .sorted(Comparator.comparing(place -> place.member().id()))
                    .toList();
            List<RedisTopology.Place> alive =
                    reachable.stream().filter(RedisTopology.Place::serves).toList();
            List<RedisTopology.Place> shown = alive.isEmpty() ? reachable : alive;
            List<RedisTopology.Place> near =
                    shown.stream().filter(place -> isIn(region, place.member())).toList();
            return near.isEmpty()
                    ? new Owners(shown, List.of())
                    : new Owners(
                            near,
                            shown.stream()
                                    .filter(place -> !isIn(region, place.member()))
                                    .toList());
        }

        private static boolean isIn(String region, Member member) {
            return member.region().equals(region);
        }

        /** The master, those behind it and then those before it: the first replica is not the same for all, since some clients read from that. */
        List<RedisTopology.Place> ledBy(RedisTopology.@Nullable Place master) {
            int at = master == null ? 0 : near.indexOf(master);
            List<RedisTopology.Place> all = new ArrayList<>(near.subList(at, near.size()));
            all.addAll(near.subList(0, at));
            all.addAll(far);
            return all;
        }
    }

    /** The slots for which clients are led to the node that is asked. */
    public static BitSet ledHere(RedisTopology topology, int replicas) {
        BitSet slots = new BitSet(Slots.COUNT);
        for (Range range : of(topology, replicas)) {
            if (!range.owners().isEmpty() && range.owners().get(0).member().id().equals(topology.self())) {
                slots.set(range.first(), range.last() + 1);
            }
        }
        return slots;
    }

    /** Where clients are to go for each slot, {@code host:port}; empty where there is only the node that is asked. */
    public static List<String> elsewhere(RedisTopology topology, int replicas) {
        List<String> addresses = new ArrayList<>(Collections.nCopies(Slots.COUNT, ""));
        for (Range range : of(topology, replicas)) {
            String address = range.owners().stream()
                    .filter(owner -> !owner.member().id().equals(topology.self()))
                    .findFirst()
                    .map(owner -> owner.member().host() + ":" + owner.respPort())
                    .orElse("");
            Collections.fill(addresses.subList(range.first(), range.last() + 1), address);
        }
        return addresses;
    }

    /** Of each node the ranges whose master it is. */
    static Map<NodeId, List<Range>> byMaster(List<Range> ranges) {
        Map<NodeId, List<Range>> byMaster = new LinkedHashMap<>();
        for (Range range : ranges) {
            if (!range.owners().isEmpty()) {
                List<Range> own =
                        byMaster.computeIfAbsent(range.owners().get(0).member().id(), node -> new ArrayList<>());
                Range before = own.isEmpty() ? null : own.get(own.size() - 1);
                if (before != null && before.last() + 1 == range.first()) {
                    own.set(own.size() - 1, new Range(before.first(), range.last(), before.owners()));
                } else {
                    own.add(range);
                }
            }
        }
        return byMaster;
    }
}
