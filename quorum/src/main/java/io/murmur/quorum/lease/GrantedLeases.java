package io.murmur.quorum.lease;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.peer.LeaseMessage;
import java.time.Duration;
import java.util.List;

/** The read leases that a shard's replica has granted, and the changes that wait for them. Confined to its thread. */
public interface GrantedLeases {

    /**
     * How long a grantor honours a term after extending it. The margin over the holder's term allows for clock drift.
     */
    Duration TERM = HeldLeases.TERM.multipliedBy(11).dividedBy(10);

    /** A cell, vote or clear that is about to be admitted. The key may be that of a range tombstone. */
    record Change(Key key, Version version) {}

    /**
     * Grants a lease if possible. Call it before reading the key, so that the read sees every change that has not
     * waited.
     *
     * @return the lease's term, or {@link LeaseMessage#NO_TERM}
     */
    long grant(NodeId from, Key key, LeaseMessage.Ask ask);

    /** Returns whether a change must {@link #await} its turn. If not, the caller must admit it in the current task. */
    boolean delays(Key key, Version version);

    /** Returns whether a new request for a key would overtake a waiting one. */
    boolean hasWaiting(Key key);

    /**
     * Recalls the leases that delay some changes, and runs a task when none is left and the earlier tasks for these
     * keys have run. Grants no lease on the keys meanwhile.
     */
    void await(List<Change> changes, Runnable task);

    /**
     * Grants no lease under a range tombstone that has been passed to the storage, because reads do not wait for it.
     */
    void onRangeWriteStarted(Key rangeTombstone);

    /** Records that a range tombstone is visible, or has been rejected. */
    void onRangeWriteEnded(Key rangeTombstone);

    /** Runs a task, possibly before returning, when all terms that began under an earlier ring have run out. */
    void afterTermsOfOlderRings(Runnable task);

    /**
     * Delays all changes until the terms of this node's previous process have run out.
     *
     * @param stoppedNanos a time on the monotonic clock at which that process had stopped
     */
    void honourTermsBefore(long stoppedNanos);

    /** Handles a holder's message. */
    void receive(NodeId from, LeaseMessage message, LeaseMessage.ToGrantor body);
}
