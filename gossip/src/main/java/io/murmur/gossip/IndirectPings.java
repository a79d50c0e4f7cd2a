package io.murmur.gossip;

import io.murmur.model.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks pings sent on behalf of other nodes, so that their replies can be relayed. Evicts the oldest entry when full.
 */
final class IndirectPings {

    /**
     * A ping sent on behalf of another node.
     *
     * @param requester the node that requested the ping
     * @param id the id of that node's request
     */
    record Relay(NodeId requester, long id, NodeId target) {}

    private static final int MAX_PENDING = 1024;

    private final Map<Long, Relay> relays = new LinkedHashMap<>();

    void add(long pingId, Relay relay) {
        if (relays.size() >= MAX_PENDING) {
            relays.remove(relays.keySet().iterator().next());
        }
        relays.put(pingId, relay);
    }

    /** Removes and returns the entry that matches a reply, or returns null if there is none. */
    @Nullable
    Relay take(long pingId, NodeId from) {
        Relay relay = relays.get(pingId);
        if (relay == null || !relay.target.equals(from)) {
            return null;
        }
        relays.remove(pingId);
        return relay;
    }
}
