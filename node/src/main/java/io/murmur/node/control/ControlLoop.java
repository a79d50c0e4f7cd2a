package io.murmur.node.control;

import io.murmur.engine.EndedRingChange;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineEnvironment;
import io.murmur.engine.Membership;
import io.murmur.engine.MembershipListener;
import io.murmur.gossip.PingRoute;
import io.murmur.membership.ClusterFounding;
import io.murmur.model.CacheSettings;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.Transition;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.Release;
import io.murmur.node.config.Setting;
import io.murmur.node.net.ConnectionSnapshot;
import io.murmur.node.net.PeerLinks;
import io.murmur.node.net.PeerTraffic;
import io.murmur.node.net.Server;
import io.murmur.peer.AdvertisedPorts;
import io.murmur.peer.EndpointAttributes;
import io.murmur.peer.EndpointFaults;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointStatus;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.spi.Fatal;
import io.murmur.spi.Loop;
import io.murmur.spi.OperatorException;
import io.murmur.storage.identity.GenerationHistory;
import io.murmur.transport.Addresses;
import io.murmur.transport.Connection;
import io.murmur.transport.ConnectionSettings;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs gossip and ring consensus on a dedicated event loop with its own peer connections. Tracks the discovered seeds,
 * whether peers suspect that another process uses this node's id, and whether clients can be served.
 *
 * <p>Thread-safe, except for the listener methods, which the engine calls on the control loop.
 */
public final class ControlLoop implements MembershipListener {

    private static final Logger LOG = LoggerFactory.getLogger(ControlLoop.class);
    private static final int LOAD_REPORT_INTERVAL_SECONDS = 5;

    /** How often a node that has a ring resolves the seeds. Without a ring, it does so every second. */
    private static final int RESOLVE_INTERVAL_SECONDS = 10;

    /** How long the shards stay connected to a node that has left, whose records can resolve an in-doubt write. */
    private static final int DEPARTED_CONNECTION_SECONDS = 10;

    private final NodeConfiguration configuration;
    private final NodeId self;
    private final GenerationHistory generations;
    private final EventLoop loop;
    private final Fatal fatal;
    private final Executor background;
    private final Supplier<Engine> engine;
    private final Consumer<Set<String>> ringAddresses;
    private final Consumer<Ring> onAdopted;
    private final CountDownLatch member = new CountDownLatch(1);
    /** The node id found at each seed address, so that gossip can contact seeds it has not discovered yet. */
    private final Map<String, NodeId> met = new LinkedHashMap<>();

    /** The reason why each peer has not yet accepted this node's identity, by peer address. */
    private final Map<String, String> identityChallenges = new LinkedHashMap<>();

    private final Set<String> departedAddresses = new LinkedHashSet<>();

    private SeedAddresses seedAddresses;
    private @Nullable PeerLinks links;
    private @Nullable Server server;
    private @Nullable Ring lastRing;
    private volatile @Nullable String identityChallenge;
    private boolean isClosed;
    private boolean isIsolated;
    private boolean isCopy;
    private boolean isAcceptedByPeer;
    private boolean hasRejectedPeer;
    private volatile String joinStatus = "no ring yet";

    /**
     * Creates the control loop without starting it.
     *
     * @param engine supplies the engine, which must exist before {@link #start} is called
     * @param ringAddresses receives the addresses of the other nodes in each new ring, and of nodes that have just left
     * @param onAdopted receives the stored ring and each later one
     */
    public ControlLoop(
            NodeConfiguration configuration,
            NodeId self,
            GenerationHistory generations,
            EventLoop loop,
            Executor background,
            Fatal fatal,
            Supplier<Engine> engine,
            Consumer<Set<String>> ringAddresses,
            Consumer<Ring> onAdopted) {
        this.configuration = configuration;
        this.self = self;
        this.generations = generations;
        this.loop = loop;
        this.fatal = fatal;
        this.background = background;
        this.engine = engine;
        this.ringAddresses = ringAddresses;
        this.onAdopted = onAdopted;
        this.seedAddresses = SeedAddresses.asListed(configuration);
    }

    /** Returns the engine's dependencies for the control loop. */
    public EngineEnvironment.ControlEnvironment environment(Loop controlLoop, RandomGenerator random) {
        return new EngineEnvironment.ControlEnvironment(
                controlLoop, this::send, random, this::seeds, this::isConnected, null);
    }

    private Membership membership() {
        return engine.get().membership();
    }

    private boolean isMember(Ring ring) {
        return ring.members().stream().anyMatch(candidate -> candidate.id().equals(self));
    }

    /**
     * Opens the peer connections and starts gossip.
     *
     * @param hasFault polled each second and published through gossip; must not block
     */
    public void start(
            ConnectionSettings connectionSettings,
            PeerTraffic traffic,
            Server inboundServer,
            int httpPort,
            int respPort,
            @Nullable AdvertisedPorts clusterModePorts,
            @Nullable AdvertisedPorts sentinelPorts,
            LoadMeter meter,
            BooleanSupplier hasFault) {
        Ring storedRing = engine.get().ring();
        if (storedRing != null && isMember(storedRing)) {
            member.countDown();
        }
        run(() -> {
            lastRing = storedRing;
            server = inboundServer;
            membership().watchHandshakes(inboundServer::hasPendingHandshake);
            links = new PeerLinks(
                    self,
                    loop,
                    1,
                    connectionSettings,
                    traffic,
                    node -> false,
                    new PeerLinks.Listener() {
                        @Override
                        public void received(NodeId from, Message message) {
                            engine.get().receive(from, message);
                        }

                        @Override
                        public void onConnected(NodeId node, String address) {
                            ControlLoop.this.met(node, address);
                        }

                        @Override
                        public void onConnectionFailed(String address, Connection.FailureKind cause, String reason) {
                            ControlLoop.this.onPeerConnectionFailed(address, cause, reason);
                        }
                    },
                    inboundServer);
            try {
                engine.get()
                        .start(member -> new EndpointAttributes(
                                member,
                                httpPort,
                                respPort,
                                EndpointStatus.JOINING,
                                EndpointLoad.NONE,
                                Release.VERSION,
                                ClusterVersion.SUPPORTED,
                                configuration.external(),
                                clusterModePorts,
                                sentinelPorts,
                                EndpointFaults.NONE));
            } catch (IOException e) {
                onJoinRejected(String.valueOf(e.getMessage()));
            }
            connect();
            if (!configuration.isSeed()) {
                resolveSeeds();
            }
            publishLoad(meter);
            loop.scheduleWithFixedDelay(
                    () -> membership().publishFaults(hasFault.getAsBoolean()), 0, 1, TimeUnit.SECONDS);
        });
    }

    private void run(Runnable task) {
        if (loop.inEventLoop()) {
            task.run();
        } else {
            loop.execute(task);
        }
    }

    private void publishLoad(LoadMeter meter) {
        meter.measure(loop).thenAcceptAsync(load -> membership().load(load), loop);
        loop.schedule(() -> publishLoad(meter), LOAD_REPORT_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    private void resolveSeeds() {
        CompletableFuture.supplyAsync(() -> SeedAddresses.resolve(configuration, Addresses::resolve), background)
                .thenAcceptAsync(this::onSeedsResolved, loop);
    }

    private void onSeedsResolved(SeedAddresses resolved) {
        if (isClosed) {
            return;
        }
        if (lastRing == null && !resolved.equals(seedAddresses)) {
            LOG.info(
                    "the other seeds are {}; to create a cluster, all must answer, and at least {} nodes must be seeds",
                    resolved.others(),
                    Math.max(1, resolved.minSeeds()));
        }
        seedAddresses = resolved;
        met.keySet().retainAll(resolved.others());
        countSeeds();
        connect();
        loop.schedule(this::resolveSeeds, lastRing == null ? 1 : RESOLVE_INTERVAL_SECONDS, TimeUnit.SECONDS);
    }

    private void countSeeds() {
        if (!configuration.isSeed()) {
            membership().setSeeds(seedAddresses.isSeed(), seedAddresses.requiredSeeds(met));
        }
    }

    private void met(NodeId node, String address) {
        if (seedAddresses.others().contains(address)) {
            met.put(address, node);
            countSeeds();
        }
        membership().tryFoundCluster();
        engine.get().connected(node);
        if (!node.equals(self)) {
            isAcceptedByPeer = true;
            identityChallenges.clear();
            membership().onAcceptedByPeer();
        }
        identityChallenge(address, null);
    }

    private void onPeerConnectionFailed(String address, Connection.FailureKind cause, String reason) {
        if (cause != Connection.FailureKind.OTHER_CLUSTER && mayBeFenced(address)) {
            // A fenced node has an outdated view of this node's identity.
            identityChallenge(address, null);
            return;
        }
        switch (cause) {
            case COPIED_IDENTITY -> onDuplicateIdentity(reason);
            case OUTDATED_BUILD -> fatal.stop(reason, new OperatorException("see docs/guides/upgrades.md"));
            case DOUBTED_IDENTITY -> identityChallenge(address, reason);
            case OTHER_CLUSTER -> {
                if (server != null) {
                    server.countClusterMismatch();
                    server.clusterCheck().onRejected(reason);
                }
                identityChallenge(address, null);
            }
            case TRANSIENT, TLS, CREDENTIALS -> identityChallenge(address, null);
        }
    }

    /** Returns whether the cluster has been recovered, and no surviving or later node has this address. */
    private boolean mayBeFenced(String address) {
        Ring ring = lastRing;
        return ring != null
                && !ring.fenced().isEmpty()
                && ring.participants().stream()
                        .noneMatch(node -> node.address().equals(address) && !ring.isFenced(node.id()));
    }

    /**
     * Records that a peer suspects another process of using this node's id, or clears that record if {@code reason} is
     * null. While there is such a record, clients are rejected, unless some peer has already accepted this node.
     */
    private void identityChallenge(String address, @Nullable String reason) {
        if (reason == null || isAcceptedByPeer) {
            identityChallenges.remove(address);
        } else {
            identityChallenges.put(address, reason);
        }
        if (!isCopy) {
            identityChallenge = identityChallenges.isEmpty()
                    ? null
                    : identityChallenges.values().iterator().next();
        }
    }

    private boolean isConnected(NodeId node) {
        return links != null && links.isAlive(node);
    }

    private List<NodeId> seeds() {
        return List.copyOf(new LinkedHashSet<>(met.values()));
    }

    private void send(NodeId to, Message message) {
        if (links != null) {
            links.send(to, message);
        }
    }

    // ---- requests from peers and operators

    /** Returns the state of the control loop's peer connections. */
    public CompletableFuture<List<ConnectionSnapshot>> links() {
        return CompletableFuture.supplyAsync(() -> links == null ? List.of() : links.snapshot(), loop);
    }

    /** Pings nodes and the links between them, and returns the routes that do not answer within the timeout. */
    CompletableFuture<Set<PingRoute>> findSilent(Collection<NodeId> nodes, Duration timeout) {
        CompletableFuture<Set<PingRoute>> silent = new CompletableFuture<>();
        run(() -> membership().findSilent(nodes, timeout, silent::complete));
        return silent;
    }

    /** Returns a message that explains why this node is not a ring member yet. */
    public String joinStatus() {
        return joinStatus;
    }

    /** Returns why this node cannot serve clients yet, or null if it can. */
    @Nullable
    public String notServingReason() {
        return engine.get().ring() == null ? joinStatus : identityChallenge;
    }

    /** Verifies the identity that a node claims in its handshake; see {@link Server.IdentityCheck}. */
    public void verifyIdentity(NodeId node, IdentityClaim claim, Consumer<Handshake.@Nullable Rejected> callback) {
        run(() -> callback.accept(
                switch (membership().identities().verifier(node, claim)) {
                    case HOLDER ->
                        node.equals(self)
                                ? new Handshake.Rejected("this is node '" + configuration.name() + "' itself")
                                : null;
                    case DOUBTED ->
                        new Handshake.Rejected(
                                "node " + membership().identities().describe(node)
                                        + " has the same id and is being probed; if it is still running, this data"
                                        + " directory is a copy",
                                Handshake.Cause.DOUBTED_IDENTITY);
                    case COPY ->
                        new Handshake.Rejected(
                                "this data directory was copied from node "
                                        + membership().identities().describe(node),
                                Handshake.Cause.COPIED_IDENTITY);
                    case STANDALONE -> rejectAsStandalone(claim.address());
                }));
    }

    private Handshake.Rejected rejectAsStandalone(String peer) {
        String reason = "node '" + configuration.name() + "' has no 'seeds', so it is standalone and accepts no other"
                + " node. To form one cluster, restart '" + configuration.name() + "' with "
                + ClusterFounding.seedOptions(Stream.of(configuration.address(), peer));
        if (!hasRejectedPeer) {
            hasRejectedPeer = true;
            LOG.warn("{}", reason);
        }
        return new Handshake.Rejected(reason);
    }

    public boolean awaitMembership(long timeout, TimeUnit unit) throws InterruptedException {
        return member.await(timeout, unit);
    }

    // ---- membership events

    @Override
    public void adopted(Ring next) {
        Ring before = lastRing;
        lastRing = next;
        LOG.info("ring of epoch {}: {}", next.epoch(), EndedRingChange.describe(before, next));
        EndedRingChange endedChange = EndedRingChange.between(before, next);
        if (endedChange != null && endedChange.reason() != null) {
            LOG.warn("{}. {}", endedChange, endedChange.advice());
        }
        if (before == null || before.equals(next)) {
            logOverriddenSettings(next);
        }
        if (isMember(next) && (before == null || before.equals(next) || !isMember(before))) {
            LOG.info(
                    "ready: {} members, epoch {}, on {}, HTTP on {}:{}",
                    next.members().size(),
                    next.epoch(),
                    configuration.address(),
                    configuration.httpHost(),
                    configuration.httpPort());
            member.countDown();
        }
        connect();
        if (links != null
                && server != null
                && (before == null || !before.cluster().equals(next.cluster()))) {
            // Peers that connected before this node knew its cluster id may belong to another cluster.
            links.resendHandshakes();
            server.revalidatePeers();
        } else if (server != null && before != null && before.version() != next.version()) {
            server.revalidatePeers();
        }
        Transition ended = before == null ? null : before.transition();
        if (ended != null && ended.change() instanceof RingChange.Leave) {
            Set<String> departed = ringAddresses(before);
            departed.removeAll(ringAddresses(next));
            departedAddresses.addAll(departed);
            Runnable disconnect = () -> {
                departedAddresses.removeAll(departed);
                connectShards();
            };
            loop.schedule(disconnect, DEPARTED_CONNECTION_SECONDS, TimeUnit.SECONDS);
        }
        connectShards();
        onAdopted.accept(next);
    }

    private void connectShards() {
        Set<String> addresses = ringAddresses(lastRing);
        addresses.addAll(departedAddresses);
        ringAddresses.accept(isIsolated ? Set.of() : addresses);
    }

    /** Logs each part of the configuration that the ring overrides. */
    private void logOverriddenSettings(Ring ring) {
        logIfOverridden(Setting.REPLICAS, configuration.replicas(), ring.replicas());
        configuration.caches().forEach((name, configured) -> {
            CacheSettings agreed = ring.caches().get(name);
            if (agreed == null) {
                LOG.warn(
                        "ignoring the configured cache '{}', which the cluster does not have; create it"
                                + " with './murmur cache create'",
                        name);
            } else if (!agreed.equals(configured)) {
                LOG.warn(
                        "using the cluster's settings for cache '{}', which differ from this node's configuration;"
                                + " see './murmur cache show' and './murmur cache set'",
                        name);
            }
        });
        Member localMember = ring.member(self);
        if (localMember != null) {
            logIfOverridden(Setting.NAME, configuration.name(), localMember.name());
            logIfOverridden(Setting.REGION, configuration.region(), localMember.region());
            logIfOverridden(Setting.ZONE, configuration.zone(), localMember.zone());
            logIfOverridden(Setting.WEIGHT, configuration.weight(), localMember.weight());
        }
    }

    private static <T> void logIfOverridden(Setting setting, T configured, T agreed) {
        if (!configured.equals(agreed)) {
            LOG.warn("using {} {} from the ring instead of the configured {}", setting.key(), agreed, configured);
        }
    }

    /** Returns the addresses in a ring, excluding this node's address, which a dead member may also have. */
    private Set<String> ringAddresses(@Nullable Ring ring) {
        Set<String> addresses = new LinkedHashSet<>();
        if (ring != null) {
            for (Member other : ring.participants()) {
                addresses.add(other.address());
            }
        }
        addresses.remove(configuration.address());
        return addresses;
    }

    @Override
    public void addressesChanged() {
        connect();
    }

    /** Connects to the seeds, the ring members and all nodes discovered through gossip. */
    private void connect() {
        if (links != null) {
            Set<String> addresses = new LinkedHashSet<>(seedAddresses.others());
            addresses.addAll(ringAddresses(lastRing));
            Collection<String> discovered = membership().addresses();
            addresses.addAll(discovered);
            addresses.remove(configuration.address());
            identityChallenges.keySet().retainAll(addresses);
            links.connectTo(isIsolated ? Set.of() : addresses);
        }
    }

    /** Closes the connections that this node has opened to other nodes, or opens them again. Does not wait. */
    public void setIsolated(boolean isolated) {
        run(() -> {
            isIsolated = isolated;
            connect();
            connectShards();
        });
    }

    @Override
    public void onWaiting(String message) {
        if (!message.equals(joinStatus)) {
            LOG.info("{}", message);
        }
        joinStatus = message;
    }

    @Override
    public void onJoinRejected(String cause) {
        LOG.warn("this node cannot join the cluster: {}", cause);
        joinStatus = cause;
    }

    @Override
    public void generationRaised(long generation) {
        background.execute(() -> {
            try {
                generations.raise(generation);
            } catch (IOException e) {
                LOG.warn("cannot persist generation {}; peers may not detect this node's next restart", generation, e);
            }
        });
    }

    @Override
    public void onDuplicateIdentity(String cause) {
        String message = cause + "; to add a node, start with an empty data directory; to replace a dead node,"
                + " also pass --replace; to run a copied cluster beside the original, give all its"
                + " nodes a different 'cluster' name";
        isCopy = true;
        identityChallenge = message;
        fatal.stop(message, new OperatorException("each node needs its own data directory"));
    }

    /** Notifies the other nodes that this node is shutting down, so that they stop waiting for it. */
    public void announceShutdown() {
        loop.submit(() -> membership().announceShutdown()).awaitUninterruptibly();
    }

    /**
     * Returns whether this node's identity has been confirmed since it started. Blocks; never call it on an event loop.
     */
    public boolean isIdentityConfirmed() {
        return loop.submit(() -> membership().identities().isIdentityConfirmed())
                .awaitUninterruptibly()
                .getNow();
    }

    public void close() {
        loop.submit(() -> {
                    isClosed = true;
                    membership().stop();
                    if (links != null) {
                        links.close();
                    }
                })
                .awaitUninterruptibly();
    }
}
