package io.murmur.node.http.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /cluster}. The numbers are 0 if the responding node has no ring.
 *
 * @param node the name of the responding node
 * @param nodes all nodes known from the ring or from gossip
 */
public record ClusterStatus(
        String cluster,
        String node,
        long epoch,
        int clusterVersion,
        int replicas,
        ChangeStatus.@Nullable Running change,
        ChangeStatus.@Nullable Ended lastChange,
        List<NodeStatus> nodes) {

    public ClusterStatus withNodes(List<NodeStatus> others) {
        return new ClusterStatus(cluster, node, epoch, clusterVersion, replicas, change, lastChange, others);
    }

    /** Returns the nodes in the ring, including joining and leaving ones. */
    public List<NodeStatus> participants() {
        return nodes.stream().filter(known -> !known.role().equals("none")).toList();
    }

    /** Returns the number of partitions that the current change has transferred, out of {@link #total}. */
    public long done() {
        return nodes.stream().mapToLong(NodeStatus::done).sum();
    }

    public long total() {
        return nodes.stream().mapToLong(NodeStatus::total).sum();
    }
}
