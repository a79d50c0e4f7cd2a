package io.murmur.gossip;

/** The local failure detector's view of a node. Other nodes may disagree. */
public enum LivenessState {
    /** The node's heartbeat advances, and it replies to direct messages. */
    ALIVE,
    /** The node's heartbeat is overdue, and it is being pinged indirectly. It still counts as alive. */
    SUSPECT,
    /**
     * The node is known through gossip but does not count as alive: it has not replied to this node yet, or has stopped
     * replying, as in a one-way network partition.
     */
    UNREACHABLE,
    /** Indirect pings to the node failed, or it announced its shutdown. */
    DEAD
}
