package io.murmur.simulation;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The endpoint of a node or client in the simulated network. It is open while a process is running. */
final class SimulatedPort {

    private final NodeId id;
    private final String name;
    private final boolean isNode;
    private final int number;
    private @Nullable Binding binding;

    SimulatedPort(NodeId id, String name, boolean isNode, int number) {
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
        binding = new Binding(new PeerMessageCodec(clock), receiver);
    }

    void close() {
        binding = null;
    }

    @Nullable
    Binding binding() {
        return binding;
    }

    /** The process bound to a port. Its codec converts between deadlines and timeouts with that process's clock. */
    record Binding(MessageCodec codec, BiConsumer<NodeId, Message> receiver) {}
}
