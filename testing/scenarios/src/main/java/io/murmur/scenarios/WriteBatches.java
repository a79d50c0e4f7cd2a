package io.murmur.scenarios;

import io.murmur.cluster.Network;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.message.StoreWrites;
import io.murmur.model.NodeId;
import io.murmur.protocol.Message;
import java.util.List;
import java.util.function.Predicate;

/** Lets tests and mutants treat the requests of a {@link StoreWrites} batch like individual messages. */
final class WriteBatches {
    private WriteBatches() {}

    /** Returns the requests of a batch, or else the message itself. */
    static List<? extends Message> parts(Message message) {
        return message instanceof StoreWrites batch ? batch.writes() : List.of(message);
    }

    /** Sends the {@link #parts} of a message that pass a filter. Those of a batch stay in one message. */
    static void sendFiltered(Network network, NodeId to, Message message, Predicate<Message> filter) {
        if (message instanceof StoreWrites batch) {
            List<PeerRequest.Store> passing =
                    batch.writes().stream().filter(filter).toList();
            if (!passing.isEmpty()) {
                network.send(to, new StoreWrites(batch.id(), batch.epoch(), batch.deadlineNanos(), passing));
            }
        } else if (filter.test(message)) {
            network.send(to, message);
        }
    }
}
