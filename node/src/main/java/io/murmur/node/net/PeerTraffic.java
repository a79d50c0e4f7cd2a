package io.murmur.node.net;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the traffic of all {@link PeerLinks} of a node. Thread-safe. */
public final class PeerTraffic {
    private final LongAdder dropped = new LongAdder();

    /** Bytes that are not yet in {@link #bytesByZone}, because a connection does not know its peer's zone. */
    private final Map<NodeId, LongAdder> bytesByNode = new ConcurrentHashMap<>();

    private final Map<String, Long> bytesByZone = new HashMap<>();

    void countDropped() {
        dropped.increment();
    }

    /** Returns the number of messages dropped because a peer was disconnected or congested. */
    public long droppedMessages() {
        return dropped.sum();
    }

    LongAdder bytesSentTo(NodeId node) {
        return bytesByNode.computeIfAbsent(node, ignored -> new LongAdder());
    }

    /** Returns the bytes sent to the given nodes and to those of earlier calls, by {@code region/zone}. */
    public synchronized Map<String, Long> sentBytesByZone(List<Member> nodes) {
        for (Member node : nodes) {
            bytesByZone.merge(
                    node.region() + "/" + node.zone(), bytesSentTo(node.id()).sumThenReset(), Long::sum);
        }
        return Map.copyOf(bytesByZone);
    }
}
