package io.murmur.engine;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import io.murmur.spi.Requester;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Handles the messages that arrive on a node's connections. Thread-safe. */
public interface Receiver {

    /** Handles a message from a peer or from this node itself. */
    void receive(NodeId from, Message message);

    /**
     * Handles a client request, and replies exactly once.
     *
     * @param sinceNanos the arrival time of the request, on the node's monotonic clock
     * @param callerLoop the caller's event loop, which runs {@code reply}
     */
    void call(
            ClientRequest request,
            long sinceNanos,
            Requester requester,
            Executor callerLoop,
            Consumer<ClientReply> reply);

    /** Loads the data of these keys into the CPU cache, because the calling thread is about to read them. */
    void prefetch(List<Key> keys);

    /** A receiver that intercepts only client requests, and passes everything else to another receiver. */
    interface Forwarding extends Receiver {
        Receiver delegate();

        @Override
        default void receive(NodeId from, Message message) {
            delegate().receive(from, message);
        }

        @Override
        default void prefetch(List<Key> keys) {
            delegate().prefetch(keys);
        }
    }
}
