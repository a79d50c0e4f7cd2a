package io.murmur.node.redis;

import io.murmur.engine.Engine;
import io.murmur.model.Countdown;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.node.pubsub.TopicBackend;
import io.murmur.peer.PubSubMessage;
import io.murmur.peer.Publication;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.backend.PubSubBackend;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.PubSubPeers;
import io.murmur.redis.pubsub.PubSubReceiver;
import io.murmur.redis.pubsub.PubSubSender;
import io.murmur.redis.pubsub.SubscriberCounts;
import io.murmur.spi.Network;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Connects a {@link PubSubSender} and a {@link PubSubReceiver} to this node's links and event loops. A node without a
 * Redis port has one too, because the other nodes wait for its acknowledgements. Thread-safe.
 */
public final class PubSubAdapter implements PubSubBackend, TopicBackend {

    private final NodeId self;
    private final Engine engine;
    private final PubSubSender sender;
    private final PubSubReceiver receiver;
    private final SubscriberCounts counts;
    private final Channels channels;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final PubSubPeers monitor = new PubSubPeers(() -> listeners.forEach(Listener::mayHaveLost));

    /**
     * Creates the adapter without starting it.
     *
     * @param network sends messages in the order of the calls, from any thread
     * @param maxQueuedBytes maximum total size of the messages queued for other nodes
     * @param stateMemory limits the subscriptions of other nodes, together with the state of this node's connections
     */
    public PubSubAdapter(
            NodeId self,
            Engine engine,
            Network network,
            long maxQueuedBytes,
            MemoryQuota stateMemory,
            RandomGenerator random) {
        this.self = self;
        this.engine = engine;
        this.sender = new PubSubSender(this::peers, network, this::afterAllLoops, maxQueuedBytes, random);
        this.receiver = new PubSubReceiver(
                network,
                this::afterAllLoops,
                message -> listeners.forEach(listener -> listener.received(message)),
                node -> listeners.forEach(listener -> listener.lost(Ring.nameOf(engine.ring(), node))));
        this.counts = new SubscriberCounts(this::peers, network, engine.clock().wallMillis() << 20, stateMemory);
        this.channels = new Channels(sender::publish, counts);
        listeners.add(channels);
    }

    /** Returns this node's subscriptions. */
    public Channels channels() {
        return channels;
    }

    /** Starts to receive messages and to send heartbeats. */
    public void start(EventLoop firstShardLoop) {
        engine.onPubSub(this::receive);
        firstShardLoop.scheduleWithFixedDelay(this::tick, 0, PubSubSender.TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void receive(NodeId from, PubSubMessage message) {
        switch (message) {
            case PubSubMessage.Data data -> {
                monitor.received(from, data.id(), false);
                receiver.receive(from, data);
            }
            case PubSubMessage.Heartbeat heartbeat -> {
                monitor.received(from, heartbeat.id(), heartbeat.isLast());
                receiver.receive(from, heartbeat);
            }
            case PubSubMessage.Ack ack -> sender.acknowledged(from, ack);
            case PubSubMessage.Counts changed -> counts.receive(from, changed);
            case PubSubMessage.ResendCounts ignored -> counts.resend();
        }
    }

    private void tick() {
        Ring ring = engine.ring();
        if (ring != null) {
            sender.openStreams();
            monitor.tick(peers());
        }
        if (ring != null && !isParticipant()) {
            listeners.forEach(Listener::outsideRing);
        }
        sender.tick(engine.shards().getFirst()::isAlive);
        receiver.tick();
        counts.tick();
        listeners.forEach(Listener::tick);
    }

    private Set<NodeId> peers() {
        Ring ring = engine.ring();
        return ring == null
                ? Set.of()
                : ring.participants().stream()
                        .map(Member::id)
                        .filter(node -> !node.equals(self))
                        .collect(Collectors.toSet());
    }

    /** Runs a task after every event loop has run the tasks that are in its queue now. */
    private void afterAllLoops(Runnable task) {
        Runnable countDown = Countdown.of(engine.shards().size(), task);
        engine.shards().forEach(shard -> shard.loop().execute(countDown));
    }

    @Override
    public void listen(Listener listener) {
        listeners.add(listener);
    }

    @Override
    public void broadcast(Publication message) {
        sender.publish(message);
    }

    @Override
    public CompletableFuture<?> capacity() {
        return sender.capacity();
    }

    @Override
    public @Nullable Ring ring() {
        return engine.ring();
    }

    @Override
    public boolean isParticipant() {
        Ring ring = engine.ring();
        return ring != null
                && ring.participants().stream().anyMatch(member -> member.id().equals(self));
    }

    @Override
    public boolean isAwaitingPeers() {
        return monitor.isAwaitingAny(peers());
    }

    @Override
    public boolean isCutOff() {
        return monitor.isCutOff();
    }

    /** Sends the queued messages and notifies the other nodes that no more will follow. Blocks for at most a second. */
    public void stop() {
        sender.close().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
        engine.onPubSub((from, message) -> {});
    }
}
