package io.murmur.redis.backend;

import io.murmur.peer.Publication;
import java.util.concurrent.CompletableFuture;

/** Exchanges pub/sub messages with the other nodes. All methods are thread-safe and do not block. */
public interface PubSubBackend {

    /** Receives the messages of other nodes, on any event loop. */
    interface Listener {

        /** Delivers a message. The messages of one node arrive in the order in which they were published. */
        void received(Publication message);

        /**
         * Reports that messages from the named node may have been lost, before any later message from it is delivered.
         */
        void lost(String node);

        /** Reports that a node has started, failed or been removed, which may have lost messages without a trace. */
        default void mayHaveLost() {}

        /** Reports that this node is not in the ring, and so receives no messages. Called periodically meanwhile. */
        default void outsideRing() {}

        /** Called every 100 ms. */
        default void tick() {}
    }

    /** Adds a listener. */
    void listen(Listener listener);

    /** Sends a message to all other nodes, at most once. */
    void broadcast(Publication message);

    /**
     * Returns a future that completes when publishers may send more. If they do not wait for it, messages may be lost.
     */
    CompletableFuture<?> capacity();
}
