package io.murmur.simulation;

import io.murmur.model.NodeId;
import java.util.Set;

/**
 * A one-way network partition, which drops all messages from the nodes in {@code from} to the nodes in {@code to}.
 *
 * @param sinceNanos the simulated time at which the partition started
 */
record NetworkCut(Set<NodeId> from, Set<NodeId> to, long sinceNanos) {

    boolean separates(NodeId sender, NodeId receiver) {
        return from.contains(sender) && to.contains(receiver);
    }
}
