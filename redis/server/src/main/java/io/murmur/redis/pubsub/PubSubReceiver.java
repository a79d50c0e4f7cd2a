package io.murmur.redis.pubsub;

import io.murmur.model.NodeId;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.Publication;
import io.murmur.spi.Network;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Delivers pub/sub messages from other nodes in order, and reports possible message loss. Each sender's messages form a
 * stream with byte offsets. A loss is reported at a gap in the offsets, before any later message is delivered, and when
 * a stream times out before its sender has closed it. Thread-safe.
 */
public final class PubSubReceiver {

    private final Network network;
    private final Executor afterDelivery;
    private final Consumer<Publication> onPublication;
    private final Consumer<NodeId> onLoss;
    private final Map<Long, Stream> streams = new HashMap<>();

    private static final class Stream {
        private final NodeId sender;
        private long offset;
        private int silentTicks;
        private boolean isEnded;

        Stream(NodeId sender, long offset) {
            this.sender = sender;
            this.offset = offset;
        }
    }

    /**
     * Creates a receiver.
     *
     * @param network sends acknowledgements; must be thread-safe
     * @param afterDelivery runs a task after the event loops have passed all earlier publications to local subscribers
     * @param onLoss receives the node whose publications may have been lost
     */
    public PubSubReceiver(
            Network network, Executor afterDelivery, Consumer<Publication> onPublication, Consumer<NodeId> onLoss) {
        this.network = network;
        this.afterDelivery = afterDelivery;
        this.onPublication = onPublication;
        this.onLoss = onLoss;
    }

    public synchronized void receive(NodeId from, PubSubMessage.Data data) {
        Stream stream = advance(from, data.id(), data.offset(), data.acknowledged());
        // Skip a duplicate or late message. A late one has already been reported as lost.
        if (stream.offset == data.offset()) {
            stream.offset += data.publication().size();
            onPublication.accept(data.publication());
        }
    }

    public synchronized void receive(NodeId from, PubSubMessage.Heartbeat heartbeat) {
        advance(from, heartbeat.id(), heartbeat.offset(), heartbeat.acknowledged()).isEnded |= heartbeat.isLast();
        afterDelivery.execute(() ->
                network.send(from, new PubSubMessage.Ack(heartbeat.id(), heartbeat.offset(), heartbeat.isLast())));
    }

    private Stream advance(NodeId from, long id, long offset, long acknowledged) {
        Stream stream = streams.computeIfAbsent(id, unknown -> new Stream(from, acknowledged));
        stream.silentTicks = 0;
        if (offset > stream.offset) {
            stream.offset = offset;
            onLoss.accept(from);
        }
        return stream;
    }

    /**
     * Removes the streams that have received nothing for {@link PubSubSender#TIMEOUT_TICKS} ticks, and reports a loss
     * for each one that had carried messages and that its sender had not closed.
     */
    public synchronized void tick() {
        for (Iterator<Stream> all = streams.values().iterator(); all.hasNext(); ) {
            Stream stream = all.next();
            if (++stream.silentTicks >= PubSubSender.TIMEOUT_TICKS) {
                all.remove();
                if (!stream.isEnded && stream.offset > 0) {
                    onLoss.accept(stream.sender);
                }
            }
        }
    }
}
