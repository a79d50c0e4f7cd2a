package io.murmur.engine;

import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Message;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Receiver of what a node's connections have read. From any thread. */
public interface Receiver {

    /** Takes what another node, or this one, has said. */
    void receive(NodeId from, Message message);

    /**
     * Takes a client's request, and replies exactly once.
     *
     * @param sinceNanos when the request came, on the node's monotonic clock
     * @param home the caller's thread, on which the reply is told
     */
    void call(ClientRequest request, long sinceNanos, Executor home, Consumer<ClientReply> reply);

    /** Takes note that these keys are about to be read from the caller's thread. */
    void expect(List<Key> keys);
}
