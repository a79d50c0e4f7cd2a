package io.murmur.node;

import com.google.common.base.Suppliers;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineEnvironment;
import io.murmur.engine.EngineShard;
import io.murmur.engine.EngineTestHooks;
import io.murmur.engine.HotKeyRecorder;
import io.murmur.engine.Receiver;
import io.murmur.membership.DiskRingStore;
import io.murmur.model.Clock;
import io.murmur.model.Compression;
import io.murmur.model.InvariantError;
import io.murmur.model.NodeId;
import io.murmur.model.Units;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.config.Setting;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.ControlLoop;
import io.murmur.node.control.DiskMonitor;
import io.murmur.node.control.LoadMeter;
import io.murmur.node.control.Readiness;
import io.murmur.node.http.AllowedHosts;
import io.murmur.node.http.HttpAccess;
import io.murmur.node.http.HttpServer;
import io.murmur.node.http.Routes;
import io.murmur.node.http.dashboard.DashboardEventsEndpoint;
import io.murmur.node.http.dashboard.DashboardFiles;
import io.murmur.node.http.endpoints.HintsQuery;
import io.murmur.node.http.endpoints.NodeEndpoints;
import io.murmur.node.http.endpoints.NodeView;
import io.murmur.node.http.endpoints.SlowRequestsQuery;
import io.murmur.node.inspect.ClusterHistory;
import io.murmur.node.inspect.ClusterInspector;
import io.murmur.node.inspect.DamageQuery;
import io.murmur.node.inspect.HotKeysQuery;
import io.murmur.node.inspect.QueuesQuery;
import io.murmur.node.inspect.ReadsQuery;
import io.murmur.node.inspect.SecurityQuery;
import io.murmur.node.inspect.SpaceQuery;
import io.murmur.node.loops.BatchingExecutor;
import io.murmur.node.loops.ElasticLoopGroup;
import io.murmur.node.net.ClientScripts;
import io.murmur.node.net.DescriptorShares;
import io.murmur.node.net.PeerLinks;
import io.murmur.node.net.PeerTraffic;
import io.murmur.node.net.Server;
import io.murmur.node.net.ShardLinks;
import io.murmur.node.pubsub.TopicConnection;
import io.murmur.node.redis.ChangeAdapter;
import io.murmur.node.redis.ClusterAdapter;
import io.murmur.node.redis.DataAdapter;
import io.murmur.node.redis.NodeInfoAdapter;
import io.murmur.node.redis.PubSubAdapter;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.RespPort;
import io.murmur.redis.RespSettings;
import io.murmur.redis.backend.Backend;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.NodeKeyEvents;
import io.murmur.redis.server.RespServer;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.SessionEnvironment;
import io.murmur.security.RejectionLog;
import io.murmur.security.Security;
import io.murmur.security.SecuritySettings;
import io.murmur.security.audit.AuditLog;
import io.murmur.spi.Fatal;
import io.murmur.spi.HeapShare;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.identity.GenerationHistory;
import io.murmur.storage.identity.NodeIdFile;
import io.murmur.transport.Addresses;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.Connection;
import io.murmur.transport.ConnectionSettings;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. Creates all components and closes them in reverse order. One process may run several nodes.
 *
 * <p>Threads: {@code shards} event loops own the data and the connections, and share as many threads as their load
 * needs. There is one thread each for accepting connections and serving HTTP, the commit log, hints, gossip and the
 * ring, and building HTTP responses. Small pools run SSTable reads, flushes and compaction. No thread is ever
 * interrupted.
 */
public final class Node implements NodeView, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    /** Also the number of reads that can wait for the disk concurrently. */
    private static final int READING_THREADS = 8;

    private static final int BACKGROUND_THREADS = 3;
    private static final int CONNECT_TIMEOUT_MILLIS = 500;

    private static final int THREAD_SHUTDOWN_TIMEOUT_SECONDS = 10;

    /** How often to check whether the store has caught up, so that waiting large requests can resume. */
    private static final int MEMORY_POLL_MILLIS = 20;

    private final NodeConfiguration configuration;
    private final Clock clock;
    private final FileDisk disk;
    private final FailStop failStop;
    private final @Nullable Security security;
    private final NodeId self;
    private final GenerationHistory generations;
    private final EventLoopGroup acceptor;
    private final EventLoopGroup loops;
    private final EventLoopGroup controlLoop;
    private final ExecutorService logThread;
    private final ExecutorService reads;
    private final ExecutorService background;
    private final ExecutorService hintThread;
    private final ExecutorService httpWorker;
    private final ExecutorService inspectThread;
    private final Engine engine;
    private final Caches caches;
    private final CacheAdmin cacheAdmin;
    private final ControlLoop control;
    private final Server server;
    private final HttpServer http;
    private final @Nullable RespPort resp;
    private final PubSubAdapter pubSub;
    private final ClusterInspector inspector;
    private final SlowLog slowLog;
    private final ClusterHistory history;
    private final ReadsQuery readsQuery = new ReadsQuery(
            () -> EngineShard.queryAll(shards(), shard -> shard.quorum().statistics()));
    private final Readiness readiness;
    private final ShardLinks shardLinks = new ShardLinks();
    private final List<EventLoop> shardLoops = new ArrayList<>();
    private final Teardown teardown = new Teardown();
    private final PeerTraffic peerTraffic = new PeerTraffic();
    private final AtomicBoolean stopping = new AtomicBoolean();

    /**
     * Whether to record a clean shutdown, which lets the next process with this data directory claim the node's
     * identity at any address.
     */
    private boolean isCleanShutdown;

    /** Starts a node with {@code clock} as its system clock; see {@link #start}. */
    Node(NodeConfiguration configuration, Clock clock, TreeShape pages, Fatal fatal) throws IOException {
        this.clock = clock;
        this.configuration = configuration;
        this.caches = Caches.of(configuration.caches(), configuration.maxBytes());
        this.slowLog = new SlowLog(configuration.slowRequestThreshold());
        try {
            this.disk = FileDisk.open(configuration.data());
            teardown.add(disk::close);
            // The ring's version shows which formats the other files may have, so it is checked and upgraded first.
            StartCheck.checkRing(configuration, disk, fatal);
            new DiskRingStore(disk, Runnable::run, Runnable::run, fatal).upgrade();
            Compression.loadLibrary(configuration.data());
            this.failStop = new FailStop(configuration.name(), disk, fatal);
            this.security = configuration.security() == null
                    ? null
                    : Security.open(configuration.security(), configuration.name(), clock);
            if (security != null) {
                teardown.add(security::close);
            }
            AuditLog audit = AuditLogs.open(configuration, security, clock::wallMillis, teardown);
            Rejoin rejoin = new Rejoin(configuration, disk, clock, fatal);
            rejoin.prepareDirectory();
            this.self = NodeIdFile.loadOrCreate(disk);
            this.generations = GenerationHistory.start(disk, clock.wallMillis());
            teardown.add(() -> {
                if (isCleanShutdown && failStop.failure() == null) {
                    generations.close();
                }
            });
            this.acceptor = failStop.loop("acceptor");
            this.loops = failStop.loops(
                    configuration.shards(), configuration.minShardThreads(), configuration.maxShardThreads(), "shard");
            this.controlLoop = failStop.loop("control");
            teardown.add(this::shutDownLoops);
            this.logThread = threads(1, "log");
            this.reads = threads(READING_THREADS, "reads");
            this.background = threads(BACKGROUND_THREADS, "background");
            this.hintThread = threads(1, "hints");
            this.httpWorker = threads(1, "pages");
            this.inspectThread = threads(1, "inspect");

            for (int index = 0; index < configuration.shards(); index++) {
                shardLoops.add(loops.next());
            }
            this.control = new ControlLoop(
                    configuration,
                    self,
                    generations,
                    controlLoop.next(),
                    reads,
                    fatal,
                    this::engine,
                    shardLinks::connectTo,
                    ring -> rejoin.onRingAdopted(self(), ring));
            ByteBudget requestBytes = new ByteBudget(
                    configuration.memory().bytes(HeapShare.LARGE_REQUESTS),
                    () -> engine().store().isBehind());
            DescriptorShares descriptors = descriptorShares();
            this.server = new Server(
                    configuration,
                    self,
                    clock,
                    this::ringIfFormed,
                    () -> Objects.requireNonNullElse(control.notServingReason(), ""),
                    control::verifyIdentity,
                    security,
                    audit,
                    requestBytes,
                    clientBuffers(),
                    descriptors,
                    slowLog);
            long start = clock.monotonicNanos();
            this.engine = Engine.open(
                    EngineConfiguration.of(configuration, caches, slowLog, pages, self, generations.generation()),
                    environment(fatal),
                    EngineTestHooks.NONE,
                    control);
            // Stop the event loops before closing the store, so that nothing is written after its final sync.
            teardown.add(engine.store()::close);
            teardown.add(this::shutDownLoops);
            long millis = (clock.monotonicNanos() - start) / 1_000_000;
            LOG.info(
                    "recovered {} in {} as node '{}' ({})",
                    configuration.data(),
                    Units.millis(millis),
                    configuration.name(),
                    self);
            // Poll whether waiting requests can get memory, because memtable flushes send no notification. The check is
            // cheap while no request is waiting.
            httpLoop().scheduleWithFixedDelay(requestBytes::grantWaiters, 0, MEMORY_POLL_MILLIS, TimeUnit.MILLISECONDS);
            this.readiness = new Readiness(
                    caches,
                    self,
                    engine,
                    control,
                    monitorDisk(),
                    () -> security == null ? null : security.expiryProblem(),
                    httpWorker,
                    stopping::get);
            this.cacheAdmin = new CacheAdmin(engine, caches, clock, httpLoop());
            this.history = new ClusterHistory(configuration.name(), engine.clock());
            this.inspector = newInspector();
            registerQueries();
            if (security != null) {
                security.warmUp(engine.ring());
            }
            HttpToken token = HttpToken.of(configuration);
            this.http = new HttpServer(
                    routes(),
                    new HttpAccess(token.secret().value(), token.location(), AllowedHosts.of(configuration), security),
                    HttpServer.Bounds.DEFAULT.withConnections(descriptors.httpConnections()),
                    audit,
                    server.buffers());
            http.listen(
                    httpLoop(),
                    bootstrap ->
                            Server.bind(bootstrap, configuration.httpHost(), configuration.httpPort(), "http.port"));
            teardown.add(http::close);
            this.pubSub = new PubSubAdapter(
                    self,
                    engine,
                    shardLinks::send,
                    configuration.memory().bytes(HeapShare.PUB_SUB),
                    server.buffers().state(),
                    random());
            Channels channels = pubSub.channels();
            pubSub.start(shardLoops.getFirst());
            String redisCache = fixedSetting(Setting.RESP_CACHE);
            NodeKeyEvents keyEvents = publishKeyEvents(channels, redisCache);
            Receiver internal = new RequestDispatcher(engine, cacheAdmin, keyEvents);
            Receiver external = new ExternalReceiver(internal, engine);
            server.listen(
                    acceptor,
                    loops,
                    remote -> new HotKeyRecorder(
                            configuration.isExternalClient(remote) ? external : internal,
                            engine.hotKeysOfThisLoop(),
                            clock),
                    client -> new TopicConnection(channels, pubSub, redisCache, client));
            Supplier<RespPort> newRespPort = () -> new RespPort(
                    configuration.redis(),
                    redisBackend(),
                    SessionEnvironment.SYSTEM,
                    channels,
                    slowLog,
                    security,
                    audit,
                    requestBytes,
                    server.buffers(),
                    descriptors::respConnections,
                    server::channels);
            this.resp = configuration.isRespEnabled() ? newRespPort.get() : null;
            if (resp != null) {
                listenForRedisClients(resp);
                warnIfReduced(configuration.redis(), descriptors);
            }
            server.setScripts(new ClientScripts(engine, caches, scriptServer(newRespPort)));
            if (security != null) {
                security.start(() -> {
                    server.usersChanged();
                    http.usersChanged();
                    if (resp != null) {
                        resp.server().usersChanged();
                    }
                });
            }
            control.start(
                    connectionSettings(),
                    peerTraffic,
                    server,
                    http.port(),
                    respPort(),
                    resp == null ? null : resp.advertisedPorts(ServerMode.CLUSTER),
                    resp == null ? null : resp.advertisedPorts(ServerMode.SENTINEL),
                    new LoadMeter(shards(), store(), clock),
                    readiness::hasFault);
            if (security != null) {
                engine.followUsers(security.initialUsers(), security::setClusterUsers);
            }
            if (engine.ring() == null && !configuration.isStandalone() && configuration.isSeed()) {
                logCreateCommand();
            }
            history.start(controlLoop, () -> engine().membership().view(), inspector);
            readsQuery.start(controlLoop);
        } catch (IOException | RuntimeException | InvariantError e) {
            teardown.run(e);
            throw e;
        }
    }

    private void logCreateCommand() {
        String host = Addresses.isWildcard(configuration.httpHost()) ? "127.0.0.1" : configuration.httpHost();
        SecuritySettings tls = configuration.security();
        // The cluster's users do not exist yet, so only the node's token can authorize the command.
        LOG.info(
                "this node has no data, and waits for its cluster. Only if there is no cluster, create one by running"
                        + " this once on this host: murmur ring create --http {}:{} {}{}",
                host,
                http.port(),
                tls == null ? "" : "--tls-trust " + tls.trust().toAbsolutePath() + " ",
                HttpToken.option(configuration));
    }

    @Override
    public int shardOfSlot(int slot) {
        return EngineConfiguration.shardOfSlot(configuration, slot);
    }

    private ClusterInspector newInspector() {
        ClusterInspector created = new ClusterInspector(new ClusterInspector.Environment(
                self,
                configuration.name(),
                engine::ring,
                node -> shards().getFirst().query(shard -> shard.isAlive(node)),
                shardLinks::send,
                inspectThread,
                clock,
                ClusterInspector.TIMEOUT));
        engine.onInspect(created::receive);
        return created;
    }

    /** Registers the questions that this node answers. The HTTP port serves each at its path. */
    private void registerQueries() {
        inspector.register(new HotKeysQuery(shards(), clock));
        inspector.register(new SpaceQuery(engine, caches));
        inspector.register(new QueuesQuery(engine, server.leaseClients()::claimsByClient));
        inspector.register(new SlowRequestsQuery(slowLog, engine::ring));
        inspector.register(new SecurityQuery(security));
        inspector.register(new DamageQuery(engine::losses));
        inspector.register(new HintsQuery(shards()));
        inspector.register(readsQuery);
        inspector.register(history);
    }

    @Override
    public SlowLog slowLog() {
        return slowLog;
    }

    @Override
    public ClusterInspector inspector() {
        return inspector;
    }

    private DiskMonitor monitorDisk() {
        AtomicLong previousSyncs = new AtomicLong();
        Runnable probe = () -> {
            // A busy commit log shows that the disk works, and must not wait for an extra fsync.
            long syncs = store().counters().logSyncs().count();
            if (previousSyncs.getAndSet(syncs) == syncs) {
                disk.probe();
            }
            store().checkDiskSpace();
        };
        DiskMonitor monitor = new DiskMonitor(logThread, probe, httpWorker);
        long millis = DiskMonitor.INTERVAL.toMillis();
        httpLoop().scheduleWithFixedDelay(monitor::check, millis, millis, TimeUnit.MILLISECONDS);
        return monitor;
    }

    private DescriptorShares descriptorShares() {
        RespSettings redis = configuration.resp();
        return DescriptorShares.ofThisProcess(
                configuration.shards(),
                HttpServer.Bounds.DEFAULT.connections(),
                redis == null ? 0 : redis.maxConnections(),
                () -> {
                    Ring ring = ringIfFormed();
                    return ring == null
                            ? configuration.otherSeeds().size() + 1
                            : ring.participants().size();
                });
    }

    private static void warnIfReduced(RespSettings redis, DescriptorShares descriptors) {
        if (descriptors.respConnections() < redis.maxConnections()) {
            LOG.warn(
                    "resp.max-connections is reduced from {} to {}, because the process may open only {}"
                            + " files; raise 'ulimit -n'",
                    redis.maxConnections(),
                    descriptors.respConnections(),
                    descriptors.limit());
        }
    }

    private ClientBuffers clientBuffers() {
        return new ClientBuffers(
                configuration.memory().bytes(HeapShare.CLIENT_BUFFERS),
                clock::monotonicNanos,
                new RejectionLog(LOG, clock::monotonicNanos)::log);
    }

    private Backend redisBackend() {
        return new Backend(
                new DataAdapter(engine),
                new ChangeAdapter(engine),
                new ClusterAdapter(
                        self,
                        engine,
                        control,
                        shardLinks,
                        cacheAdmin,
                        this::isStopping,
                        readiness::hasFault,
                        configuration::isExternalClient),
                pubSub,
                new NodeInfoAdapter(
                        NodeInfoAdapter.profile(self, configuration),
                        engine.clock(),
                        caches,
                        engine,
                        () -> readiness().isReady(),
                        () -> readiness().isDiskStalled()));
    }

    /** Returns a setting that all nodes share, even if this node has no Redis port. */
    private String fixedSetting(Setting setting) {
        return Objects.requireNonNull(configuration.fixedSettings().get(setting.key()));
    }

    private NodeKeyEvents publishKeyEvents(Channels channels, String redisCache) {
        NodeKeyEvents events = new NodeKeyEvents(
                channels, caches, redisCache, Boolean.parseBoolean(fixedSetting(Setting.RESP_CACHE_BY_PREFIX)));
        shards().forEach(shard ->
                shard.loop().execute(() -> shard.quorum().expiries().setEvents(events)));
        return events;
    }

    /** Supplies the server that runs the scripts of Java clients. Without a Redis port, the first call creates it. */
    private Supplier<CompletableFuture<RespServer>> scriptServer(Supplier<RespPort> newRespPort) {
        return Suppliers.memoize(() -> resp != null
                ? CompletableFuture.completedFuture(resp.server())
                : CompletableFuture.supplyAsync(() -> newRespPort.get().server(), httpWorker));
    }

    private void listenForRedisClients(RespPort redis) throws IOException {
        redis.listen(
                acceptor,
                loops,
                (bootstrap, port, setting) -> Server.bind(bootstrap, configuration.host(), port, setting),
                httpLoop(),
                httpWorker);
    }

    private ExecutorService threads(int count, String role) {
        ExecutorService threads = Executors.newFixedThreadPool(count, failStop.threads(role));
        teardown.add(() -> {
            threads.shutdown();
            if (!threads.awaitTermination(THREAD_SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn(
                        "a {} thread did not stop in time; its unfinished writes will be redone after a restart", role);
            }
        });
        return threads;
    }

    /**
     * Starts a node: recovers its data, opens its ports and connects to its peers. Use {@link #awaitReady} to wait
     * until it has joined the ring.
     *
     * @param fatal handles unrecoverable errors, such as a disk failure
     * @throws IOException if the data directory or a port is unavailable
     */
    public static Node start(NodeConfiguration configuration, Fatal fatal) throws IOException {
        return new Node(configuration, new SystemClock(), TreeShape.DEFAULT, fatal);
    }

    private EngineEnvironment environment(Fatal fatal) {
        List<EngineEnvironment.ShardEnvironment> shardEnvironments = new ArrayList<>();
        shardLinks.create(shardLoops, this::links);
        for (EventLoop loop : shardLoops) {
            ShardLinks.LinkSet links = shardLinks.of(shardEnvironments.size());
            NettyLoop adapter = loops instanceof ElasticLoopGroup elastic
                    ? new NettyLoop(loop, () -> elastic.carrierOf(loop))
                    : new NettyLoop(loop);
            shardEnvironments.add(new EngineEnvironment.ShardEnvironment(adapter, links, links.liveness(), random()));
        }
        return new EngineEnvironment(
                clock,
                disk,
                fatal,
                loops instanceof ElasticLoopGroup elastic ? new BatchingExecutor(elastic, logThread) : logThread,
                reads,
                background,
                hintThread,
                shardEnvironments,
                control.environment(new NettyLoop(controlLoop.next()), random()));
    }

    /** Returns all routes of the HTTP port. */
    Routes routes() {
        return NodeEndpoints.of(this)
                .add(new DashboardFiles())
                .add(new DashboardEventsEndpoint(this, httpLoop(), DashboardEventsEndpoint.TICK));
    }

    private static Random random() {
        return new Random(new SecureRandom().nextLong());
    }

    private PeerLinks links(EventLoop loop, int senders) {
        return new PeerLinks(
                self,
                loop,
                senders,
                connectionSettings(),
                peerTraffic,
                node -> engine().isDown(node),
                new PeerLinks.Listener() {
                    @Override
                    public void received(NodeId from, Message message) {
                        engine().receive(from, message);
                    }

                    @Override
                    public void onConnected(NodeId node, String address) {
                        // The control loop tracks peers through its own connections.
                    }

                    @Override
                    public void onConnectionFailed(String address, Connection.FailureKind cause, String reason) {
                        // The control loop tracks connection failures through its own connections.
                    }
                },
                server);
    }

    @Override
    public Engine engine() {
        return engine;
    }

    @Override
    public int shardThreads() {
        return loops instanceof ElasticLoopGroup elastic ? elastic.activeThreads() : configuration.shards();
    }

    @Override
    public ShardLinks shardLinks() {
        return shardLinks;
    }

    /** Creates the handshake message that identifies this node to a peer. */
    private Handshake.Hello hello() {
        Ring ring = engine.ring();
        return new Handshake.Hello(
                ClusterVersion.SUPPORTED,
                configuration.cluster(),
                self,
                configuration.name(),
                null,
                generations.claim(ring == null ? null : ring.cluster(), configuration.address()));
    }

    private ConnectionSettings connectionSettings() {
        Bootstrap bootstrap = new Bootstrap()
                .channel(Transport.channel())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS);
        return new ConnectionSettings(
                this::hello,
                null,
                server::checkHandshake,
                bootstrap,
                security == null ? null : security.peerTls(),
                clock,
                PeerMessageCodec::new,
                WireWriter.zeroCopy());
    }

    @Override
    public EventLoop httpLoop() {
        return acceptor.next();
    }

    @Override
    public Executor httpWorker() {
        return httpWorker;
    }

    @Override
    public ClusterHistory history() {
        return history;
    }

    @Override
    public @Nullable Ring ringIfFormed() {
        return engine.ring();
    }

    @Override
    public Caches caches() {
        return caches;
    }

    @Override
    public CacheAdmin cacheAdmin() {
        return cacheAdmin;
    }

    @Override
    public ControlLoop control() {
        return control;
    }

    /**
     * Cuts this node off from all other nodes, or reconnects it, to try out a network partition. Clients stay
     * connected. Blocks; never call it on an event loop.
     */
    public void setIsolated(boolean isolated) {
        LOG.warn(isolated ? "isolating this node from all other nodes" : "reconnecting to the other nodes");
        server.setIsolated(isolated);
        control.setIsolated(isolated);
    }

    public boolean isStopping() {
        return stopping.get();
    }

    @Override
    public Readiness readiness() {
        return readiness;
    }

    /** Waits until this node is a ring member. Returns false on timeout. */
    public boolean awaitReady(long timeout, TimeUnit unit) throws InterruptedException {
        return control.awaitMembership(timeout, unit);
    }

    @Override
    public int httpPort() {
        return http.port();
    }

    @Override
    public int respPort() {
        return resp == null ? 0 : resp.port();
    }

    /** Returns the port for Redis cluster clients, or 0 if there is none. */
    public int clusterModePort() {
        return resp == null ? 0 : resp.server().port(ServerMode.CLUSTER);
    }

    /** Returns the port for Redis Sentinel clients, or 0 if there is none. */
    public int sentinelPort() {
        return resp == null ? 0 : resp.server().port(ServerMode.SENTINEL);
    }

    @Nullable
    public RespPort resp() {
        return resp;
    }

    @Override
    public @Nullable RespServer respServer() {
        return resp == null ? null : resp.server();
    }

    @Override
    public @Nullable Security security() {
        return security;
    }

    @Override
    public HttpServer http() {
        return http;
    }

    @Override
    public NodeConfiguration configuration() {
        return configuration;
    }

    @Override
    public NodeId self() {
        return self;
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public List<EngineShard> shards() {
        return engine.shards();
    }

    @Override
    public ReplicaStore store() {
        return engine.store();
    }

    @Override
    public Server server() {
        return server;
    }

    @Override
    public PeerTraffic peerTraffic() {
        return peerTraffic;
    }

    /**
     * Shuts down gracefully: stops accepting connections, finishes requests in flight and syncs all data. Blocks.
     *
     * @throws IOException if a step failed, or a failed check had already stopped the node
     */
    @Override
    public void close() throws IOException {
        stop(true);
    }

    /** Stops the node as a crash would: it drops the requests in flight, and notifies neither clients nor peers. */
    public void kill() throws IOException {
        stop(false);
    }

    private void stop(boolean isGraceful) throws IOException {
        if (!stopping.compareAndSet(false, true)) {
            return;
        }
        if (isGraceful && failStop.failure() == null) {
            teardown.add(this::finishRequests);
        } else if (resp != null) {
            teardown.add(resp::closeConnections);
        }
        IOException failure = new IOException("the node did not stop cleanly");
        teardown.run(failure);
        if (failure.getSuppressed().length > 0 || failStop.failure() != null) {
            failure.initCause(failStop.failure());
            throw failure;
        }
        LOG.info("stopped");
    }

    private void finishRequests() {
        LOG.info("stopping: waiting for requests in flight");
        isCleanShutdown = control.isIdentityConfirmed();
        control.announceShutdown();
        server.drain();
        if (resp != null) {
            resp.drain();
        }
        new Drain(shards(), clock, server, respServer()).await(configuration.drainTimeout());
        server.closeConnections();
        if (resp != null) {
            resp.closeConnections();
        }
        pubSub.stop();
        stopHints();
        shardLinks.close();
        control.close();
    }

    private void shutDownLoops() {
        loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
        FailStop.disconnect(acceptor.next());
        acceptor.terminationFuture().awaitUninterruptibly();
        controlLoop.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /** Stores hints for unacknowledged writes, and waits until they are durable. */
    private void stopHints() {
        try {
            engine.stopShards().get(THREAD_SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            LOG.warn("timed out waiting for hints to be written; continuing shutdown");
        } catch (ExecutionException e) {
            LOG.warn("failed to stop hinted handoff", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
