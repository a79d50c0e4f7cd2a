package io.murmur.model.ring;

import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.stream.IntStream;

/**
 * Computes how many partitions each node of a region should own.
 *
 * <p>Uses Webster's apportionment method: each partition goes to the node with the lowest (owned + 1/2) / weight. No
 * transfer of a single partition can improve the result. Unlike the largest-remainder method, adding a node never
 * increases another node's share (Balinski and Young, Fair Representation, 1982), which helps to minimize data
 * movement.
 *
 * <p>A node is capped at one replica of every partition, and a zone at {@link Region#maxOwners} replicas. Each zone's
 * minimum is allocated first, and the rest goes to the least loaded nodes.
 *
 * <p>Nodes with equal weights can tie for the last partitions. Ties are left unresolved, so that a current owner can
 * keep its partition. Each node has a {@linkplain #guaranteed guaranteed} number of partitions, and may get at most one
 * of the {@linkplain #shared shared} partitions of its {@linkplain #tieGroup tie group}.
 */
final class PartitionQuotas {

    /** The tie group of a node that gets only its guaranteed partitions. */
    static final int NONE = -1;

    private final Region region;
    private final int partitions;
    private final int[] quota;
    private final int[] tieGroup;
    private final int[] shared;

    PartitionQuotas(Region region, int partitions) {
        this.region = region;
        this.partitions = partitions;
        this.quota = new int[region.size()];
        this.tieGroup = new int[region.size()];
        this.shared = new int[region.zones() + 1];
        Arrays.fill(tieGroup, NONE);
        for (int zone = 0; zone < region.zones(); zone++) {
            allocate(region.nodesOf(zone), partitions * region.minOwners(zone), Integer.MAX_VALUE);
        }
        int[] allNodes = IntStream.range(0, region.size()).toArray();
        int common = allocate(allNodes, partitions * region.floating(), partitions);
        int commonOwned = common == NONE ? 0 : quota[common] - 1;

        // Zones at the common load level form one tie group. A zone at its minimum or maximum forms a separate one.
        int[] atCommonLevel = Arrays.stream(allNodes)
                .filter(node -> common != NONE && isAtLevel(region.zoneOf(node), common, commonOwned))
                .toArray();
        formTieGroup(region.zones(), atCommonLevel, common, commonOwned);
        for (int zone = 0; zone < region.zones(); zone++) {
            int[] nodes = region.nodesOf(zone);
            if (Arrays.binarySearch(atCommonLevel, nodes[0]) < 0) {
                int last = last(nodes);
                formTieGroup(zone, nodes, last, quota[last] - 1);
            }
        }
    }

    /** Returns the minimum number of partitions that the node will own. */
    int guaranteed(int node) {
        return quota[node];
    }

    /**
     * Returns the group of equally ranked nodes with which this node competes for an extra partition, or {@link #NONE}.
     */
    int tieGroup(int node) {
        return tieGroup[node];
    }

    int tieGroupCount() {
        return shared.length;
    }

    /** Returns the number of extra partitions to distribute within a tie group. */
    int shared(int group) {
        return shared[group];
    }

    /**
     * Allocates {@code amount} partitions to the nodes one at a time, within the per-zone limit.
     *
     * @return the node that received the last partition, or {@link #NONE}
     */
    private int allocate(int[] nodes, int amount, int maxPerZone) {
        PriorityQueue<Integer> next = new PriorityQueue<>(Comparator.comparing((Integer node) -> node, this::compare));
        for (int node : nodes) {
            next.add(node);
        }
        int[] given = new int[region.zones()];
        int left = amount;
        int last = NONE;
        while (left > 0) {
            int node = next.remove();
            if (quota[node] < partitions && given[region.zoneOf(node)] < maxPerZone) {
                quota[node]++;
                given[region.zoneOf(node)]++;
                left--;
                next.add(node);
                last = node;
            }
        }
        return last;
    }

    private int compare(int a, int b) {
        int byRank = compareRank(a, quota[a], b, quota[b]);
        return byRank != 0 ? byRank : Integer.compare(a, b);
    }

    /** Compares the loads of two nodes, (owned + 1/2) / weight, in integer arithmetic. */
    private int compareRank(int a, int ownedByA, int b, int ownedByB) {
        return Long.compare((2L * ownedByA + 1) * region.weight(b), (2L * ownedByB + 1) * region.weight(a));
    }

    /** Returns the node that received a partition most recently. */
    private int last(int[] nodes) {
        int last = nodes[0];
        for (int node : nodes) {
            if (compareRank(node, quota[node] - 1, last, quota[last] - 1) > 0) {
                last = node;
            }
        }
        return last;
    }

    /**
     * Returns whether any node in the zone received its last partition, or could receive its next one, at the same load
     * as the reference node.
     */
    private boolean isAtLevel(int zone, int reference, int ownedByReference) {
        int[] nodes = region.nodesOf(zone);
        int last = last(nodes);
        if (compareRank(last, quota[last] - 1, reference, ownedByReference) == 0) {
            return true;
        }
        int total = Arrays.stream(nodes).map(node -> quota[node]).sum();
        return total < partitions * region.maxOwners(zone)
                && Arrays.stream(nodes)
                        .anyMatch(node -> compareRank(node, quota[node], reference, ownedByReference) == 0);
    }

    /**
     * Groups the nodes whose load equals that of the reference node. Partitions that they received only by tie-breaking
     * move from their quotas to the group's shared count.
     */
    private void formTieGroup(int group, int[] nodes, int reference, int ownedByReference) {
        for (int node : nodes) {
            if (quota[node] > 0 && compareRank(node, quota[node] - 1, reference, ownedByReference) == 0) {
                quota[node]--;
                tieGroup[node] = group;
                shared[group]++;
            } else if (quota[node] < partitions && compareRank(node, quota[node], reference, ownedByReference) == 0) {
                tieGroup[node] = group;
            }
        }
    }
}
