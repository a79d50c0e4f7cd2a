package io.murmur.membership;

import io.murmur.model.NodeId;

/**
 * Decides whether to replace a ring member that has this node's name and address, and so may be this node before it
 * lost its data.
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
        /** Replacing the member would lose data permanently, so an operator must decide. */
        NEEDS_OPERATOR
    }

    /** Returns how to treat {@code member}. Called periodically on the control loop. */
    Verdict of(NodeId member);
}
