package io.murmur.cluster;

import io.murmur.model.NodeId;

/**
 * Belief about who is alive. A belief, not a fact: requests to a live node may fail and a dead one may have just returned; only
 * availability depends on it, never safety.
 */
@FunctionalInterface
public interface Liveness {

    boolean isAlive(NodeId node);
}
