package io.murmur.gossip;

import io.murmur.model.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Quarantines recently removed nodes. Peers that have not removed a node yet still gossip about it, which would add it
 * again indefinitely. Such gossip is ignored for a fixed time, unless it has a newer generation.
 */
final class RemovedNodes {

    private record Removal(long generation, long untilNanos) {}

    private final long durationNanos;
    private final Map<NodeId, Removal> removals = new LinkedHashMap<>();

    RemovedNodes(long durationNanos) {
        this.durationNanos = durationNanos;
    }

    void remove(NodeId node, long generation, long nowNanos) {
        removals.remove(node);
        removals.put(node, new Removal(generation, nowNanos + durationNanos));
    }

    void readmit(NodeId node) {
        removals.remove(node);
    }

    /** Returns whether gossip about this generation of the node must be ignored. */
    boolean isQuarantined(NodeId node, long generation, long nowNanos) {
        if (removals.isEmpty()) {
            return false;
        }
        Removal removal = removals.get(node);
        return removal != null && removal.untilNanos - nowNanos > 0 && generation <= removal.generation;
    }

    /** Drops the entries whose quarantine has ended. */
    void expire(long nowNanos) {
        removals.values().removeIf(removal -> removal.untilNanos - nowNanos <= 0);
    }
}
