package io.murmur.simulation;

import io.murmur.model.NodeId;
import java.util.Set;

/**
 * Cut between nodes: messages from these to those vanish; the other direction takes a cut of its own.
 *
 * @param sinceNanos in simulated time
 */
record Cut(Set<NodeId> from, Set<NodeId> to, long sinceNanos) {

    boolean separates(NodeId sender, NodeId receiver) {
        return from.contains(sender) && to.contains(receiver);
    }
}
