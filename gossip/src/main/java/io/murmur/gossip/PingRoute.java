package io.murmur.gossip;

import io.murmur.model.NodeId;

/** The path of a ping: from this node to {@code via}, and from there to {@code target}, unless the two are equal. */
public record PingRoute(NodeId via, NodeId target) {

    /** Returns whether the ping goes to only one node. */
    public boolean isDirect() {
        return via.equals(target);
    }
}
