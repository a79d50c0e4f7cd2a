package io.murmur.spi;

import io.murmur.model.NodeId;

/**
 * The failure detector's view of which nodes are alive. The view may be out of date, so only availability depends on
 * it, never safety.
 */
@FunctionalInterface
public interface Liveness {

    boolean isAlive(NodeId node);

    /** Returns whether a node's host receives messages, even if the node itself has not replied for a while. */
    default boolean isReachable(NodeId node) {
        return isAlive(node);
    }
}
