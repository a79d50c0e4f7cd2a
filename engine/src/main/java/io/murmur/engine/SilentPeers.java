package io.murmur.engine;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RequestBatch;
import io.murmur.protocol.Message;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects messages from nodes that a near-cache subscription assumes to be down (docs/design/changes.md#near-caches).
 * The map is empty while all nodes are up. Thread-safe.
 */
final class SilentPeers {

    private final Map<NodeId, Long> periods = new ConcurrentHashMap<>();
    private final AtomicLong lastPeriod = new AtomicLong();
    private final Supplier<@Nullable Ring> rings;

    /** Creates an instance. {@code rings} supplies this node's ring, or null if it has none yet. */
    SilentPeers(Supplier<@Nullable Ring> rings) {
        this.rings = rings;
    }

    /** Ends a node's period of silence. Call it before the node's message is processed. */
    void receivedFrom(NodeId node, Message message) {
        if (periods.isEmpty()) {
            return;
        }
        periods.remove(node);
        if (message instanceof PeerRequest || message instanceof RequestBatch) {
            Ring ring = rings.get();
            if (ring == null || ring.member(node) == null) {
                // A coordinator that has left the ring is not polled, so it could be reading from any of the silent
                // nodes unnoticed. End all periods.
                periods.clear();
            }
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
