package io.murmur.quorum.call;

import io.murmur.model.NodeId;
import io.murmur.peer.PeerCalls;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.WireBytes;
import io.murmur.protocol.Message;
import io.murmur.quorum.common.QuorumEnvironment;
import io.murmur.quorum.replica.Replica;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Sends a shard's requests to replicas, through one ordered queue per replica. The requests of one event-loop iteration
 * share a message (docs/design/replication.md#batching), and leave in the order in which they were sent
 * (docs/design/reads.md#order-of-arrival).
 *
 * <p>The local replica gets its requests immediately, except those of transactions, which may belong to other shards.
 * Its replies are queued, so no callback re-enters its caller. Confined to the shard's thread.
 */
public final class ReplicaChannels {

    /** The kind of message that carries requests. Only consecutive requests with the same envelope share a message. */
    @FunctionalInterface
    public interface Envelope {
        /** Returns the message for at least one request. It must not retain the list. */
        Message wrap(List<PeerRequest> requests);

        /** Returns the size, in bytes, at which a message is full and is sent. */
        default int fullBytes() {
            return PeerMessage.FULL_BATCH_BYTES;
        }
    }

    private static final Envelope BATCH = RequestBatch::of;

    private final QuorumEnvironment environment;
    private final Replica replica;
    private final Map<NodeId, Channel> channels = new HashMap<>();
    private final Queue<Channel> unsent = new ArrayDeque<>();
    private final Queue<PeerReply> localReplies = new ArrayDeque<>();
    private final Consumer<PeerReply> onLocalReply = this::queueLocalReply;
    private boolean isFlushScheduled;

    private final class Channel {
        private final NodeId node;
        private final List<PeerRequest> requests = new ArrayList<>();
        private Envelope envelope = BATCH;
        private long bytes;

        Channel(NodeId node) {
            this.node = node;
        }

        void add(PeerRequest request, long requestBytes, Envelope next) {
            if (!next.equals(envelope)) {
                send();
            }
            if (requests.isEmpty()) {
                envelope = next;
                unsent.add(this);
                scheduleFlush();
            }
            requests.add(request);
            bytes += requestBytes;
            if (requests.size() == PeerMessage.MAX_PARTS || bytes >= envelope.fullBytes()) {
                send();
            }
        }

        void send() {
            if (!requests.isEmpty()) {
                Message message = envelope.wrap(requests);
                requests.clear();
                envelope = BATCH;
                bytes = 0;
                environment.network().send(node, message);
            }
        }
    }

    ReplicaChannels(QuorumEnvironment environment, Replica replica) {
        this.environment = environment;
        this.replica = replica;
    }

    /** Sends a request for a key of this shard. Its reply goes to {@link PeerCalls}, in a later task. */
    public void send(NodeId node, PeerRequest request) {
        if (node.equals(environment.self())) {
            replica.handle(node, request, onLocalReply);
            return;
        }
        long bytes = WireBytes.of(request);
        if (bytes > PeerMessage.MAX_PART_BYTES) {
            sendAlone(node, request);
        } else {
            channelTo(node).add(request, bytes, BATCH);
        }
    }

    /** Sends a request for a key of any shard, in a message of the caller's choice. */
    public void send(NodeId node, PeerRequest request, Envelope envelope) {
        channelTo(node).add(request, WireBytes.of(request), envelope);
    }

    /** Sends a message that cannot be batched, after the queued requests. */
    public void sendAlone(NodeId node, Message message) {
        channelTo(node).send();
        environment.network().send(node, message);
    }

    private Channel channelTo(NodeId node) {
        Channel channel = channels.get(node);
        return channel != null ? channel : channels.computeIfAbsent(node, Channel::new);
    }

    private void queueLocalReply(PeerReply reply) {
        localReplies.add(reply);
        scheduleFlush();
    }

    private void scheduleFlush() {
        if (!isFlushScheduled) {
            isFlushScheduled = true;
            environment.timers().afterCurrentTask(this::flush);
        }
    }

    /**
     * Delivers the local replies, and then sends the queued requests. In this order, requests caused by those replies
     * leave in the same messages.
     */
    private void flush() {
        try {
            for (int left = localReplies.size(); left > 0; left--) {
                environment.calls().receive(environment.self(), localReplies.remove());
            }
            while (!unsent.isEmpty()) {
                unsent.remove().send();
            }
        } finally {
            isFlushScheduled = false;
            if (!localReplies.isEmpty() || !unsent.isEmpty()) {
                scheduleFlush();
            }
        }
    }
}
