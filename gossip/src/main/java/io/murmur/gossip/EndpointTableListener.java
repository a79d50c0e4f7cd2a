package io.murmur.gossip;

/**
 * Receives the changes that {@link EndpointTable} detects. {@code direct} is true if the update came from the node
 * itself.
 */
interface EndpointTableListener {

    /** Called when a node is seen for the first time. */
    void onDiscovered(Endpoint endpoint, boolean direct);

    /** Called when a node's heartbeat advances. */
    void onHeartbeat(Endpoint endpoint, boolean direct);

    /** Called when a node has restarted with a higher generation. */
    void onRestarted(Endpoint endpoint, boolean direct);

    /** Called when a node's attributes change. */
    void onAttributesChanged(Endpoint endpoint);

    /** Called when the local node raises its generation above one that its peers reported. */
    void onGenerationRaised(long generation);
}
