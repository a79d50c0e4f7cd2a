package io.murmur.spi;

import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;

/**
 * Supplies the node's current ring, which may change between any two calls. Every returned ring is already durable, so
 * a restart never reverts to an older one.
 *
 * <p>Thread-safe and non-blocking.
 */
public interface RingSource {

    Ring current();

    /** Requests the ring from a node whose message showed a newer epoch. Cheap enough to call for every message. */
    void fetchNewerFrom(NodeId node);

    /** Returns a node's name for messages; see {@link Ring#nameOf}. */
    default String nameOf(NodeId node) {
        return Ring.nameOf(current(), node);
    }
}
