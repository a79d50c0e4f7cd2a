package io.murmur.simulation;

import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The minimum number of replicas that a consistency level involves in an operation, in total and per region.
 * Implemented independently of the coordinator, so that the checks do not share its bugs.
 *
 * @param owners the number of replicas of the key in each region
 * @param total the minimum number of participating replicas across all regions
 * @param perRegion the minimum number of participating replicas per region, 0 for regions that are not listed
 */
record Quorum(Map<String, Integer> owners, int total, Map<String, Integer> perRegion) {

    /**
     * Returns the quorum that an operation requires.
     *
     * @param replicas the cache's replication factor per region
     */
    static Quorum of(Operation operation, Ring ring, int replicas) {
        return of(operation.level(), operation.key(), operation.coordinator(), ring, replicas)
                .without(operation.hintedAcks());
    }

    /**
     * Subtracts the acknowledgements of fallback nodes. Their region is unknown, so every region's count is reduced.
     */
    private Quorum without(int hintedAcks) {
        if (hintedAcks == 0) {
            return this;
        }
        Map<String, Integer> left = new TreeMap<>(perRegion);
        left.replaceAll((region, count) -> Math.max(0, count - hintedAcks));
        return new Quorum(owners, Math.max(0, total - hintedAcks), left);
    }

    static Quorum of(Consistency level, Key key, NodeId coordinator, Ring ring, int replicas) {
        Map<String, Integer> owners = new TreeMap<>();
        List<NodeId> ids = ring.owners(ring.partitionOf(key.slot()), replicas);
        for (NodeId id : ids) {
            owners.merge(member(ring, id).region(), 1, Integer::sum);
        }
        String local = member(ring, coordinator).region();
        return switch (level) {
            case Consistency.Count count -> new Quorum(owners, count.replicas(), Map.of());
            case Consistency.Named named ->
                switch (named) {
                    case ANY -> new Quorum(owners, 0, Map.of());
                    case ONE -> new Quorum(owners, 1, Map.of());
                    case TWO -> new Quorum(owners, 2, Map.of());
                    case THREE -> new Quorum(owners, 3, Map.of());
                    case QUORUM, SERIAL -> new Quorum(owners, majority(ids.size()), Map.of());
                    case ALL -> new Quorum(owners, ids.size(), owners);
                    case LOCAL_ONE -> new Quorum(owners, 1, Map.of(local, 1));
                    case LOCAL_QUORUM, LOCAL_SERIAL -> {
                        int majority = majority(owners.getOrDefault(local, 0));
                        yield new Quorum(owners, majority, Map.of(local, majority));
                    }
                    case EACH_QUORUM -> {
                        Map<String, Integer> majorities = new TreeMap<>(owners);
                        majorities.replaceAll((region, count) -> majority(count));
                        int sum = majorities.values().stream()
                                .mapToInt(Integer::intValue)
                                .sum();
                        yield new Quorum(owners, sum, majorities);
                    }
                };
        };
    }

    /**
     * Returns the quorum of an operation on a changing ring. Any two majorities intersect, because they cover the
     * replicas both before and after a change. Weaker levels and hinted writes guarantee nothing.
     */
    static Quorum onChangingRing(Operation operation) {
        boolean isMajority = operation.level().equals(Consistency.QUORUM)
                || operation.level().equals(Consistency.SERIAL)
                || operation.level().equals(Consistency.LOCAL_QUORUM)
                || operation.level().equals(Consistency.ALL);
        return new Quorum(Map.of("all", 1), isMajority && operation.hintedAcks() == 0 ? 1 : 0, Map.of());
    }

    private static Member member(Ring ring, NodeId id) {
        return Objects.requireNonNull(ring.member(id));
    }

    private static int majority(int owners) {
        return owners / 2 + 1;
    }

    /** Returns whether this quorum intersects every majority of the replicas. */
    boolean intersectsEveryMajority() {
        int all = owners.values().stream().mapToInt(Integer::intValue).sum();
        return intersects(new Quorum(owners, majority(all), Map.of()));
    }

    /** Returns whether the two quorums always share a replica: R + W &gt; N, in total or in some region. */
    boolean intersects(Quorum other) {
        int all = 0;
        for (Map.Entry<String, Integer> region : owners.entrySet()) {
            String name = region.getKey();
            all += region.getValue();
            if (perRegion.getOrDefault(name, 0) + other.perRegion.getOrDefault(name, 0) > region.getValue()) {
                return true;
            }
        }
        return total + other.total > all;
    }
}
