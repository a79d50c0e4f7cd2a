package io.murmur.engine;

import io.murmur.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Detects messages from nodes that a near-cache subscription assumes to be down (decision 0052). The map is empty while
 * all nodes are up. Thread-safe.
 */
final class SilentPeers {

    private final Map<NodeId, Long> periods = new ConcurrentHashMap<>();
    private final AtomicLong lastPeriod = new AtomicLong();

    /** Ends a node's period of silence. Call it before the node's message is processed. */
    void receivedFrom(NodeId node) {
        if (!periods.isEmpty()) {
            periods.remove(node);
        }
    }

    /**
     * Returns an id for each node's current period of silence. Two calls return equal lists only if they name the same
     * nodes, and no message from these nodes arrived in between.
     */
    List<Long> periodsOf(List<NodeId> nodes) {
        return nodes.stream()
                .map(node -> periods.computeIfAbsent(node, ignored -> lastPeriod.incrementAndGet()))
                .toList();
    }
}
