package io.murmur.engine;

import io.murmur.model.ring.Ring;

/** Receives events about this node's cluster membership. All methods are called on the control thread. */
public interface MembershipListener {
    /** Called when a ring has been stored on disk and takes effect. */
    void adopted(Ring ring);

    /** Called when gossip discovers a new node or a changed address. */
    void addressesChanged();

    /** Reports what this node is waiting for before it can become a ring member. */
    void onWaiting(String status);

    /** Called when this node runs on a copy of another running node's data directory. The process must exit. */
    void onDuplicateIdentity(String reason);

    /** Called when this node cannot join the cluster and has stopped trying. */
    void onJoinRejected(String reason);

    /** Called when gossip has raised this node's generation. Persist it: the next start must use a higher one. */
    void generationRaised(long generation);
}
