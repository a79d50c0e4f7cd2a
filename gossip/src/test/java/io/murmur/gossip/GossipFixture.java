package io.murmur.gossip;

import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointDigest;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointState;
import io.murmur.peer.EndpointStatus;
import io.murmur.peer.GossipMessage;
import io.murmur.peer.GossipMessage.Ack;
import io.murmur.peer.GossipMessage.Ack2;
import io.murmur.peer.GossipMessage.Ping;
import io.murmur.peer.GossipMessage.PingRequest;
import io.murmur.peer.GossipMessage.Pong;
import io.murmur.peer.GossipMessage.Syn;
import io.murmur.protocol.Message;
import io.murmur.spi.Network;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs one gossiper against scripted peers with a manually advanced clock. */
final class GossipFixture implements Clock, Timers, Network, GossipListener {

    static final long WALL_MILLIS = 1_700_000_000_000L;
    static final long GENERATION = WALL_MILLIS - 1000;

    /** A scripted peer. */
    static final class FakePeer {
        final NodeId node;
        long generation = GENERATION;
        long heartbeat = 1;
        long version = 1;
        long ringEpoch = 1;
        EndpointStatus status = EndpointStatus.UP;
        /** Whether the peer sends a SYN every second. */
        boolean sendsGossip = true;
        /** Whether the peer replies to direct messages. */
        boolean replies = true;
        /** Whether the peer relays indirect pings and replies to them. */
        boolean handlesIndirectPings = true;

        FakePeer(int number) {
            this.node = new NodeId(number, number);
        }

        EndpointDigest digest() {
            return new EndpointDigest(node, generation, heartbeat, version, ringEpoch);
        }

        EndpointState state() {
            Member member = new Member(node, "actor-" + node.low(), "host", 7000, "east", "a", 100);
            return new EndpointState(
                    digest(),
                    new EndpointAttributes(
                            member,
                            8000,
                            6379,
                            status,
                            EndpointLoad.NONE,
                            "test",
                            ClusterVersion.SUPPORTED,
                            null,
                            null,
                            null,
                            EndpointFaults.NONE));
        }
    }

    record Sent(NodeId to, GossipMessage message) {}

    private final Map<NodeId, FakePeer> peers = new TreeMap<>();
    private final Queue<Runnable> inFlight = new ArrayDeque<>();
    private final Queue<Scheduled> timers = new PriorityQueue<>(Comparator.comparingLong(Scheduled::atNanos));
    private long nowNanos;

    private record Scheduled(long atNanos, Runnable task) {}

    final List<Sent> sent = new ArrayList<>();
    final List<String> events = new ArrayList<>();
    final List<NodeId> seeds = new ArrayList<>();
    final FakePeer self = new FakePeer(1);
    final Gossiper gossiper;

    GossipFixture(GossipSettings settings) {
        gossiper = new Gossiper(
                new GossipEnvironment(this, this, this, new Random(1), () -> seeds), settings, self.state(), this);
        gossiper.start();
    }

    GossipFixture() {
        this(GossipSettings.DEFAULT);
    }

    /** Adds a peer and waits until the gossiper considers it alive. */
    FakePeer addLivePeer(int number) {
        FakePeer peer = addUnknownPeer(number);
        introduce(peer);
        advanceSeconds(2);
        return peer;
    }

    /** Adds a peer that the gossiper does not know yet. */
    FakePeer addUnknownPeer(int number) {
        FakePeer peer = new FakePeer(number);
        peers.put(peer.node, peer);
        return peer;
    }

    /** Sends the peer's full state to the gossiper. */
    void introduce(FakePeer peer) {
        sendFrom(peer, new Ack2(0, List.of(), List.of(peer.state())));
    }

    void sendFrom(FakePeer peer, GossipMessage message) {
        gossiper.receive(peer.node, message);
        deliver();
    }

    void advanceSeconds(int count) {
        for (int i = 0; i < count; i++) {
            advanceOneSecond();
        }
    }

    private void advanceOneSecond() {
        long until = nowNanos + 1_000_000_000L;
        peers.values().stream().filter(peer -> peer.sendsGossip).forEach(peer -> {
            peer.heartbeat++;
            sendFrom(peer, new Syn(0, List.of(peer.digest())));
        });
        while (!timers.isEmpty() && timers.element().atNanos() <= until) {
            nowNanos = Math.max(nowNanos, timers.element().atNanos());
            timers.remove().task().run();
            deliver();
        }
        nowNanos = Math.max(nowNanos, until);
    }

    /** Simulates a pause of the local process, and runs the overdue round before delivering messages. */
    void pause(int durationSeconds) {
        nowNanos += durationSeconds * 1_000_000_000L;
        timers.remove().task().run();
        deliver();
    }

    void deliver() {
        for (Runnable next = inFlight.poll(); next != null; next = inFlight.poll()) {
            next.run();
        }
    }

    <T extends GossipMessage> List<T> sent(Class<T> kind, @Nullable FakePeer to) {
        return sent.stream()
                .filter(one -> to == null || one.to.equals(to.node))
                .flatMap(one -> kind.isInstance(one.message) ? Stream.of(kind.cast(one.message)) : Stream.empty())
                .toList();
    }

    LivenessState liveness(FakePeer peer) {
        return gossiper.endpoints().stream()
                .filter(view -> view.state().digest().node().equals(peer.node))
                .findFirst()
                .orElseThrow()
                .liveness();
    }

    /** Returns the gossiper's digest of the peer. */
    EndpointDigest digest(FakePeer peer) {
        return Objects.requireNonNull(gossiper.endpoint(peer.node)).digest();
    }

    // ---- scripted peers

    @Override
    public void send(NodeId to, Message message) {
        GossipMessage gossip = (GossipMessage) message;
        sent.add(new Sent(to, gossip));
        FakePeer peer = peers.get(to);
        if (peer != null && (peer.replies || gossip instanceof PingRequest)) {
            inFlight.add(() -> respond(peer, gossip));
        }
    }

    private void respond(FakePeer peer, GossipMessage message) {
        switch (message) {
            case Syn syn ->
                gossiper.receive(peer.node, new Ack(syn.id(), List.of(peer.digest()), List.of(), List.of()));
            case Ack ack -> {
                if (ack.requests().contains(peer.node)) {
                    gossiper.receive(peer.node, new Ack2(ack.id(), List.of(), List.of(peer.state())));
                }
            }
            case Ack2 ack2 -> {
                if (ack2.requests().contains(peer.node)) {
                    gossiper.receive(peer.node, new Ack2(ack2.id(), List.of(), List.of(peer.state())));
                }
            }
            case Ping ping -> {
                peer.heartbeat++;
                gossiper.receive(peer.node, new Pong(ping.id(), peer.digest()));
            }
            case PingRequest request -> {
                FakePeer target = peers.get(request.target());
                if (peer.handlesIndirectPings && target != null && target.handlesIndirectPings) {
                    target.heartbeat++;
                    gossiper.receive(peer.node, new Pong(request.id(), target.digest()));
                }
            }
            case Pong ignored -> {}
        }
    }

    // ---- clock and timers

    @Override
    public long monotonicNanos() {
        return nowNanos;
    }

    @Override
    public long wallMillis() {
        return WALL_MILLIS + nowNanos / 1_000_000;
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        Scheduled timer = new Scheduled(nowNanos + delay.toNanos(), task);
        timers.add(timer);
        return () -> timers.remove(timer);
    }

    // ---- listener

    @Override
    public void learned(NodeId node, EndpointAttributes attributes) {
        events.add("learned " + node.low() + " " + attributes.status());
    }

    @Override
    public void alive(NodeId node) {
        events.add("alive " + node.low());
    }

    @Override
    public void dead(NodeId node) {
        events.add("dead " + node.low());
    }

    @Override
    public void restarted(NodeId node, long generation) {
        events.add("restarted " + node.low() + " " + (generation - GENERATION));
    }

    @Override
    public void newerRing(NodeId holder, long epoch) {
        events.add("ring " + epoch + " at " + holder.low());
    }

    @Override
    public void generationRaised(long generation) {
        events.add("raised " + (generation - GENERATION));
    }
}
