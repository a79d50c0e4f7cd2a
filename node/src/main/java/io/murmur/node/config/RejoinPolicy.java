package io.murmur.node.config;

/** The startup behaviour of a node that has left the ring or was removed. */
public enum RejoinPolicy {
    /** Stays out of the ring, and keeps its data. */
    NEVER,
    /** Archives its data, and joins as a new node. */
    ARCHIVE,
    /** Deletes its data, and joins as a new node. */
    DELETE;

    static RejoinPolicy parse(String text) {
        for (RejoinPolicy policy : values()) {
            if (policy.name().equalsIgnoreCase(text.strip())) {
                return policy;
            }
        }
        throw new IllegalArgumentException("it must be never, archive or delete");
    }
}
