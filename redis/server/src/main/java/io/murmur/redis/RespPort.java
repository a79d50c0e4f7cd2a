package io.murmur.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.datatypes.waiting.KeyWaiters;
import io.murmur.model.CacheSettings;
import io.murmur.model.Consistency;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Limits;
import io.murmur.model.Version;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.peer.AdvertisedPorts;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.backend.Backend;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.backend.NodeInfo;
import io.murmur.redis.backend.RedisTopology;
import io.murmur.redis.command.CommandHandlers;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.admin.AclCommands;
import io.murmur.redis.command.admin.CommandIntrospection;
import io.murmur.redis.command.admin.HelpCommands;
import io.murmur.redis.command.admin.HotKeysCommands;
import io.murmur.redis.command.admin.LatencyCommands;
import io.murmur.redis.command.admin.MemoryCommands;
import io.murmur.redis.command.admin.MonitorCommand;
import io.murmur.redis.command.admin.ServerCommands;
import io.murmur.redis.command.admin.SlowLogCommands;
import io.murmur.redis.command.cluster.ClusterCommands;
import io.murmur.redis.command.cluster.MasterSlots;
import io.murmur.redis.command.cluster.SentinelCommands;
import io.murmur.redis.command.cluster.SentinelNotifier;
import io.murmur.redis.command.cluster.SlotMap;
import io.murmur.redis.command.connection.ClientCommands;
import io.murmur.redis.command.connection.ConnectionCommands;
import io.murmur.redis.command.connection.MurmurCommands;
import io.murmur.redis.command.connection.PubSubCommands;
import io.murmur.redis.command.connection.TransactionCommands;
import io.murmur.redis.command.connection.WaitCommand;
import io.murmur.redis.command.data.DataCommands;
import io.murmur.redis.command.stream.StreamCommands;
import io.murmur.redis.keyspace.CallKeyspace;
import io.murmur.redis.keyspace.ClusterKeyspace;
import io.murmur.redis.keyspace.Databases;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.monitor.CommandAudit;
import io.murmur.redis.monitor.CommandObserver;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.script.ScriptCommands;
import io.murmur.redis.server.ProcessPauseDetector;
import io.murmur.redis.server.Redirects;
import io.murmur.redis.server.RespServer;
import io.murmur.redis.server.SocketKeeper;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.SessionEnvironment;
import io.murmur.security.Security;
import io.murmur.security.audit.AuditLog;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Redis server of one node: assembles the commands and the network server on top of a {@link Backend}.
 *
 * <p>The node calls {@link #listen} to start it, and {@link #drain} and {@link #closeConnections} to stop it.
 * Thread-safe.
 */
public final class RespPort implements RespServer.Host {

    private static final Logger LOG = LoggerFactory.getLogger(RespPort.class);

    /** Interval between checks for failed nodes, expired tracked keys and throughput. */
    private static final long CHECK_INTERVAL_MILLIS = CommandObserver.TICK_MILLIS;

    private final RespSettings settings;
    private final Levels levels;
    private final RedisTopology.Source topologySource;
    private final MasterSlots masterSlots;
    private final Backend backend;
    private final SessionEnvironment environment;
    private final NodeInfo node;
    private final AuditLog auditLog;
    private final ScriptCommands scripts;
    private final Commands commands;
    private final Statistics statistics;
    private final RespServer server;
    private final ClusterKeyspace keyspace;
    private final Keyspace keys;
    private final Channels channels;
    private final SentinelNotifier sentinelNotifier;
    private final @Nullable SocketKeeper keeper;

    /** The most recent topology in which at most one node was unavailable, or this node had to shed its clients. */
    private volatile @Nullable RedisTopology lastHealthyTopology;

    private volatile boolean hasHealthyPeer;
    private volatile boolean isFaultyInGossip;

    /**
     * Creates the server without opening its port.
     *
     * @param security null if security is disabled
     * @param channels the node's subscriptions, which it shares with Java clients
     * @param slowLog the node's slow log, also shared
     * @param requestBytes the memory budget for large requests, shared with the node's other ports
     * @param buffers the memory limit for slow clients, also shared
     * @param maxConnections returns the configured connection limit, reduced to the available file descriptors
     * @param otherSockets the open connections to the node's cluster port, which {@link SocketKeeper} also holds
     */
    public RespPort(
            RespSettings settings,
            Backend backend,
            SessionEnvironment environment,
            Channels channels,
            SlowLog slowLog,
            @Nullable Security security,
            AuditLog auditLog,
            ByteBudget requestBytes,
            ClientBuffers buffers,
            IntSupplier maxConnections,
            Supplier<Collection<Channel>> otherSockets) {
        this.settings = settings;
        this.auditLog = auditLog;
        this.levels = settings.serialLevel().equals(Consistency.LOCAL_SERIAL)
                ? new Levels(null, null, Consistency.LOCAL_SERIAL)
                : Levels.CACHE_DEFAULTS;
        this.topologySource = this::fetchTopology;
        this.masterSlots = new MasterSlots(backend.node().profile().id());
        this.backend = backend;
        this.environment = environment;
        this.node = backend.node();
        this.channels = channels;
        this.keyspace = new ClusterKeyspace(backend.data(), node, channels);
        Databases databases = new Databases(node.caches(), backend.cluster()::createDatabase);
        this.keys = new CallKeyspace(keyspace, databases);
        this.scripts = new ScriptCommands(keys, backend, settings.heapBytes());
        this.commands = createCommands(databases, security, new CommandAudit(auditLog));
        this.statistics = new Statistics(commands, slowLog);
        this.server = new RespServer(
                this,
                commands,
                statistics,
                security,
                maxConnections,
                requestBytes,
                buffers,
                new ProcessPauseDetector(environment));
        backend.changes().listen(server.tracking());
        this.sentinelNotifier = new SentinelNotifier(topologySource, server, node.clock()::unixMillis);
        this.keeper = settings.holdsSockets() && SocketKeeper.canOutliveNode()
                ? new SocketKeeper(server::listening, otherSockets)
                : null;
    }

    private CompletableFuture<RedisTopology> fetchTopology() {
        return backend.cluster().topology().thenApply(whole -> {
            RedisTopology topology = levels.isLocalSerial() ? whole.withinLocalRegion() : whole;
            masterSlots.update(topology);
            return topology;
        });
    }

    private Commands createCommands(Databases databases, @Nullable Security security, CommandAudit audit) {
        Supplier<RespServer> port = () -> Objects.requireNonNull(server());
        KeyWaiters waiters = backend.data().waiters();
        SentinelCommands sentinel = new SentinelCommands(this::sentinelTopology, node.clock()::unixMillis);
        CommandHandlers handlers = new CommandHandlers();
        handlers.addAll(List.of(
                new ConnectionCommands(node.caches(), databases, security, this::channels, audit),
                new ClientCommands(port::get),
                new ServerCommands(keys, node, port::get, this::statistics, backend.cluster(), sentinel::info),
                new MemoryCommands(keys, node, port::get),
                new SlowLogCommands(this::statistics),
                new LatencyCommands(this::statistics),
                new MonitorCommand(this::statistics),
                new HotKeysCommands(this::statistics),
                new CommandIntrospection(mode -> port.get().commands(mode)),
                new HelpCommands(),
                new AclCommands(mode -> port.get().commands(mode), auditLog.aclLog(), this, security),
                new ClusterCommands(topologySource),
                sentinel,
                new PubSubCommands(this::channels, backend.pubSub()::capacity),
                new MurmurCommands(node.caches(), topologySource),
                new WaitCommand(
                        this::countReplicasWithVersion,
                        replicas -> backend.cluster().topology().thenApply(topology -> topology.liveReplicas(replicas)),
                        this::isFsynced),
                new TransactionCommands(keys, settings.hintWindow()),
                scripts,
                new StreamCommands(keys, waiters, node.profile().limits().maxFlatBytes())));
        Random random = new Random(environment.random().nextLong());
        handlers.addAll(DataCommands.of(keys, databases, limits().maxValueBytes(), waiters, this::accessCount, random));
        handlers.checkComplete();
        return new Commands(handlers.commands().stream()
                .map(ClusterCommands::requiringClusterMode)
                .map(audit::audited)
                .toList());
    }

    private long accessCount(byte[] key) {
        return statistics.observer().hotKeys().calls(key);
    }

    public RespServer server() {
        return server;
    }

    /** Binds ports on the node's address. */
    public interface Binder {

        /** Binds a port, or throws an exception that names its setting. */
        Channel bind(ServerBootstrap bootstrap, int port, String setting) throws IOException;
    }

    /**
     * Opens the ports and starts the periodic checks.
     *
     * @param loops the event loops that serve the connections
     * @param timer runs the periodic checks, which are short
     * @param worker computes slot maps, which takes too long for an event loop
     */
    public void listen(
            EventLoopGroup acceptor,
            EventLoopGroup loops,
            Binder binder,
            ScheduledExecutorService timer,
            Executor worker)
            throws IOException {
        node.caches().onChanged(this::cachesChanged);
        Map<ServerMode, RespServer.Binding> bindings = new LinkedHashMap<>();
        bindings.put(ServerMode.STANDALONE, bootstrap -> binder.bind(bootstrap, settings.port(), "resp.port"));
        settings.extraPorts().forEach(extra -> bindings.put(extra.mode(), bootstrap -> bind(binder, bootstrap, extra)));
        server.listen(acceptor, loops, keeper == null ? ignored -> {} : keeper::add, bindings);
        timer.scheduleWithFixedDelay(
                () -> runPeriodicChecks(worker), CHECK_INTERVAL_MILLIS, CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        timer.scheduleWithFixedDelay(this::closeIdleConnections, 1, 1, TimeUnit.SECONDS);
        Thread.ofPlatform().daemon().name("warm-up").start(() -> {
            MemoryCommands.warmUp();
            scripts.warmUp();
        });
    }

    private void closeIdleConnections() {
        if (node.caches().all().stream().anyMatch(cache -> cache.idleSeconds() > 0)) {
            server.closeIdleConnections();
        }
    }

    /** Binds an extra port. A port that the operator has not chosen must not prevent the start. */
    private static Channel bind(Binder binder, ServerBootstrap bootstrap, RespSettings.ExtraPort extra)
            throws IOException {
        try {
            return binder.bind(bootstrap, extra.port(), extra.setting());
        } catch (IOException e) {
            if (!extra.isDefault()) {
                throw e;
            }
            Channel free = binder.bind(bootstrap, 0, extra.setting());
            LOG.warn(
                    "{}; until then, Redis {} clients use {}",
                    e.getMessage(),
                    extra.mode().text(),
                    free.localAddress());
            return free;
        }
    }

    /** Returns the number of the Redis port, or 0 if it is not bound. */
    public int port() {
        return server.port(ServerMode.STANDALONE);
    }

    /** Returns the numbers to advertise for a bound extra port, or null if it is disabled. */
    public @Nullable AdvertisedPorts advertisedPorts(ServerMode mode) {
        int port = server.port(mode);
        return settings.extraPorts().stream()
                .filter(extra -> extra.mode() == mode)
                .map(extra -> new AdvertisedPorts(port, extra.externalPort() == 0 ? port : extra.externalPort()))
                .findAny()
                .orElse(null);
    }

    /** Samples statistics, expires tracked keys, and checks the topology for failed nodes and changed slot maps. */
    private void runPeriodicChecks(Executor worker) {
        statistics.tick();
        server.tracking().expireAndTrim(node.clock().wallMillis());
        // Compute slot maps on the worker. The future completes on a shard, whose requests would be delayed.
        sentinelNotifier.refresh().thenAccept(topology -> {
            hasHealthyPeer = topology.endpoints().values().stream()
                    .anyMatch(node ->
                            topology.isHealthy(node) && !node.member().id().equals(topology.self()));
            isFaultyInGossip = topology.faulty().contains(topology.self());
            if (!topology.equals(lastHealthyTopology) || masterSlots.getIfComputed(cache().replicas()) == null) {
                worker.execute(() -> updateRedirects(topology));
            }
        });
    }

    private void updateRedirects(RedisTopology topology) {
        // Computes the slot map, which connections only look up.
        masterSlots.get(cache().replicas());
        if (!topology.equals(lastHealthyTopology) && (topology.isMostlyHealthy() || shouldShedClients())) {
            lastHealthyTopology = topology;
            server.redirects().setAlternatives(redirectTargets(topology));
        }
    }

    private Redirects.Targets redirectTargets(RedisTopology topology) {
        int replicas = cache().replicas();
        List<String> internal = SlotMap.redirectAddresses(topology.forClusterClient(false), replicas);
        return new Redirects.Targets(
                internal,
                topology.externalAddresses().isEmpty()
                        ? internal
                        : SlotMap.redirectAddresses(topology.forClusterClient(true), replicas));
    }

    /**
     * Redirects clients to other nodes, stops accepting connections, and closes each connection after its pending
     * replies. Blocks the calling thread.
     */
    public void drain() {
        if (keeper != null) {
            keeper.onNodeStopping();
        }
        RedisTopology last = sentinelNotifier
                .refresh()
                .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                .exceptionally(failure -> null)
                .join();
        server.drain(last == null ? null : redirectTargets(last));
    }

    /** Closes all remaining connections immediately. */
    public void closeConnections() {
        server.closeConnections();
        if (keeper != null) {
            keeper.stop();
        }
    }

    /** Applies the current cache settings to every session. */
    private void cachesChanged() {
        server.forEachSession(session -> session.refreshCaches(this::currentSettings));
    }

    public Statistics statistics() {
        return statistics;
    }

    /**
     * Gives each node its own range of ids, so that a command with the id of another node's client affects no client here.
     * Ids stay below 2^53, which JavaScript represents exactly.
     */
    @Override
    public long clientIdBase() {
        return (long) (node.profile().id().hashCode() & 0xFFFFF) << Integer.SIZE;
    }

    @Override
    public AuditLog auditLog() {
        return auditLog;
    }

    @Override
    public SessionEnvironment environment() {
        return environment;
    }

    @Override
    public Keyspace keyspace() {
        return keys;
    }

    @Override
    public Channels channels() {
        return channels;
    }

    @Override
    public ChangeBackend tracker() {
        return backend.changes();
    }

    public Commands commands() {
        return commands;
    }

    // ---- callbacks of RespServer

    @Override
    public CacheSettings cache() {
        return currentSettings(settings.cache());
    }

    @Override
    public MasterSlots masterSlots() {
        return masterSlots;
    }

    @Override
    public HotKeySketch hotKeysOfThisLoop() {
        return node.hotKeysOfThisLoop();
    }

    @Override
    public Levels levels() {
        return levels;
    }

    @Override
    public CommandOrder order() {
        return settings.order();
    }

    @Override
    public CacheSettings cacheOf(CacheSettings selected, byte[] key) {
        CacheSettings named = settings.routesByPrefix()
                        && selected.name().equals(settings.cache().name())
                ? byPrefix(key)
                : null;
        return named == null ? selected : named;
    }

    private @Nullable CacheSettings byPrefix(byte[] key) {
        for (int end = 0; end < key.length && end <= CacheSettings.MAX_NAME_LENGTH; end++) {
            if (key[end] == ':') {
                return node.caches().getForClient(new String(key, 0, end, US_ASCII));
            }
        }
        return null;
    }

    private CacheSettings currentSettings(CacheSettings cache) {
        CacheSettings current = node.caches().getOrUnusedDatabase(cache.name());
        return current == null ? cache : current;
    }

    @Override
    public boolean wasIsolatedSince(long nanos) {
        return backend.cluster().wasIsolatedSince(nanos);
    }

    @Override
    public boolean isExternalClient(SocketAddress client) {
        return backend.cluster().isExternalClient(client);
    }

    @Override
    public boolean hasOneRegion() {
        return backend.data().ring().hasOneRegion();
    }

    @Override
    public long writeTimeoutNanos() {
        return node.profile().writeTimeout().toNanos();
    }

    @Override
    public long heapBytes() {
        return settings.heapBytes();
    }

    @Override
    public Limits limits() {
        return node.profile().limits();
    }

    @Override
    public MemoryQuota workingMemory() {
        return backend.data().workingMemory();
    }

    @Override
    public @Nullable String notReadyBecause() {
        return backend.cluster().notReadyBecause();
    }

    @Override
    public boolean shouldShedClients() {
        return hasHealthyPeer && (isFaultyInGossip || backend.cluster().hasFault());
    }

    @Override
    public void prefetch(ClientSession session, List<byte[]> keys) {
        keyspace.prefetch(session, keys, key -> cacheOf(session.cache(), key).name());
    }

    // ---- the cluster

    /**
     * Fetches the topology for a Sentinel reply through the notifier, so that subscribers are notified if one of its
     * nodes fails later.
     */
    private CompletableFuture<RedisTopology> sentinelTopology() {
        return sentinelNotifier.refresh();
    }

    private boolean isFsynced(String cacheName) {
        CacheSettings cache = node.caches().get(cacheName);
        return (cache == null ? settings.cache() : cache).durability() == Durability.FSYNC;
    }

    private CompletableFuture<Integer> countReplicasWithVersion(Key key, Version version) {
        CacheSettings cache = node.caches().get(key.cache());
        int replicas = cache == null ? settings.cache().replicas() : cache.replicas();
        return backend.data().countReplicasWithVersion(key, replicas, version);
    }
}
