package io.murmur.model.ring;

import io.murmur.model.NodeId;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The planner's view of one region. Nodes are numbered by id and zones by name, so the result does not depend on the
 * order of the member list.
 *
 * <p>A partition's replicas are distributed round-robin over the zones that have an unused node. The replicas of the
 * last, incomplete round are {@link #floating}: each may go to any such zone, at most one per zone. A partition thus
 * spans as many zones as possible and has {@link #minOwners} or {@link #maxOwners} owners in each, which differ by at
 * most one.
 */
final class Region {

    private final List<Member> nodes;
    private final int[] zoneOf;
    private final int[][] nodesOf;
    private final int replicas;
    private final int rounds;
    private final int floating;

    Region(Collection<Member> members, int wantedReplicas) {
        nodes = members.stream().sorted(Comparator.comparing(Member::id)).toList();
        Map<String, Integer> sizes = new TreeMap<>();
        nodes.forEach(node -> sizes.merge(node.zone(), 1, Integer::sum));
        List<String> names = List.copyOf(sizes.keySet());
        nodesOf = new int[names.size()][];
        for (int zone = 0; zone < nodesOf.length; zone++) {
            String name = names.get(zone);
            nodesOf[zone] = IntStream.range(0, nodes.size())
                    .filter(node -> nodes.get(node).zone().equals(name))
                    .toArray();
        }
        zoneOf = new int[nodes.size()];
        for (int zone = 0; zone < nodesOf.length; zone++) {
            for (int node : nodesOf[zone]) {
                zoneOf[node] = zone;
            }
        }
        replicas = Math.min(wantedReplicas, nodes.size());
        int complete = 0;
        while (placedInRounds(complete + 1) <= replicas && complete < replicas) {
            complete++;
        }
        rounds = complete;
        floating = replicas - placedInRounds(complete);
    }

    /** Returns how many replicas of a partition fit on distinct nodes if each zone takes at most {@code roundCount}. */
    private int placedInRounds(int roundCount) {
        return Arrays.stream(nodesOf)
                .mapToInt(inZone -> Math.min(inZone.length, roundCount))
                .sum();
    }

    String name() {
        return nodes.get(0).region();
    }

    int size() {
        return nodes.size();
    }

    NodeId id(int node) {
        return nodes.get(node).id();
    }

    int weight(int node) {
        return nodes.get(node).weight();
    }

    int zones() {
        return nodesOf.length;
    }

    int zoneOf(int node) {
        return zoneOf[node];
    }

    /** Returns the nodes of a zone. The array must not be modified. */
    int[] nodesOf(int zone) {
        return nodesOf[zone];
    }

    /** Returns the replication factor, capped at the number of nodes. */
    int replicas() {
        return replicas;
    }

    /** Returns the minimum number of owners that each partition has in the zone. */
    int minOwners(int zone) {
        return Math.min(nodesOf[zone].length, rounds);
    }

    /** Returns the maximum number of owners that a partition may have in the zone. */
    int maxOwners(int zone) {
        return floating == 0 ? minOwners(zone) : Math.min(nodesOf[zone].length, rounds + 1);
    }

    /** Returns the number of replicas per partition that remain after every zone has its minimum. */
    int floating() {
        return floating;
    }
}
