package io.murmur.gossip;

import io.murmur.model.NodeId;
import io.murmur.peer.EndpointAttributes;

/**
 * Receives gossip events. Called on the control loop after the round or message has been processed, so it may call back
 * into the {@link Gossiper}. Must not block or throw.
 */
public interface GossipListener {

    /** Called when a node is discovered or its attributes change. The node is not necessarily alive. */
    void learned(NodeId node, EndpointAttributes attributes);

    /** Called when a node becomes alive. Always precedes {@link #dead} for that node. */
    void alive(NodeId node);

    /** Called when a live node is marked dead or unreachable, or announces its shutdown. */
    void dead(NodeId node);

    /** Called when a node has restarted, and so has lost its in-memory state. */
    void restarted(NodeId node, long generation);

    /**
     * Called when a node advertises a ring epoch above the local one ({@link Gossiper#ringEpoch}). Repeats for every
     * such message until the local epoch catches up.
     */
    void newerRing(NodeId holder, long epoch);

    /**
     * Called when the local node raises its generation because peers knew a higher one, for example after a backward
     * clock step or data loss. Persist the value: the next start must use a higher generation.
     */
    void generationRaised(long generation);
}
