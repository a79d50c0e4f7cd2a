package io.murmur.simulation;

import io.murmur.cluster.wire.PeerMessageCodec;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Port by which a node or a client is plugged into the network. Open while there is a process behind it. */
final class Port {

    private final NodeId id;
    private final String name;
    private final boolean isNode;
    private final int number;
    private @Nullable Plug plug;

    Port(NodeId id, String name, boolean isNode, int number) {
        this.id = id;
        this.name = name;
        this.isNode = isNode;
        this.number = number;
    }

    NodeId id() {
        return id;
    }

    String name() {
        return name;
    }

    boolean isNode() {
        return isNode;
    }

    int number() {
        return number;
    }

    void open(Clock clock, BiConsumer<NodeId, Message> receiver) {
        plug = new Plug(new PeerMessageCodec(clock), receiver);
    }

    void close() {
        plug = null;
    }

    @Nullable
    Plug plug() {
        return plug;
    }

    /** One life behind a port. Its codec turns deadlines into budgets by the life's own clock. */
    record Plug(MessageCodec codec, BiConsumer<NodeId, Message> receiver) {}
}
