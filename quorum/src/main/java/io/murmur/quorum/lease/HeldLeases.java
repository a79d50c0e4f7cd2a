package io.murmur.quorum.lease;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerReply;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The read leases that a shard holds as a coordinator. Confined to the shard's thread. */
public interface HeldLeases {

    /**
     * How long a holder may use a term, counted from when it has sent the request that started or extended the term.
     */
    Duration TERM = Duration.ofMillis(250);

    /** The time after which either side may forget a term that has run out, together with its leases. */
    Duration RETENTION = Duration.ofMinutes(10);

    /**
     * A request for a lease or for a renewal, with the time of its sending on two clocks. The system clock counts a
     * suspension of the machine, which the monotonic clock does not.
     */
    record Request(LeaseMessage.Ask ask, long sentNanos, long sentSystemMillis) {}

    /**
     * A lease that is valid now.
     *
     * @param sinceNanos an uptime of this node since which the grantor has held the cell
     */
    record Lease(NodeId grantor, long sinceNanos) {}

    /** Counts a client's read of a key. */
    void onRead(Key key);

    /** Returns whether {@link #find} may return a lease. */
    boolean mayHaveLease(Key key);

    /** Returns the request to send with a read, or null if the key changes too often or is read too rarely. */
    @Nullable
    Request ask(Key key);

    /**
     * Records the lease that a reply grants, unless the key has been released since the request.
     *
     * @param uptimeNanos this node's current uptime
     */
    void onReply(NodeId from, Key key, Request request, PeerReply.DigestReply reply, long uptimeNanos);

    /** Returns a lease whose grantor holds this cell now, or null. A null cell stands for an absent key. */
    @Nullable
    Lease find(Key key, @Nullable Cell cell);

    /** Releases the lease on a key that is about to change, so that the change need not wait for a recall. */
    void release(Key key);

    /** Releases the lease on a key, and counts a change against its reads. Call it once for each change. */
    void onChange(Key key);

    /** Handles a grantor's message. */
    void receive(NodeId from, LeaseMessage message, LeaseMessage.ToHolder body);

    /** Releases all leases and asks for no more, so that no change waits for this node while it is down. */
    void stop();
}
