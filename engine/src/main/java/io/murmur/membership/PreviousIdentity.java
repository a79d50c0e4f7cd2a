package io.murmur.membership;

import io.murmur.model.NodeId;

/**
 * Decides whether this node may take the place of another node in the ring, which is usually this node before it lost
 * its data.
 */
@FunctionalInterface
public interface PreviousIdentity {

    /** How to treat the existing member. */
    enum Verdict {
        /** The member is dead and can be replaced. */
        REPLACE,
        /**
         * The member may be alive, for example if its configuration was copied to another machine. Check again later.
         */
        WAIT,
        /** The member replies to this node. Check again later. */
        ALIVE,
        /** The member is dead, but replacing it would lose data permanently, so an operator must decide. */
        NEEDS_OPERATOR
    }

    /** Returns how to treat {@code member}. Called periodically on the control loop. */
    Verdict of(NodeId member);
}
