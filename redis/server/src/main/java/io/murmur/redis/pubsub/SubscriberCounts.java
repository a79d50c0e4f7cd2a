package io.murmur.redis.pubsub;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import io.murmur.model.NodeId;
import io.murmur.peer.PubSubMessage;
import io.murmur.protocol.MemoryQuota;
import io.murmur.protocol.pubsub.TopicMessage;
import io.murmur.redis.session.Subscriptions.Kind;
import io.murmur.spi.Network;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the number of subscribers of each channel and pattern with the other nodes, so that {@code PUBLISH} and
 * {@code PUBSUB} count those of the whole cluster without a round trip. The delivery of messages does not depend on it.
 *
 * <p>A node sends each change immediately, up to a rate limit, and an empty message each second while it has
 * subscribers. A receiver that detects a gap in the sequence numbers requests all counts again. It forgets the counts of
 * a silent node. Thread-safe.
 */
public final class SubscriberCounts {

    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final int MAX_BYTES_PER_TICK = 256 << 10;
    private static final int OVERHEAD_BYTES = 64;

    /** Estimated heap size of a topic of another node, without its name. */
    private static final long REMOTE_OVERHEAD_BYTES = 256;

    private static final Logger LOG = LoggerFactory.getLogger(SubscriberCounts.class);

    private record Topic(Kind kind, String name) {
        long remoteBytes() {
            return REMOTE_OVERHEAD_BYTES + name.length();
        }
    }

    private static final class Peer {
        private final Map<Topic, Integer> counts = new HashMap<>();

        /** The topics that a resend has not reported yet. They keep their counts until it ends. */
        private final Set<Topic> unconfirmed = new HashSet<>();

        private long nextSequence;
        private boolean isInSync;
        private int silentTicks;
        private final MemoryQuota.Account memory;

        /** The use of the quota when a topic did not fit, or 0 if none is missing. */
        private long bytesAtOverflow;

        Peer(MemoryQuota.Account memory) {
            this.memory = memory;
        }

        /** Stores a count, and returns the previous one. The memory of a new topic must be reserved. */
        int put(Topic topic, int subscribers) {
            int previous = SubscriberCounts.put(counts, topic, subscribers);
            memory.release(subscribers == 0 && previous > 0 ? topic.remoteBytes() : 0);
            return previous;
        }
    }

    private final Supplier<Set<NodeId>> members;
    private final Network network;
    private final MemoryQuota quota;
    private final Map<Topic, Integer> sent = new HashMap<>();
    private final SequencedMap<Topic, Integer> unsent = new LinkedHashMap<>();
    private final Map<NodeId, Peer> peers = new HashMap<>();
    private final Map<Kind, Multiset<String>> remote = Maps.toMap(KINDS, kind -> ConcurrentHashMultiset.create());
    private long sequence;
    private long ticks;
    private int bytesInTick;
    private boolean isResendRequested;

    /**
     * Creates empty counts.
     *
     * @param members returns the other nodes of the cluster
     * @param network must be thread-safe
     * @param firstSequence a number that this node's previous process has not used
     * @param quota limits the topics of other nodes; those that do not fit are not counted
     */
    public SubscriberCounts(Supplier<Set<NodeId>> members, Network network, long firstSequence, MemoryQuota quota) {
        this.quota = quota;
        this.members = members;
        this.network = network;
        this.sequence = firstSequence;
    }

    /** Returns a live view of the subscriptions on the other nodes. Do not modify it. */
    public Multiset<String> remote(Kind kind) {
        return Objects.requireNonNull(remote.get(kind));
    }

    /** Reports the current number of this node's subscribers of a channel or pattern. */
    synchronized void setLocal(Kind kind, String name, int subscribers) {
        Topic topic = new Topic(kind, name);
        if ((subscribers == 0 && !sent.containsKey(topic)) || name.length() > TopicMessage.MAX_CHANNEL_BYTES) {
            unsent.remove(topic);
            return;
        }
        unsent.put(topic, subscribers);
        if (bytesInTick < MAX_BYTES_PER_TICK) {
            send(sent.isEmpty());
        }
    }

    private void send(boolean isFirst) {
        List<PubSubMessage.Count> counts = new ArrayList<>();
        while (!unsent.isEmpty() && bytesInTick < MAX_BYTES_PER_TICK) {
            Map.Entry<Topic, Integer> next = unsent.pollFirstEntry();
            byte[] name = next.getKey().name().getBytes(ISO_8859_1);
            counts.add(new PubSubMessage.Count(KINDS.indexOf(next.getKey().kind()), name, next.getValue()));
            put(sent, next.getKey(), next.getValue());
            bytesInTick += OVERHEAD_BYTES + name.length;
        }
        PubSubMessage message = new PubSubMessage.Counts(sequence++, isFirst, unsent.isEmpty(), counts);
        members.get().forEach(node -> network.send(node, message));
    }

    /** Stores a count unless it is 0, and returns the previous one. */
    private static int put(Map<Topic, Integer> counts, Topic topic, int subscribers) {
        return Objects.requireNonNullElse(subscribers == 0 ? counts.remove(topic) : counts.put(topic, subscribers), 0);
    }

    /** Applies the counts of another node. */
    public synchronized void receive(NodeId from, PubSubMessage.Counts message) {
        Peer peer = peers.computeIfAbsent(from, unknown -> new Peer(quota.newAccount()));
        peer.silentTicks = 0;
        peer.isInSync &= message.id() == peer.nextSequence;
        peer.nextSequence = message.id() + 1;

        if (!peer.isInSync && message.isFirst()) {
            peer.isInSync = true;
            peer.unconfirmed.addAll(peer.counts.keySet());
        } else if (!peer.isInSync) {
            network.send(from, new PubSubMessage.ResendCounts(message.id()));
        }
        // Add before subtracting, so that a concurrent reader never misses a subscriber.
        for (PubSubMessage.Count count : message.counts()) {
            Topic topic = new Topic(KINDS.get(count.kind()), new String(count.name(), ISO_8859_1));
            if (count.subscribers() > 0 && !peer.counts.containsKey(topic) && !tryReserve(from, peer, topic)) {
                continue;
            }
            remote(topic.kind()).add(topic.name(), count.subscribers());
            subtract(topic, peer.put(topic, count.subscribers()));
            peer.unconfirmed.remove(topic);
        }
        if (peer.isInSync && message.isLast()) {
            peer.unconfirmed.forEach(topic -> subtract(topic, peer.put(topic, 0)));
            peer.unconfirmed.clear();
        }
    }

    private boolean tryReserve(NodeId from, Peer peer, Topic topic) {
        boolean fits = peer.memory.add(topic.remoteBytes()) == null;
        if (!fits && peer.bytesAtOverflow == 0) {
            peer.bytesAtOverflow = quota.usedBytes();
            LOG.warn(
                    "pub/sub counts omit some subscribers of node {}, which still get their messages;"
                            + " raise this node's memory",
                    from);
        }
        return fits;
    }

    private void subtract(Topic topic, int subscribers) {
        remote(topic.kind()).remove(topic.name(), subscribers);
    }

    /** Sends all counts again, starting with the next tick. */
    public synchronized void resend() {
        isResendRequested = true;
    }

    /** Advances the time by {@link PubSubSender#TICK_MILLIS}. */
    public synchronized void tick() {
        bytesInTick = 0;
        if (isResendRequested) {
            sent.forEach(unsent::putIfAbsent);
        }
        if (!unsent.isEmpty() || (++ticks % PubSubSender.IDLE_HEARTBEAT_TICKS == 0 && !sent.isEmpty())) {
            send(isResendRequested || sent.isEmpty());
        }
        isResendRequested = false;
        for (Peer peer : peers.values()) {
            if (++peer.silentTicks == PubSubSender.TIMEOUT_TICKS) {
                peer.counts.forEach(this::subtract);
                peer.memory.close();
            } else if (quota.usedBytes() < peer.bytesAtOverflow * 3 / 4) {
                // The peer's next message now causes a resend, which brings the missing topics.
                peer.bytesAtOverflow = 0;
                peer.isInSync = false;
            }
        }
        peers.values().removeIf(peer -> peer.silentTicks == PubSubSender.TIMEOUT_TICKS);
    }
}
