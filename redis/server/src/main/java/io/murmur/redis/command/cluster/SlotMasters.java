package io.murmur.redis.command.cluster;

import io.murmur.redis.backend.RedisTopology.NodeEndpoint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which owner of each partition is presented to clients as master. Any owner would work. Adjacent partitions
 * get the same master where possible, to minimize the number of slot ranges. Each node's target share is the load it
 * would have if every partition were split equally among its owners.
 */
final class SlotMasters {

    /** The number of rebalancing passes. Two passes leave an imbalance of only one or two partitions. */
    private static final int BALANCING_PASSES = 2;

    /** The imbalance, in partitions, that justifies splitting a range. Smaller differences can result from rounding. */
    private static final double SPLIT_THRESHOLD = 2.01;

    private final List<List<NodeEndpoint>> owners;
    private final @Nullable NodeEndpoint[] masters;

    /** The number of partitions that each node lacks to reach its share; negative if it has too many. */
    private final Map<NodeEndpoint, Double> deficit = new HashMap<>();

    private SlotMasters(List<List<NodeEndpoint>> owners) {
        this.owners = owners;
        this.masters = new NodeEndpoint[owners.size()];
        for (List<NodeEndpoint> candidates : owners) {
            for (NodeEndpoint owner : candidates) {
                deficit.merge(owner, 1.0 / candidates.size(), Double::sum);
            }
        }
    }

    /**
     * Returns the master of each partition, or null for a partition without candidates.
     *
     * @param owners the candidates for each partition
     */
    static List<@Nullable NodeEndpoint> choose(List<List<NodeEndpoint>> owners) {
        SlotMasters choice = new SlotMasters(owners);
        choice.sweep();
        for (int pass = 0; pass < BALANCING_PASSES; pass++) {
            choice.balance();
        }
        List<@Nullable NodeEndpoint> masters = new ArrayList<>();
        for (NodeEndpoint master : choice.masters) {
            masters.add(master);
        }
        return masters;
    }

    private double deficit(NodeEndpoint node) {
        return deficit.getOrDefault(node, 0.0);
    }

    private void assign(int partition, NodeEndpoint master) {
        NodeEndpoint previous = masters[partition];
        if (previous != null) {
            deficit.merge(previous, 1.0, Double::sum);
        }
        deficit.merge(master, -1.0, Double::sum);
        masters[partition] = master;
    }

    /**
     * Assigns consecutive partitions to one master until it has its share or is not an owner, then switches to the
     * owner that can take the longest run.
     */
    private void sweep() {
        NodeEndpoint current = null;
        for (int partition = 0; partition < masters.length; partition++) {
            if (current == null || !owners.get(partition).contains(current) || deficit(current) <= 0) {
                current = farthest(partition);
            }
            if (current != null) {
                assign(partition, current);
            }
        }
    }

    private @Nullable NodeEndpoint farthest(int partition) {
        NodeEndpoint best = null;
        double farthest = 0;
        for (NodeEndpoint owner : owners.get(partition)) {
            // Nodes that already have their share rank last, and the most overloaded ranks lowest.
            double runLength = deficit(owner) <= 0 ? deficit(owner) - masters.length : runLength(partition, owner);
            if (best == null || runLength > farthest) {
                best = owner;
                farthest = runLength;
            }
        }
        return best;
    }

    /** Returns how many consecutive partitions the owner could take, starting at {@code partition}. */
    private int runLength(int partition, NodeEndpoint owner) {
        int runLength = 0;
        while (partition + runLength < masters.length
                && runLength < deficit(owner)
                && owners.get(partition + runLength).contains(owner)) {
            runLength++;
        }
        return runLength;
    }

    /**
     * Moves partitions from overloaded masters to less loaded owners. {@link #sweep} overloads a node when all owners
     * of a partition have already reached their target share.
     */
    private void balance() {
        for (int partition = 0; partition < masters.length; partition++) {
            for (NodeEndpoint owner : owners.get(partition)) {
                NodeEndpoint master = masters[partition];
                if (master != null && deficit(owner) - deficit(master) > SPLIT_THRESHOLD) {
                    assign(partition, owner);
                }
            }
        }
    }
}
