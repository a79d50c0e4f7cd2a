package io.murmur.model.ring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Assigns partitions to the nodes of a region. The result meets every node's quota and the zone constraints, and moves
 * as few replicas as possible.
 *
 * <p>A greedy assignment can fail: the last partitions may find capacity only on nodes or in zones that they already
 * use, and moving one partition may require moving another. This class therefore solves a minimum-cost flow of replicas
 * from partitions to nodes:
 *
 * <pre>
 *   pool(p) ──1──► cell(p, zone) ──1──► node ──1──► tie group
 *   floating       minimum              guaranteed  shared
 * </pre>
 *
 * <p>A cell vertex supplies the minimum number of replicas of one partition in one zone, and a pool vertex supplies the
 * partition's floating replicas (see {@link Region}). A node consumes its guaranteed partitions, and a tie group those
 * that its nodes share (see {@link PartitionQuotas}). An integral flow exists, because dividing every quota equally
 * among all partitions gives a fractional one. Keeping a replica costs 0 and dropping one costs 1, so the cheapest flow
 * moves the least data. Garage plans its layout in a similar way.
 *
 * <p>The algorithm is successive shortest paths (Ahuja, Magnanti and Orlin, Network Flows, section 9.7). It starts from
 * the current assignment and routes each excess along a cheapest path to a deficit. Each moved replica needs one search
 * over at most partitions x (zones + nodes) arcs. Joins and leaves move few replicas, and the searches for a first ring
 * end early, so this takes milliseconds without a general solver.
 *
 * <p>In a zone with one replica, a search starts at the node whose position corresponds to that of the partition. The
 * nodes of different zones thus form groups with the same partitions, whose messages make large batches
 * (docs/design/membership.md#replica-placement). Other searches start at a zone or node chosen by a hash of the
 * partition. Groups within a zone would make a node that leaves move more than its own partitions.
 */
final class PartitionAssignment {

    private final Region region;
    private final PartitionQuotas quotas;
    private final int partitions;
    private final int nodes;
    private final int zones;
    /** The current ownership, indexed by node and partition. */
    private final boolean[][] previouslyOwned;

    private final boolean[][] owned;
    /** Whether each cell vertex has a floating replica. */
    private final boolean[] hasFloating;
    /** Whether each node has one of its tie group's shared partitions. */
    private final boolean[] hasShared;
    /**
     * The surplus (positive) or deficit (negative) of replicas at each vertex. Vertices are ordered as nodes, pools,
     * cells and tie groups.
     */
    private final int[] excess;

    private final int[] potential;
    private final int[] distance;
    private final int[] from;
    private final int[] reachedIn;
    private final List<IntQueue> frontier = new ArrayList<>();
    private final IntQueue settled = new IntQueue();
    private int search;

    private PartitionAssignment(Region region, int partitions, PartitionQuotas quotas, boolean[][] previouslyOwned) {
        this.region = region;
        this.quotas = quotas;
        this.partitions = partitions;
        this.nodes = region.size();
        this.zones = region.zones();
        this.previouslyOwned = previouslyOwned;
        this.owned = new boolean[nodes][];
        Arrays.setAll(owned, node -> previouslyOwned[node].clone());
        this.hasFloating = new boolean[partitions * zones];
        this.hasShared = new boolean[nodes];
        int vertices = nodes + partitions + partitions * zones + quotas.tieGroupCount();
        this.excess = new int[vertices];
        this.potential = new int[vertices];
        this.distance = new int[vertices];
        this.from = new int[vertices];
        this.reachedIn = new int[vertices];
        for (int node = 0; node < nodes; node++) {
            excess[node] = -quotas.guaranteed(node);
        }
        for (int tieGroup = 0; tieGroup < quotas.tieGroupCount(); tieGroup++) {
            excess[vertexOf(tieGroup)] = -quotas.shared(tieGroup);
        }
        for (int partition = 0; partition < partitions; partition++) {
            initializeExcess(partition);
        }
    }

    /**
     * Returns the new ownership, indexed by node and partition.
     *
     * @param previouslyOwned the current ownership with the same indexes, including that of nodes that were in another
     *     region
     */
    static boolean[][] of(Region region, int partitions, PartitionQuotas quotas, boolean[][] previouslyOwned) {
        PartitionAssignment assignment = new PartitionAssignment(region, partitions, quotas, previouslyOwned);
        for (int vertex = 0; vertex < assignment.excess.length; vertex++) {
            while (assignment.excess[vertex] > 0) {
                assignment.augment(vertex);
            }
        }
        return assignment.owned;
    }

    private void initializeExcess(int partition) {
        excess[pool(partition)] = region.floating();
        for (int zone = 0; zone < zones; zone++) {
            int cell = cell(partition, zone);
            excess[cell] = region.minOwners(zone);
            for (int node : region.nodesOf(zone)) {
                if (previouslyOwned[node][partition]) {
                    excess[cell]--;
                    excess[node]++;
                }
            }
            if (excess[cell] < 0 && region.maxOwners(zone) > region.minOwners(zone)) {
                hasFloating[index(cell)] = true;
                excess[cell]++;
                excess[pool(partition)]--;
            }
        }
    }

    /** Routes one excess replica from {@code source} along a cheapest path to a vertex with a deficit. */
    private void augment(int source) {
        int target = cheapestTarget(source);
        excess[source]--;
        excess[target]++;
        for (int to = target; to != source; to = from[to]) {
            push(from[to], to);
        }
        for (int i = 0; i < settled.size(); i++) {
            int vertex = settled.get(i);
            potential[vertex] += distance[vertex] - distance[target];
        }
    }

    /**
     * Finds the nearest vertex with a deficit, using Dijkstra's algorithm with a bucket queue over reduced costs.
     * Returns as soon as such a vertex enters the current bucket, because no cheaper path can exist.
     */
    private int cheapestTarget(int source) {
        search++;
        settled.clear();
        frontier.forEach(IntQueue::clear);
        reach(source, 0, source);
        for (int cost = 0; cost < frontier.size(); cost++) {
            IntQueue queue = frontier.get(cost);
            int seen = 0;
            for (int i = 0; i < queue.size(); i++) {
                int vertex = queue.get(i);
                if (distance[vertex] == cost) {
                    settled.add(vertex);
                    expand(vertex);
                }
                for (; seen < queue.size(); seen++) {
                    if (excess[queue.get(seen)] < 0 && distance[queue.get(seen)] == cost) {
                        return queue.get(seen);
                    }
                }
            }
        }
        throw new IllegalStateException("no partition assignment satisfies the quotas");
    }

    private void expand(int vertex) {
        if (vertex < nodes) {
            expandNode(vertex);
        } else if (vertex < nodes + partitions) {
            expandPool(vertex - nodes);
        } else if (vertex < vertexOf(0)) {
            expandCell(vertex);
        } else {
            expandTieGroup(vertex);
        }
    }

    private void expandNode(int node) {
        if (quotas.tieGroup(node) != PartitionQuotas.NONE && !hasShared[node]) {
            relax(node, vertexOf(quotas.tieGroup(node)), 0);
        }
        int zone = region.zoneOf(node);
        for (int partition = 0; partition < partitions; partition++) {
            if (owned[node][partition]) {
                relax(node, cell(partition, zone), previouslyOwned[node][partition] ? 1 : 0);
            }
        }
    }

    private void expandPool(int partition) {
        int start = scatter(partition, zones, zones);
        for (int step = 0; step < zones; step++) {
            int zone = (start + step) % zones;
            int cell = cell(partition, zone);
            if (!hasFloating[index(cell)] && region.maxOwners(zone) > region.minOwners(zone)) {
                relax(pool(partition), cell, 0);
            }
        }
    }

    private void expandCell(int cell) {
        int partition = index(cell) / zones;
        int zone = index(cell) % zones;
        if (hasFloating[index(cell)]) {
            relax(cell, pool(partition), 0);
        }
        int[] inZone = region.nodesOf(zone);
        boolean formsGroups = zones > 1 && region.minOwners(zone) == 1 && region.maxOwners(zone) == 1;
        int start = formsGroups ? partition * inZone.length / partitions : scatter(partition, zone, inZone.length);
        for (int step = 0; step < inZone.length; step++) {
            int node = inZone[(start + step) % inZone.length];
            if (!owned[node][partition]) {
                relax(cell, node, previouslyOwned[node][partition] ? -1 : 0);
            }
        }
    }

    private void expandTieGroup(int vertex) {
        for (int node = 0; node < nodes; node++) {
            if (hasShared[node] && vertexOf(quotas.tieGroup(node)) == vertex) {
                relax(vertex, node, 0);
            }
        }
    }

    private void relax(int vertex, int neighbour, int cost) {
        reach(neighbour, distance[vertex] + cost + potential[vertex] - potential[neighbour], vertex);
    }

    private void reach(int vertex, int cost, int predecessor) {
        if (reachedIn[vertex] == search && distance[vertex] <= cost) {
            return;
        }
        reachedIn[vertex] = search;
        distance[vertex] = cost;
        from[vertex] = predecessor;
        while (frontier.size() <= cost) {
            frontier.add(new IntQueue());
        }
        frontier.get(cost).add(vertex);
    }

    /** Moves one replica along one arc, in the direction of the flow or back. */
    private void push(int vertex, int neighbour) {
        if (vertex >= vertexOf(0)) {
            hasShared[neighbour] = false;
        } else if (neighbour >= vertexOf(0)) {
            hasShared[vertex] = true;
        } else if (vertex < nodes) {
            owned[vertex][index(neighbour) / zones] = false;
        } else if (neighbour < nodes) {
            owned[neighbour][index(vertex) / zones] = true;
        } else if (vertex < nodes + partitions) {
            hasFloating[index(neighbour)] = true;
        } else {
            hasFloating[index(vertex)] = false;
        }
    }

    private int pool(int partition) {
        return nodes + partition;
    }

    private int cell(int partition, int zone) {
        return nodes + partitions + partition * zones + zone;
    }

    private int vertexOf(int tieGroup) {
        return cell(partitions, 0) + tieGroup;
    }

    private int index(int cell) {
        return cell - nodes - partitions;
    }

    /** Returns a deterministic pseudo-random number below {@code bound}, using the MurmurHash3 finalizer. */
    private static int scatter(int partition, int salt, int bound) {
        int hash = partition * 0x9E3779B9 + salt * 0x85EBCA6B;
        hash = (hash ^ (hash >>> 16)) * 0x85EBCA6B;
        hash = (hash ^ (hash >>> 13)) * 0xC2B2AE35;
        return Integer.remainderUnsigned(hash ^ (hash >>> 16), bound);
    }

    /** A growable list of primitive ints. */
    private static final class IntQueue {
        private int[] items = new int[16];
        private int size;

        void add(int item) {
            if (size == items.length) {
                items = Arrays.copyOf(items, size * 2);
            }
            items[size++] = item;
        }

        int get(int index) {
            return items[index];
        }

        int size() {
            return size;
        }

        void clear() {
            size = 0;
        }
    }
}
