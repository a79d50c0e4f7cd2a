package io.murmur.engine;

import io.murmur.model.NodeId;
import io.murmur.peer.ClockMessage;
import io.murmur.peer.ForwardedOperation;
import io.murmur.peer.ForwardedResult;
import io.murmur.peer.FullCaches;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.InspectMessage;
import io.murmur.peer.LeaseMessage;
import io.murmur.peer.PeerMessage;
import io.murmur.peer.PeerReply;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.ProgressMessage;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.ReplyBatch;
import io.murmur.peer.RequestBatch;
import io.murmur.peer.RingMessage;
import io.murmur.peer.SyncReply;
import io.murmur.peer.SyncRequest;
import io.murmur.peer.TrackingMessage;
import io.murmur.peer.TransactionMessage;
import io.murmur.peer.VersionMessage;
import io.murmur.protocol.Message;
import io.murmur.spi.Liveness;
import io.murmur.spi.Network;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a restarted node from exchanging data or votes with a peer until that peer has answered the
 * {@link RollbackDetector}'s query. Until then, the shards treat the peer as down, and the peer's messages wait.
 *
 * <p>Use it only on the control loop, unless a method is documented as thread-safe.
 */
final class PeerGate {
    private static final int MAX_WAITING = 256;

    private record Waiting(NodeId from, Message message) {}

    private final NodeId self;
    private final BiConsumer<NodeId, Message> receiver;
    private final Deque<Waiting> waiting = new ArrayDeque<>();

    /** The peers for which the gate is closed, or null if it is closed for all. */
    private volatile @Nullable Set<NodeId> excluded;

    /** Creates a gate. Delayed messages are passed to {@code receiver} once their sender is admitted. */
    PeerGate(NodeId self, boolean isOpen, BiConsumer<NodeId, Message> receiver) {
        this.self = self;
        this.receiver = receiver;
        this.excluded = isOpen ? Set.of() : null;
    }

    /** Returns whether the gate has been opened, even if it still excludes some peers. */
    boolean isOpen() {
        return excluded != null;
    }

    /** Returns whether data may be exchanged with a node. Thread-safe. */
    boolean admits(NodeId node) {
        Set<NodeId> current = excluded;
        return current == null ? node.equals(self) : !current.contains(node);
    }

    /** Returns whether a message must wait. Thread-safe. */
    boolean blocks(NodeId from, Message message) {
        return !admits(from)
                && message instanceof PeerMessage peerMessage
                && switch (peerMessage) {
                    case ProgressMessage ignored -> false;
                    case GossipMessage ignored -> false;
                    case PubSubMessage ignored -> false;
                    case InspectMessage ignored -> false;
                    case VersionMessage ignored -> false;
                    // Answer clock probes, but delay their replies (ClockMessage.Reading). Requests wait for the first
                    // clock comparison, and must not start while the gate still hides their replicas.
                    case ClockMessage clock -> !(clock instanceof ClockMessage.Probe);
                    case RingMessage ring -> isVoteRequest(ring) || ring instanceof RingMessage.Promise;
                    case PeerRequest ignored -> true;
                    case PeerReply ignored -> true;
                    case RequestBatch ignored -> true;
                    case ReplyBatch ignored -> true;
                    case ForwardedOperation ignored -> true;
                    case ForwardedResult ignored -> true;
                    case TransactionMessage ignored -> true;
                    case LeaseMessage ignored -> true;
                    case SyncRequest ignored -> true;
                    case SyncReply ignored -> true;
                    case FullCaches ignored -> true;
                    case TrackingMessage ignored -> true;
                };
    }

    /** Returns whether a message asks for a vote on the next ring. */
    static boolean isVoteRequest(Message message) {
        return message instanceof RingMessage.Prepare || message instanceof RingMessage.Accept;
    }

    /** Delivers a message once its sender is admitted. Drops the oldest message if too many are waiting. */
    void deliverLater(NodeId from, Message message) {
        if (admits(from)) {
            receiver.accept(from, message);
            return;
        }
        if (waiting.size() == MAX_WAITING) {
            waiting.remove();
        }
        waiting.add(new Waiting(from, message));
    }

    /** Admits all nodes except the given ones. */
    void openExcept(Set<NodeId> peers) {
        excluded = Set.copyOf(peers);
        List<Waiting> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(one -> deliverLater(one.from(), one.message()));
    }

    /** Returns a shard's environment in which only the admitted nodes are reachable. Thread-safe. */
    EngineEnvironment.ShardEnvironment restrict(EngineEnvironment.ShardEnvironment shard) {
        Network network = (to, message) -> {
            if (admits(to)) {
                shard.network().send(to, message);
            }
        };
        Liveness liveness = new Liveness() {
            @Override
            public boolean isAlive(NodeId node) {
                return admits(node) && shard.liveness().isAlive(node);
            }

            @Override
            public boolean isReachable(NodeId node) {
                return admits(node) && shard.liveness().isReachable(node);
            }
        };
        return new EngineEnvironment.ShardEnvironment(shard.loop(), network, liveness, shard.random());
    }
}
