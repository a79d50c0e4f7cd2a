package io.murmur.model.ring;

import java.util.Arrays;

/**
 * Orders the owners of each partition. Coordinators prefer the first owners, and a cache with fewer replicas than the
 * ring uses only those. Every prefix of the list must therefore be spread over zones and balanced in proportion to each
 * node's partitions.
 *
 * <p>Positions are balanced from first to last. Each starts from the previous order, because reordering moves the data
 * of caches with few replicas. Nodes that occupy a position too often then pass it to nodes that occupy it too rarely,
 * through a chain of swaps, until no transfer improves the balance.
 */
final class OwnerOrdering {

    private static final int NONE = -1;

    private final Region region;
    /** The ordered owners of each partition. */
    private final int[][] order;

    private final int[] owned;
    /** How often each node occupies the current position or an earlier one. */
    private final int[] prefixCounts;
    /**
     * With {@code nextOf}, forms a linked list per node of the partitions in which it occupies the current position.
     */
    private final int[] firstOf;

    private final int[] nextOf;

    private OwnerOrdering(Region region, int[][] order) {
        this.region = region;
        this.order = order;
        this.owned = new int[region.size()];
        for (int[] owners : order) {
            for (int owner : owners) {
                owned[owner]++;
            }
        }
        this.prefixCounts = new int[region.size()];
        this.firstOf = new int[region.size()];
        this.nextOf = new int[order.length];
    }

    /**
     * Returns the ordered owners of each partition.
     *
     * @param owners the new ownership, indexed by node and partition
     * @param before the previous ordered owners of each partition, with -1 for nodes that have left
     */
    static int[][] of(Region region, boolean[][] owners, int[][] before) {
        int[][] order = new int[before.length][];
        Arrays.setAll(order, partition -> keepPositions(region, owners, partition, before[partition]));
        OwnerOrdering ordering = new OwnerOrdering(region, order);
        for (int position = 0; position < region.replicas() - 1; position++) {
            ordering.balance(position);
        }
        return order;
    }

    /** Keeps remaining owners at their positions, and fills the gaps with new owners. */
    private static int[] keepPositions(Region region, boolean[][] owners, int partition, int[] before) {
        int[] positions = new int[region.replicas()];
        Arrays.fill(positions, NONE);
        boolean[] placed = new boolean[region.size()];
        for (int position = 0; position < Math.min(before.length, positions.length); position++) {
            int node = before[position];
            if (node != NONE && owners[node][partition]) {
                positions[position] = node;
                placed[node] = true;
            }
        }
        int position = 0;
        for (int node = 0; node < region.size(); node++) {
            if (owners[node][partition] && !placed[node]) {
                while (positions[position] != NONE) {
                    position++;
                }
                positions[position] = node;
            }
        }
        return positions;
    }

    private void balance(int position) {
        for (int partition = 0; partition < order.length; partition++) {
            int choice = position;
            while (!mayOccupy(partition, position, choice)) {
                choice++;
            }
            swap(partition, position, choice);
            prefixCounts[order[partition][position]]++;
        }
        for (int partition = 0; partition < order.length; partition++) {
            preferLessLoaded(partition, position);
        }
        boolean changed = true;
        while (changed) {
            changed = false;
            for (int node = 0; node < region.size(); node++) {
                while (transfer(node, position)) {
                    changed = true;
                }
            }
        }
    }

    /**
     * Returns whether the owner at index {@code choice} may move to the given position in a partition's owner list. No
     * other remaining owner may be in a zone that occurs less often before that position.
     */
    private boolean mayOccupy(int partition, int position, int choice) {
        int[] owners = order[partition];
        int wanted = zoneCountInPrefix(owners, position, owners[choice]);
        for (int later = position; later < owners.length; later++) {
            if (zoneCountInPrefix(owners, position, owners[later]) < wanted) {
                return false;
            }
        }
        return true;
    }

    private int zoneCountInPrefix(int[] owners, int position, int node) {
        int count = 0;
        for (int earlier = 0; earlier < position; earlier++) {
            if (region.zoneOf(owners[earlier]) == region.zoneOf(node)) {
                count++;
            }
        }
        return count;
    }

    /**
     * Returns how much more often than its fair share a node occurs in owner lists up to {@code position}, in units of
     * 1 / {@link Region#replicas}.
     */
    private long surplus(int node, int position) {
        return (long) prefixCounts[node] * region.replicas() - (long) owned[node] * (position + 1);
    }

    /**
     * Returns whether the balance improves if node {@code source} occupies this position in one owner list fewer, and
     * node {@code target} in one more.
     */
    private boolean improvesBalance(int source, int target, int position) {
        return surplus(source, position) - surplus(target, position) > region.replicas();
    }

    private void preferLessLoaded(int partition, int position) {
        int[] owners = order[partition];
        int best = position;
        for (int choice = position + 1; choice < owners.length; choice++) {
            if (mayOccupy(partition, position, choice)
                    && surplus(owners[choice], position) < surplus(owners[best], position)
                    && improvesBalance(owners[position], owners[choice], position)) {
                best = choice;
            }
        }
        if (best != position) {
            prefixCounts[owners[position]]--;
            prefixCounts[owners[best]]++;
            swap(partition, position, best);
        }
    }

    /**
     * Moves node {@code source} out of this position in one owner list, in favour of a less loaded node. Uses the
     * shortest chain of swaps, and returns false if no chain improves the balance.
     */
    private boolean transfer(int source, int position) {
        indexByOwner(position);
        int[] through = new int[region.size()];
        Arrays.fill(through, NONE);
        int[] queue = new int[region.size()];
        int reached = 1;
        queue[0] = source;
        for (int i = 0; i < reached; i++) {
            int target = queue[i];
            if (improvesBalance(source, target, position)) {
                swapAlongPath(source, target, through, position);
                return true;
            }
            for (int partition = firstOf[target]; partition != NONE; partition = nextOf[partition]) {
                for (int choice = position + 1; choice < order[partition].length; choice++) {
                    int node = order[partition][choice];
                    if (node != source && through[node] == NONE && mayOccupy(partition, position, choice)) {
                        through[node] = partition;
                        queue[reached++] = node;
                    }
                }
            }
        }
        return false;
    }

    private void swapAlongPath(int source, int target, int[] through, int position) {
        for (int node = target; node != source; ) {
            int partition = through[node];
            int predecessor = order[partition][position];
            swap(partition, position, positionOf(partition, node));
            node = predecessor;
        }
        prefixCounts[source]--;
        prefixCounts[target]++;
    }

    private void indexByOwner(int position) {
        Arrays.fill(firstOf, NONE);
        for (int partition = order.length - 1; partition >= 0; partition--) {
            int node = order[partition][position];
            nextOf[partition] = firstOf[node];
            firstOf[node] = partition;
        }
    }

    private int positionOf(int partition, int node) {
        int position = 0;
        while (order[partition][position] != node) {
            position++;
        }
        return position;
    }

    private void swap(int partition, int position, int other) {
        int[] owners = order[partition];
        int moved = owners[position];
        owners[position] = owners[other];
        owners[other] = moved;
    }
}
