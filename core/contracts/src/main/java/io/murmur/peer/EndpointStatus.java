package io.murmur.peer;

/** The lifecycle state that a node gossips about itself. The ordinal is the wire code, so only append constants. */
public enum EndpointStatus {
    /** The node is streaming its partitions and serves no reads yet. */
    JOINING,
    /** The node serves requests. */
    UP,
    /** The node serves requests while it hands over its partitions. */
    LEAVING,
    /** The node has handed over all partitions and will not rejoin with this identity. */
    LEFT,
    /** The node is shutting down gracefully and is expected to restart. */
    STOPPING;

    /** Returns whether requests may be sent to a node in this state. */
    public boolean acceptsRequests() {
        return switch (this) {
            case JOINING, UP, LEAVING -> true;
            case LEFT, STOPPING -> false;
        };
    }
}
