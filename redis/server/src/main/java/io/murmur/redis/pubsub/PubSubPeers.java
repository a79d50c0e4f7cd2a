package io.murmur.redis.pubsub;

import io.murmur.model.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Detects the losses that {@link PubSubReceiver} cannot see, because neither the message nor any later part of its
 * stream arrives. Every peer sends heartbeats, even without publications. A loss is possible when a peer falls silent
 * without an orderly stop, and again when it starts a new stream or is removed, because it may have published in
 * between. Thread-safe.
 */
public final class PubSubPeers {

    /** How long new subscriptions wait for the first heartbeat of a peer. */
    static final int FIRST_HEARTBEAT_TICKS = 30;

    private static final class Peer {
        private @Nullable Long stream;
        private long silentTicks;
        private boolean isEnded;
    }

    private final Runnable onPossibleLoss;
    private final Map<NodeId, Peer> peers = new HashMap<>();
    private volatile boolean isCutOff;

    public PubSubPeers(Runnable onPossibleLoss) {
        this.onPossibleLoss = onPossibleLoss;
    }

    /** Records a message of a peer's stream. Call it before the message is delivered. */
    public synchronized void received(NodeId from, long stream, boolean isLast) {
        Peer peer = peers.computeIfAbsent(from, unknown -> new Peer());
        peer.silentTicks = 0;
        if (peer.stream == null || peer.stream != stream) {
            peer.stream = stream;
            peer.isEnded = false;
            onPossibleLoss.run();
        }
        peer.isEnded |= isLast;
    }

    /** Advances the time by {@link PubSubSender#TICK_MILLIS}, given the other nodes of the current ring. */
    public synchronized void tick(Set<NodeId> members) {
        members.forEach(node -> peers.computeIfAbsent(node, unknown -> new Peer()));
        boolean hasFailure = false;
        for (Peer peer : peers.values()) {
            hasFailure |= ++peer.silentTicks == PubSubSender.TIMEOUT_TICKS && !peer.isEnded;
        }
        boolean hasRemoval = peers.keySet().removeIf(node -> isSilent(node) && !members.contains(node));
        if (hasFailure || hasRemoval) {
            onPossibleLoss.run();
        }
        isCutOff = 2 * members.stream().filter(this::isSilent).count() > members.size() + 1;
    }

    private boolean isSilent(NodeId node) {
        Peer peer = peers.get(node);
        return peer != null && peer.silentTicks >= PubSubSender.TIMEOUT_TICKS;
    }

    /** Returns whether one of the nodes may not know yet that it must send its messages to this node. */
    public synchronized boolean isAwaitingAny(Set<NodeId> members) {
        return members.stream()
                .map(peers::get)
                .anyMatch(peer -> peer == null || (peer.stream == null && peer.silentTicks < FIRST_HEARTBEAT_TICKS));
    }

    /** Returns whether more than half of all nodes are silent. */
    public boolean isCutOff() {
        return isCutOff;
    }
}
