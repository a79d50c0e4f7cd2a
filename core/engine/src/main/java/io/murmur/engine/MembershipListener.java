package io.murmur.engine;

import io.murmur.model.ring.Ring;

/** Listener of what a node learns of its place in the cluster. Told on the control thread. */
public interface MembershipListener {
    /** This ring counts from now on, and is on disk. */
    void adopted(Ring ring);

    /** Nodes are reached elsewhere, or there are others. */
    void addressesChanged();

    /** What this node waits for while it has no place in a ring. */
    void awaits(String what);

    /** Another process is this node: this one runs on a copy of its data folder, and must end. */
    void copied(String why);

    /** This node cannot get in, and gives up. */
    void refused(String why);

    /** To be kept: the next life's generation must be greater. */
    void generationRaised(long generation);
}
