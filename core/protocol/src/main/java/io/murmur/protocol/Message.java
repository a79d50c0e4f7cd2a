package io.murmur.protocol;

import io.murmur.model.Key;
import io.murmur.model.ring.ClusterVersion;
import java.util.List;

/**
 * A message between a client and a node, or between two nodes. A reply carries the id of its request, which the sender
 * of the request chooses to be unique among its requests in flight. A receiver must tolerate duplicate and late
 * messages, and replies to requests that it no longer knows.
 *
 * <p>The client protocol consists of the sealed families {@link Handshake}, {@link ClientRequest} and {@link
 * ClientReply}. This interface is not sealed because the peer protocol adds its messages in another module, as the
 * sealed family {@code PeerMessage}. There are no other implementations.
 */
public interface Message {

    /** Returns the correlation id, which the requester chooses and the reply repeats. */
    long id();

    /**
     * Returns the keys that order this message on a connection. A small message may overtake a large one only if they
     * share no such key.
     */
    default List<Key> orderingKeys() {
        return List.of();
    }

    /**
     * Returns the oldest supported {@link ClusterVersion}, or client protocol version, that includes everything in this
     * message. Override it in each message that a later version adds or extends.
     */
    default int sinceVersion() {
        return ClusterVersion.RELEASED.oldest();
    }

    /** A message that expects a reply before a deadline. */
    interface Request extends Message {

        /**
         * Returns the epoch used for routing. Clients send their ring's epoch, and nodes send the {@linkplain
         * io.murmur.model.ring.Ring#ownershipEpoch epoch in which the partition's owners last changed}.
         */
        long epoch();

        /**
         * Returns the deadline on the local {@link io.murmur.model.Clock#monotonicNanos()} clock. It is transmitted as
         * the remaining time, so clocks of different machines are never compared. Expired requests are dropped.
         */
        long deadlineNanos();
    }

    /** The reply to a {@link Request}. */
    interface Reply extends Message {

        /** Returns the epoch of the sender's ring, from which the receiver can detect that its own ring is stale. */
        long epoch();
    }
}
