package io.murmur.protocol;

import io.murmur.model.Key;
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

    /** Joins a reply to its request; chosen by whoever asked. */
    long id();

    /**
     * Returns the keys that order this message on a connection. A short message may overtake a long one only if the two
     * have no such key in common.
     */
    default List<Key> orderingKeys() {
        return List.of();
    }

    /** Asks for something before a deadline. */
    interface Request extends Message {

        /**
         * The epoch the sender routed by: of a client's request that of its ring; between nodes, the epoch {@link
         * io.murmur.model.ring.Ring#since since} which the partition has been as the sender sees it.
         */
        long epoch();

        /**
         * When the sender stops waiting, on this process's {@link io.murmur.model.Clock#monotonicNanos()}. The wire carries what is left
         * of it, so that no two clocks are ever compared. Work that is past it is dropped, not done.
         */
        long deadlineNanos();
    }

    /** Answers a request. */
    interface Reply extends Message {

        /** The epoch of the sender's ring: a greater one than the receiver's says that its ring is old. */
        long epoch();
    }
}
