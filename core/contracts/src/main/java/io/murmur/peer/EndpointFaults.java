package io.murmur.peer;

import io.murmur.model.NodeId;
import io.murmur.protocol.schema.Wire.Size;
import java.util.List;

/**
 * The faults that a node gossips about itself. Other nodes still send it requests, but route clients around it, and do
 * not count on it when they decide whether a node may be stopped.
 *
 * @param isFaulty whether the node's disk, clock or data has a problem
 * @param unreachable peers that run, but do not answer the node; at most {@value
 *     #MAX_UNREACHABLE}
 */
public record EndpointFaults(
        boolean isFaulty, @Size(MAX_UNREACHABLE) List<NodeId> unreachable) {

    /** Keeps a node's state well within the size limit of a gossip message. */
    public static final int MAX_UNREACHABLE = 32;

    public static final EndpointFaults NONE = new EndpointFaults(false, List.of());

    public EndpointFaults {
        unreachable = List.copyOf(unreachable);
    }
}
