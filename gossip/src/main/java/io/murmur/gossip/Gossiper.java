package io.murmur.gossip;

import io.murmur.model.NodeId;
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
import io.murmur.spi.Liveness;
import io.murmur.spi.Timers;
import io.murmur.spi.Timers.Timer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the gossip protocol for one node. Each round it exchanges state with a random live node, and sometimes with a
 * down node and a seed, so that all nodes learn each other's state and detect failures.
 *
 * <p>Use only on the control loop; {@link #isAlive} is thread-safe. If the control loop is blocked for long, peers mark
 * this node dead, by design.
 */
public final class Gossiper implements Liveness {

    /** The number of pings grows with the square of this number. */
    private static final int MAX_NODES_PINGED_IN_PAIRS = 16;

    private static final Logger LOG = LoggerFactory.getLogger(Gossiper.class);

    private final GossipEnvironment environment;
    private final GossipSettings settings;
    private final GossipListener listener;
    private final PauseAwareClock time;
    private final EndpointTable table;
    private final GossipExchange exchange;
    private final FailureDetector detector;
    private final GossipPeerSelector rotation;
    private final IndirectPings indirectPings = new IndirectPings();
    /**
     * Listener notifications, deferred until the current round or message is done because the listener may call back.
     */
    private final Queue<Runnable> notifications = new ArrayDeque<>();

    /** The live nodes, readable by other threads. */
    private final Set<NodeId> alive = ConcurrentHashMap.newKeySet();

    /** The calls of {@link #findSilent} in progress, by the id of their pings. */
    private final Map<Long, PendingPings> pendingPings = new HashMap<>();

    private record PendingPings(Set<PingRoute> unanswered, Consumer<Set<PingRoute>> callback) {}

    private final NodeId self;
    private long lastId;
    private EndpointLoad load;
    private long loadPublishedNanos;
    private boolean isNotifying;
    private @Nullable Timer nextRound;

    /**
     * Creates a gossiper. Its rounds run only after {@link #start}.
     *
     * @param localState the initial local state; its generation must be higher than that of any earlier start
     */
    public Gossiper(
            GossipEnvironment environment, GossipSettings settings, EndpointState localState, GossipListener listener) {
        this.environment = environment;
        this.settings = settings;
        this.listener = listener;
        this.self = localState.digest().node();
        long now = environment.clock().monotonicNanos();
        this.time = new PauseAwareClock(
                settings.interval()
                        .plus(settings.detection().localPauseThreshold())
                        .toNanos(),
                now);
        this.table =
                new EndpointTable(localState, settings, state -> detector().createEndpoint(state), new TableEvents());
        this.exchange = new GossipExchange(table, settings.messageBytes());
        this.detector = new FailureDetector(
                settings,
                table,
                environment.network(),
                environment.random(),
                this::nextId,
                this::millis,
                new LivenessEvents());
        this.rotation = new GossipPeerSelector(environment.random());
        this.lastId = environment.random().nextLong() >>> 2;
        this.load = localState.attributes().load();
        this.loadPublishedNanos = now;
        table.setTime(now, environment.clock().wallMillis());
    }

    private FailureDetector detector() {
        return detector;
    }

    /**
     * Starts gossiping after a random part of the interval, so that nodes started together do not gossip in lockstep.
     */
    public void start() {
        long delayNanos = environment.random().nextLong(settings.interval().toNanos());
        nextRound = environment.timers().after(Duration.ofNanos(delayNanos), this::round);
    }

    /** Stops the periodic rounds. Incoming messages still get replies. */
    public void stop() {
        Timers.cancel(nextRound);
        nextRound = null;
    }

    /**
     * Stops gossiping and announces {@link EndpointStatus#STOPPING} to all live nodes, so that they do not wait for
     * this node.
     */
    public void announceShutdown() {
        stop();
        update(attributes -> attributes.withStatus(EndpointStatus.STOPPING));
        Ack2 announcement = new Ack2(nextId(), List.of(), List.of(table.localState()));
        for (Endpoint endpoint : detector.live()) {
            environment.network().send(endpoint.node(), announcement);
        }
    }

    // ---- local state

    /** Returns the state that this node advertises. */
    public EndpointState localState() {
        return table.localState();
    }

    /** Advertises a new local ring epoch. Does nothing unless it is higher than the current one. */
    public void ringEpoch(long epoch) {
        table.ringEpoch(epoch);
    }

    /** Updates the local attributes. Each change is gossiped to the whole cluster, at about 150 bytes per node. */
    public void update(UnaryOperator<EndpointAttributes> change) {
        EndpointAttributes next = change.apply(table.localAttributes());
        if (!next.equals(table.localAttributes())) {
            table.attributes(next);
        }
    }

    /** Sets this node's current load, which is published at most once per {@link GossipSettings#loadInterval}. */
    public void load(EndpointLoad now) {
        load = now;
    }

    // ---- peers

    /**
     * Returns whether the node is considered alive; always true for the local node. Thread-safe, but may be slightly
     * stale.
     */
    @Override
    public boolean isAlive(NodeId node) {
        return node.equals(self) || alive.contains(node);
    }

    /**
     * Publishes this node's faults. They include its cut links: the peers whose heartbeats arrive through other nodes,
     * but that do not answer this one.
     *
     * @param isFaulty whether this node's disk, clock or data has a problem
     */
    public void publishFaults(boolean isFaulty) {
        List<NodeId> cutOff = table.peers().stream()
                .filter(peer -> peer.isServing() && peer.health().isCutOff())
                .map(Endpoint::node)
                .sorted()
                .limit(EndpointFaults.MAX_UNREACHABLE)
                .toList();
        update(attributes -> attributes.withFaults(new EndpointFaults(isFaulty, cutOff)));
    }

    /** Returns a snapshot of all known nodes, including the local one, sorted by id. */
    public List<EndpointView> endpoints() {
        long now = millis();
        List<EndpointView> views = new ArrayList<>();
        views.add(new EndpointView(table.localState(), LivenessState.ALIVE, 0, now));
        for (Endpoint endpoint : table.peers()) {
            views.add(new EndpointView(
                    endpoint.state(),
                    endpoint.liveness(),
                    detector.phi(endpoint),
                    endpoint.health().millisSinceChange(now)));
        }
        views.sort(Comparator.comparing(view -> view.state().digest().node()));
        return List.copyOf(views);
    }

    /** Returns the latest known state of the node, or null if it is unknown. */
    public @Nullable EndpointState endpoint(NodeId node) {
        if (node.equals(self)) {
            return table.localState();
        }
        Endpoint endpoint = table.get(node);
        return endpoint == null ? null : endpoint.state();
    }

    /** Returns how many times this node has suspected another node. */
    public long suspicions() {
        return detector.suspicions();
    }

    /**
     * Removes a node that has left the ring, and quarantines it so that stale gossip cannot add it again. A newer
     * generation bypasses the quarantine. The listener is not notified.
     */
    public void remove(NodeId node) {
        table.setTime(environment.clock().monotonicNanos(), environment.clock().wallMillis());
        Endpoint endpoint = table.remove(node);
        if (endpoint != null) {
            detector.remove(endpoint);
            alive.remove(node);
        }
    }

    /** Ends the quarantine of a {@linkplain #remove removed} node, if it has one. */
    public void readmit(NodeId node) {
        table.readmit(node);
    }

    /**
     * Handles a new connection. A node that is marked down is contacted immediately, and becomes alive when it replies.
     */
    public void connected(NodeId node) {
        Endpoint endpoint = table.get(node);
        if (endpoint != null && !endpoint.isAlive()) {
            contact(node);
        }
    }

    /**
     * Pings nodes, to find a failure sooner than the failure detector does. If there are at most {@value
     * #MAX_NODES_PINGED_IN_PAIRS}, also has each of them ping the others.
     *
     * @param callback receives the routes that have not answered within the timeout, or none as soon as all have
     */
    public void findSilent(Collection<NodeId> nodes, Duration timeout, Consumer<Set<PingRoute>> callback) {
        if (nodes.isEmpty()) {
            callback.accept(Set.of());
            return;
        }
        long id = nextId();
        Set<PingRoute> routes = new LinkedHashSet<>();
        for (NodeId via : nodes) {
            for (NodeId target : nodes.size() <= MAX_NODES_PINGED_IN_PAIRS ? nodes : List.of(via)) {
                routes.add(new PingRoute(via, target));
            }
        }
        pendingPings.put(id, new PendingPings(new LinkedHashSet<>(routes), callback));
        environment.timers().after(timeout, () -> endPings(id));
        routes.forEach(route -> send(route.via(), new PingRequest(id, route.target())));
    }

    private void endPings(long id) {
        PendingPings pings = pendingPings.remove(id);
        if (pings != null) {
            pings.callback().accept(pings.unanswered());
        }
    }

    // ---- messages

    /** Handles a gossip message from another node. */
    public void receive(NodeId from, GossipMessage message) {
        table.setTime(environment.clock().monotonicNanos(), environment.clock().wallMillis());
        switch (message) {
            case Syn syn -> send(from, exchange.replyTo(syn, from));
            case Ack ack -> {
                send(from, exchange.replyTo(ack, from));
                onReply(from, ack.id());
            }
            case Ack2 ack2 -> send(from, exchange.replyTo(ack2, from));
            case Ping ping -> send(from, pong(ping.id()));
            case PingRequest request -> relayPing(from, request);
            case Pong pong -> {
                table.merge(pong.digest(), from);
                onReply(from, pong.id());
                onPong(new PingRoute(from, pong.digest().node()), pong.id());
                IndirectPings.Relay relay = indirectPings.take(pong.id(), from);
                if (relay != null) {
                    send(relay.requester(), new Pong(relay.id(), pong.digest()));
                }
            }
        }
        EndpointDigest newer = table.takeNewerRing();
        if (newer != null) {
            notifications.add(() -> listener.newerRing(newer.node(), newer.ringEpoch()));
        }
        notifyListener();
    }

    /** Creates a pong with an incremented heartbeat, which proves that this node is alive now. */
    private Pong pong(long id) {
        table.incrementHeartbeat();
        return new Pong(id, table.localDigest());
    }

    private void relayPing(NodeId client, PingRequest request) {
        if (request.target().equals(self)) {
            send(client, pong(request.id()));
            return;
        }
        long id = nextId();
        indirectPings.add(id, new IndirectPings.Relay(client, request.id(), request.target()));
        Endpoint endpoint = table.get(request.target());
        if (endpoint != null) {
            detector.onIndirectPingSent(endpoint, id);
        }
        send(request.target(), new Ping(id));
    }

    private void onReply(NodeId from, long id) {
        Endpoint endpoint = table.get(from);
        if (endpoint != null) {
            detector.onReply(endpoint, id);
        }
    }

    private void onPong(PingRoute route, long id) {
        PendingPings pings = pendingPings.get(id);
        if (pings != null
                && pings.unanswered().remove(route)
                && pings.unanswered().isEmpty()) {
            notifications.add(() -> endPings(id));
        }
    }

    private void send(NodeId to, @Nullable GossipMessage message) {
        if (message != null) {
            environment.network().send(to, message);
        }
    }

    // ---- rounds

    private void round() {
        nextRound = environment.timers().after(settings.interval(), this::round);
        long now = environment.clock().monotonicNanos();
        table.setTime(now, environment.clock().wallMillis());
        boolean paused = time.round(now);
        table.incrementHeartbeat();
        publishLoad(now);
        detector.round(paused);
        contactPeers();
        notifyListener();
    }

    /** Publishes the first load, or a changed one. Each update reaches every node, so larger clusters publish less often. */
    private void publishLoad(long now) {
        long intervals = 1L + table.peers().size() / settings.loadUpdatesPerInterval();
        EndpointLoad published = table.localAttributes().load();
        boolean isDue = published.equals(EndpointLoad.NONE)
                || now - loadPublishedNanos
                        >= intervals * settings.loadInterval().toNanos();
        if (isDue && !load.equals(published)) {
            loadPublishedNanos = now;
            update(attributes -> attributes.withLoad(load));
        }
    }

    /**
     * Chooses peers as Cassandra does: one live node, sometimes a down node, and a seed often enough to merge isolated
     * groups.
     */
    private void contactPeers() {
        int live = detector.live().size();
        int down = detector.down().size();
        Endpoint peer = rotation.next(detector.live());
        if (peer != null) {
            contact(peer.node());
        }
        if (environment.random().nextInt(live + 1) < down) {
            contact(detector.down().get(environment.random().nextInt(down)).node());
        }
        List<NodeId> seeds = environment.seeds().get().stream()
                .filter(seed -> !seed.equals(self))
                .toList();
        boolean hasContactedSeed = peer != null && seeds.contains(peer.node());
        if (!seeds.isEmpty() && (!hasContactedSeed || live < seeds.size())) {
            if (live == 0 || environment.random().nextInt(live + down) < seeds.size()) {
                contact(seeds.get(environment.random().nextInt(seeds.size())));
            }
        }
    }

    /** Starts a gossip exchange with {@code node} immediately. */
    public void contact(NodeId node) {
        long id = nextId();
        Endpoint endpoint = table.get(node);
        if (endpoint != null) {
            detector.onRequestSent(endpoint, id);
        }
        environment.network().send(node, exchange.syn(id));
    }

    private long nextId() {
        return ++lastId;
    }

    private long millis() {
        return time.millis(environment.clock().monotonicNanos());
    }

    // ---- notifications

    private void notifyListener() {
        if (isNotifying) {
            return;
        }
        isNotifying = true;
        try {
            for (Runnable next = notifications.poll(); next != null; next = notifications.poll()) {
                next.run();
            }
        } finally {
            isNotifying = false;
        }
    }

    private static String name(Endpoint endpoint) {
        return endpoint.attributes().member().name() + " (" + endpoint.node().abbreviated() + ")";
    }

    /** Forwards table changes to the failure detector and queues listener notifications. */
    private final class TableEvents implements EndpointTableListener {
        @Override
        public void onDiscovered(Endpoint endpoint, boolean direct) {
            detector.onDiscovered(endpoint, direct);
            onAttributesChanged(endpoint);
        }

        @Override
        public void onHeartbeat(Endpoint endpoint, boolean direct) {
            detector.onHeartbeat(endpoint, direct);
        }

        @Override
        public void onRestarted(Endpoint endpoint, boolean direct) {
            long generation = endpoint.digest().generation();
            notifications.add(() -> listener.restarted(endpoint.node(), generation));
            detector.onRestarted(endpoint, direct);
        }

        @Override
        public void onAttributesChanged(Endpoint endpoint) {
            EndpointAttributes attributes = endpoint.attributes();
            notifications.add(() -> listener.learned(endpoint.node(), attributes));
            detector.onAttributesChanged(endpoint);
        }

        @Override
        public void onGenerationRaised(long generation) {
            LOG.warn(
                    "peers know a higher generation of this node; raised it to {}. Was the clock set back?",
                    generation);
            notifications.add(() -> listener.generationRaised(generation));
        }
    }

    private final class LivenessEvents implements FailureDetector.Listener {
        @Override
        public void alive(Endpoint endpoint) {
            LOG.info("{} is alive", name(endpoint));
            alive.add(endpoint.node());
            notifications.add(() -> listener.alive(endpoint.node()));
        }

        @Override
        public void dead(Endpoint endpoint) {
            LOG.info("{} is down: {}", name(endpoint), endpoint.liveness());
            alive.remove(endpoint.node());
            notifications.add(() -> listener.dead(endpoint.node()));
        }
    }
}
