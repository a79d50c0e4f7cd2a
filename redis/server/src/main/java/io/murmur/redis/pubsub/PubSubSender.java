package io.murmur.redis.pubsub;

import io.murmur.model.NodeId;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.Publication;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends this node's publications to all other nodes, in order, at most once, and with flow control. Thread-safe.
 *
 * <p>Each peer has a window of unacknowledged bytes. Publications beyond it are queued, and publishers are asked to
 * wait. The queue is dropped if it overflows or the peer does not respond, so that one node cannot block all
 * publishers. Nothing is retransmitted: the peer's {@link PubSubReceiver} detects the gap.
 */
public final class PubSubSender {

    /**
     * The interval for {@link #tick} and {@link PubSubReceiver#tick}. Timeouts count ticks, so a pause of this process
     * does not expire them.
     */
    public static final int TICK_MILLIS = 100;

    static final int TIMEOUT_TICKS = 50;

    /**
     * The timeout for a peer that is considered down. It may still answer over a connection that it has opened itself.
     */
    static final int DOWN_TIMEOUT_TICKS = 5;

    /**
     * Limit on unacknowledged bytes per peer. It is well below the send queue limit of a peer connection, which also
     * carries replication traffic.
     */
    static final int WINDOW_BYTES = 1 << 20;

    private static final int ACK_INTERVAL_BYTES = WINDOW_BYTES / 4;
    static final int IDLE_HEARTBEAT_TICKS = 10;

    private final Supplier<Set<NodeId>> peers;
    private final Network network;
    private final Executor afterDelivery;
    private final long maxQueuedBytes;
    private final RandomGenerator random;
    private final Map<NodeId, Stream> streams = new LinkedHashMap<>();
    private CompletableFuture<@Nullable Void> capacity = CompletableFuture.completedFuture(null);
    private @Nullable CompletableFuture<@Nullable Void> closed;

    /** Bytes that may not have reached the connections of this node's own subscribers yet. */
    private long undeliveredBytes;

    private boolean isAwaitingDelivery;

    /**
     * Creates a sender.
     *
     * @param peers returns the other nodes of the cluster
     * @param network sends messages to peers; must be thread-safe
     * @param afterDelivery runs a task after the event loops have passed all earlier publications to local subscribers
     * @param maxQueuedBytes the limit of each peer's queue; the queues share their publications, so this is also the
     *     total
     */
    public PubSubSender(
            Supplier<Set<NodeId>> peers,
            Network network,
            Executor afterDelivery,
            long maxQueuedBytes,
            RandomGenerator random) {
        this.peers = peers;
        this.network = network;
        this.afterDelivery = afterDelivery;
        this.maxQueuedBytes = maxQueuedBytes;
        this.random = random;
    }

    /** Sends or queues a publication without blocking. Has no effect after {@link #close}. */
    public synchronized void publish(Publication publication) {
        if (closed != null) {
            return;
        }
        for (NodeId peer : peers.get()) {
            streams.computeIfAbsent(peer, Stream::new).add(publication);
        }
        undeliveredBytes += publication.size();
        update();
    }

    /** Opens the streams before the first publication, so that {@link PubSubPeers} on each peer notices a failure. */
    public synchronized void openStreams() {
        if (closed == null) {
            peers.get().forEach(peer -> streams.computeIfAbsent(peer, Stream::new));
        }
    }

    /** Returns a future that completes when publishers may continue. Its callbacks must not block. */
    public synchronized CompletableFuture<?> capacity() {
        return capacity;
    }

    public synchronized void acknowledged(NodeId from, PubSubMessage.Ack ack) {
        Stream stream = streams.get(from);
        if (stream == null || stream.id != ack.id()) {
            return;
        }
        if (ack.isLast()) {
            streams.remove(from);
        } else {
            stream.acknowledge(ack.offset());
        }
        update();
    }

    /** Sends heartbeats, and stops waiting for peers that do not respond. */
    public synchronized void tick(Liveness liveness) {
        if (!streams.isEmpty()) {
            streams.keySet().retainAll(peers.get());
            streams.forEach((peer, stream) -> stream.tick(liveness.isAlive(peer)));
            update();
        }
    }

    /**
     * Notifies peers that no more messages will follow, so that they do not assume message loss and disconnect their
     * subscribers. The future completes when all responsive peers have acknowledged their messages.
     */
    public synchronized CompletableFuture<?> close() {
        CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        closed = done;
        streams.values().forEach(Stream::sendHeartbeat);
        update();
        return done;
    }

    private synchronized void delivered(long bytes) {
        undeliveredBytes -= bytes;
        isAwaitingDelivery = false;
        update();
    }

    private void update() {
        if (undeliveredBytes >= ACK_INTERVAL_BYTES && !isAwaitingDelivery) {
            isAwaitingDelivery = true;
            long bytes = undeliveredBytes;
            afterDelivery.execute(() -> delivered(bytes));
        }
        boolean isCongested = undeliveredBytes > WINDOW_BYTES
                || streams.values().stream().anyMatch(stream -> !stream.queue.isEmpty());
        if (!isCongested) {
            capacity.complete(null);
        } else if (capacity.isDone()) {
            capacity = new CompletableFuture<>();
        }
        if (closed != null
                && streams.values().stream().allMatch(stream -> stream.isUnresponsive || stream.offset == 0)) {
            closed.complete(null);
        }
    }

    /** The stream to one peer. */
    private final class Stream {

        private final NodeId peer;
        private final long id = random.nextLong();
        private final Queue<Publication> queue = new ArrayDeque<>();
        private long queuedBytes;
        private long offset;
        private long heartbeatOffset;
        private long acknowledged;
        private long ticksSinceAck = IDLE_HEARTBEAT_TICKS;
        private long unansweredTicks;
        private boolean isUnresponsive;

        Stream(NodeId peer) {
            this.peer = peer;
        }

        void add(Publication publication) {
            if (queuedBytes > maxQueuedBytes) {
                dropQueue();
            }
            queue.add(publication);
            queuedBytes += publication.size();
            sendQueued();
        }

        void acknowledge(long upTo) {
            acknowledged = Math.max(acknowledged, upTo);
            ticksSinceAck = 0;
            unansweredTicks = 0;
            isUnresponsive = false;
            sendQueued();
        }

        void tick(boolean isAlive) {
            if (offset == 0 && !isAlive) {
                return;
            }
            if (++ticksSinceAck >= IDLE_HEARTBEAT_TICKS || acknowledged < offset || closed != null || !isAlive) {
                isUnresponsive = ++unansweredTicks >= (isAlive ? TIMEOUT_TICKS : DOWN_TIMEOUT_TICKS);
                sendQueued();
                sendHeartbeat();
            }
        }

        private void sendQueued() {
            while (!queue.isEmpty() && offset - acknowledged < WINDOW_BYTES) {
                Publication next = queue.remove();
                if (!next.isTooLong()) {
                    network.send(peer, new PubSubMessage.Data(id, offset, acknowledged, next));
                }
                queuedBytes -= next.size();
                offset += next.size();
                if (offset - heartbeatOffset >= ACK_INTERVAL_BYTES) {
                    sendHeartbeat();
                }
            }
            if (isUnresponsive) {
                dropQueue();
            }
        }

        private void dropQueue() {
            offset += queuedBytes;
            queuedBytes = 0;
            queue.clear();
        }

        void sendHeartbeat() {
            heartbeatOffset = offset;
            network.send(
                    peer, new PubSubMessage.Heartbeat(id, offset, acknowledged, closed != null && queue.isEmpty()));
        }
    }
}
