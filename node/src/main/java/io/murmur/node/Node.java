package io.murmur.node;

import io.murmur.cluster.Fatal;
import io.murmur.cluster.wire.PeerMessageCodec;
import io.murmur.engine.Engine;
import io.murmur.engine.EngineEnvironment;
import io.murmur.engine.EngineShard;
import io.murmur.engine.Interception;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Caches;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.control.CacheAdmin;
import io.murmur.node.control.Control;
import io.murmur.node.control.LoadMeter;
import io.murmur.node.control.Readiness;
import io.murmur.node.http.HttpAccess;
import io.murmur.node.http.HttpServer;
import io.murmur.node.http.Routes;
import io.murmur.node.http.dashboard.DashboardFiles;
import io.murmur.node.http.dashboard.DashboardPages;
import io.murmur.node.http.pages.NodePages;
import io.murmur.node.http.pages.NodeView;
import io.murmur.node.memory.HeapShares;
import io.murmur.node.net.DescriptorShares;
import io.murmur.node.net.PeerLinks;
import io.murmur.node.net.Server;
import io.murmur.node.net.ShardLinks;
import io.murmur.node.redis.ChangeAdapter;
import io.murmur.node.redis.ClusterAdapter;
import io.murmur.node.redis.DataAdapter;
import io.murmur.node.redis.FactsAdapter;
import io.murmur.node.redis.PubSubAdapter;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.RespPort;
import io.murmur.redis.RespSettings;
import io.murmur.redis.backend.Backend;
import io.murmur.redis.server.RespServer;
import io.murmur.security.RefusalLog;
import io.murmur.security.Security;
import io.murmur.storage.ReplicaStore;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.identity.Identity;
import io.murmur.storage.identity.Lives;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.Connection;
import io.murmur.transport.Opening;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Transport;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node, put together here and taken apart in the reverse order. Several may run in one process.
 *
 * <p>Threads: {@code shards} event loops that own the data and the connections, one acceptor that serves HTTP as well, one for the commit
 * log, one for gossip and the ring, one that makes pages of what the others know, a few for table reads, flushes and compaction. None of
 * them is ever interrupted.
 */
public final class Node implements NodeView, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);
    private static final int READING_THREADS = 2;
    private static final int BACKGROUND_THREADS = 3;
    private static final int CONNECT_TIMEOUT_MILLIS = 500;

    private static final int THREADS_END_SECONDS = 10;

    /** How soon long requests go on once the store has caught up. */
    private static final int LOOK_AGAIN_MILLIS = 20;

    /** How long a long request waits for room before it is refused: clients of Redis often give up after 2 s, and send it again. */
    private static final Duration LONGEST_WAIT_FOR_ROOM = Duration.ofSeconds(1);

    private final NodeConfiguration configuration;
    private final Clock clock;
    private final FileDisk disk;
    private final @Nullable Security security;
    private final NodeId self;
    private final Lives lives;
    private final EventLoopGroup acceptor;
    private final EventLoopGroup loops;
    private final EventLoopGroup controlLoop;
    private final ExecutorService logThread;
    private final ExecutorService reads;
    private final ExecutorService background;
    private final ExecutorService hintThread;
    private final ExecutorService pageThread;
    private final Engine engine;
    private final Caches caches;
    private final CacheAdmin cacheAdmin;
    private final Control control;
    private final Server server;
    private final HttpServer http;
    private final @Nullable RespPort resp;
    private final PubSubAdapter pubSub;
    private final Readiness readiness;
    private final ShardLinks shardLinks = new ShardLinks();
    private final List<EventLoop> shardLoops = new ArrayList<>();
    private final Teardown teardown = new Teardown();
    private final LongAdder droppedMessages = new LongAdder();
    private final AtomicBoolean stopping = new AtomicBoolean();

    /** Whether whoever goes on from this data folder is this node, wherever that is. */
    private boolean endsInOrder;

    /** Starts a node with {@code clock} as its system clock; see {@link #start}. */
    Node(NodeConfiguration configuration, Clock clock, Fatal fatal) throws IOException {
        this.clock = clock;
        this.configuration = configuration;
        this.caches = Caches.of(configuration.caches(), configuration.maxBytes());
        try {
            this.disk = FileDisk.open(configuration.data());
            teardown.add(disk::close);
            this.security = configuration.security() == null
                    ? null
                    : Security.open(configuration.security(), configuration.name(), clock);
            if (security != null) {
                teardown.add(security::close);
            }
            this.self = Identity.loadOrMake(disk);
            this.lives = Lives.begin(disk, clock.wallMillis());
            teardown.add(() -> {
                if (endsInOrder) {
                    lives.close();
                }
            });
            this.acceptor = Transport.loops(1, configuration.name() + "-acceptor");
            this.loops = Transport.loops(configuration.shards(), configuration.name() + "-shard");
            this.controlLoop = Transport.loops(1, configuration.name() + "-control");
            teardown.add(this::shutDownLoops);
            this.logThread = threads(1, "log");
            this.reads = threads(READING_THREADS, "reads");
            this.background = threads(BACKGROUND_THREADS, "background");
            this.hintThread = threads(1, "hints");
            this.pageThread = threads(1, "pages");

            for (int index = 0; index < configuration.shards(); index++) {
                shardLoops.add(loops.next());
            }
            this.control = new Control(
                    configuration, self, lives, controlLoop.next(), reads, fatal, this::engine, shardLinks::connectTo);
            ByteBudget requestBytes = new ByteBudget(
                    HeapShares.ofThisJvm(configuration.shards()).requestBytes(),
                    LONGEST_WAIT_FOR_ROOM,
                    () -> engine().store().isBehind());
            DescriptorShares descriptors = descriptorShares();
            this.server = new Server(
                    configuration,
                    self,
                    clock,
                    this::ringIfFormed,
                    () -> Objects.requireNonNullElse(control.awaitedByClients(), ""),
                    control::judge,
                    security,
                    requestBytes,
                    clientBuffers(),
                    descriptors);
            long start = clock.monotonicNanos();
            this.engine = Engine.open(
                    EngineConfiguration.of(configuration, caches, self, lives.generation()),
                    environment(fatal),
                    Interception.NONE,
                    control);
            // The loops end before the store, so that nothing is written behind its last sync.
            teardown.add(engine.store()::close);
            teardown.add(this::shutDownLoops);
            long millis = (clock.monotonicNanos() - start) / 1_000_000;
            LOG.info("recovered {} in {} ms as {}", configuration.data(), millis, self);
            // Flushes tell nobody; while nobody waits this is nothing.
            httpLoop().scheduleWithFixedDelay(requestBytes::lookAgain, 0, LOOK_AGAIN_MILLIS, TimeUnit.MILLISECONDS);
            this.readiness = new Readiness(configuration, self, engine, control, disk, pageThread, stopping::get);
            this.cacheAdmin = new CacheAdmin(engine, caches, clock, httpLoop());
            HttpToken token = HttpToken.of(configuration);
            this.http = new HttpServer(
                    routes(),
                    new HttpAccess(token.secret().value(), token.where(), security),
                    HttpServer.Bounds.DEFAULT.withConnections(descriptors.httpConnections()));
            http.listen(
                    httpLoop(),
                    bootstrap ->
                            Server.bind(bootstrap, configuration.httpHost(), configuration.httpPort(), "http.port"));
            this.pubSub = new PubSubAdapter(
                    self,
                    engine,
                    shardLinks,
                    HeapShares.ofThisJvm(configuration.shards()).pubSubBytes());
            pubSub.start(shardLoops.getFirst());
            server.listen(acceptor, loops, new ClientRequests(engine, cacheAdmin, this::answered));
            RespSettings respSettings = configuration.resp();
            this.resp = respSettings == null
                    ? null
                    : new RespPort(
                            respSettings,
                            redisBackend(),
                            security,
                            requestBytes,
                            server.buffers(),
                            descriptors::respConnections,
                            server::channels);
            if (resp != null && respSettings != null) {
                listenForRedisClients(resp, respSettings.port());
                warnIfReduced(respSettings, descriptors);
            }
            if (security != null) {
                security.start(() -> {
                    server.usersChanged();
                    http.usersChanged();
                    if (resp != null) {
                        resp.server().usersChanged();
                    }
                });
            }
            control.start(opening(), droppedMessages, server, http.port(), respPort(), loadMeter());
        } catch (IOException | RuntimeException e) {
            teardown.run(e);
            throw e;
        }
    }

    @Override
    public int shardOfSlot(int slot) {
        return EngineConfiguration.shardOfSlot(configuration, slot);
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
                    "resp.max-connections is reduced from {} to {}, because the process may open only {} files; raise 'ulimit -n'",
                    redis.maxConnections(),
                    descriptors.respConnections(),
                    descriptors.limit());
        }
    }

    private ClientBuffers clientBuffers() {
        return new ClientBuffers(
                HeapShares.ofThisJvm(configuration.shards()).clientBufferBytes(),
                clock::monotonicNanos,
                new RefusalLog(LOG, clock::monotonicNanos)::note);
    }

    private Backend redisBackend() {
        return new Backend(
                new DataAdapter(engine, engine.clock(), this::shardOfSlot),
                new ChangeAdapter(engine),
                new ClusterAdapter(self, engine, control, shardLinks, cacheAdmin, this::isStopping),
                pubSub,
                new FactsAdapter(
                        FactsAdapter.profile(self, configuration),
                        engine.clock(),
                        caches,
                        engine,
                        () -> readiness().isThere(),
                        this::respPort));
    }

    private void listenForRedisClients(RespPort redis, int port) throws IOException {
        shards().forEach(shard ->
                shard.loop().execute(() -> shard.cache().expiries().tell(redis::expired)));
        redis.listen(
                acceptor,
                loops,
                bootstrap -> Server.bind(bootstrap, configuration.host(), port, "resp.port"),
                httpLoop(),
                pageThread);
    }

    private ExecutorService threads(int count, String role) {
        ExecutorService threads =
                Executors.newFixedThreadPool(count, new DefaultThreadFactory(configuration.name() + "-" + role, true));
        teardown.add(() -> {
            threads.shutdown();
            if (!threads.awaitTermination(THREADS_END_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("a {} thread is still at work; what it was writing will be written anew", role);
            }
        });
        return threads;
    }

    /**
     * Starts a node: recovers its data, listens, connects to the others. Ready when {@link #awaitReady} says so.
     *
     * @param fatal what to do when the disk can no longer be trusted
     * @throws IOException with one line for the operator: folder or port cannot be had
     */
    public static Node start(NodeConfiguration configuration, Fatal fatal) throws IOException {
        return new Node(configuration, new SystemClock(), fatal);
    }

    private EngineEnvironment environment(Fatal fatal) {
        List<EngineEnvironment.OfShard> worlds = new ArrayList<>();
        for (EventLoop loop : shardLoops) {
            PeerLinks own = links(loop);
            shardLinks.add(loop, own);
            worlds.add(new EngineEnvironment.OfShard(new NettyLoop(loop), own, own, random()));
        }
        return new EngineEnvironment(
                clock,
                disk,
                fatal,
                logThread,
                reads,
                background,
                hintThread,
                worlds,
                control.environment(new NettyLoop(controlLoop.next()), random()));
    }

    /** Returns all routes of the HTTP port. */
    Routes routes() {
        return NodePages.of(this)
                .add(new DashboardFiles())
                .add(new DashboardPages(this, httpLoop(), DashboardPages.TICK));
    }

    private static Random random() {
        return new Random(new SecureRandom().nextLong());
    }

    private PeerLinks links(EventLoop loop) {
        return new PeerLinks(
                self,
                loop,
                opening(),
                droppedMessages,
                node -> engine().membership().isConvicted(node),
                new PeerLinks.Listener() {
                    @Override
                    public void received(NodeId from, Message message) {
                        engine().receive(from, message);
                    }

                    @Override
                    public void met(NodeId node, String address) {
                        // The control loop has links of its own, and keeps the books.
                    }

                    @Override
                    public void missed(String address, Connection.Obstacle why, String reason) {
                        // Likewise.
                    }
                },
                server);
    }

    @Override
    public Engine engine() {
        return engine;
    }

    private void answered(ClientRequest request, ClientReply reply) {
        if (resp != null) {
            resp.answered(request, reply);
        }
    }

    @Override
    public ShardLinks shardLinks() {
        return shardLinks;
    }

    /** What this node says of itself when it greets another. */
    private Handshake.Hello hello() {
        Ring ring = engine.ring();
        return new Handshake.Hello(
                MessageCodec.PROTOCOL,
                configuration.cluster(),
                self,
                configuration.name(),
                null,
                lives.claim(ring == null ? null : ring.cluster(), configuration.address()));
    }

    private Opening opening() {
        Bootstrap bootstrap = new Bootstrap()
                .channel(Transport.channel())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS);
        return new Opening(
                this::hello,
                server::objection,
                bootstrap,
                security == null ? null : security::dialling,
                clock,
                PeerMessageCodec::new,
                WireWriter.sharing());
    }

    @Override
    public EventLoop httpLoop() {
        return acceptor.next();
    }

    @Override
    public Executor pageThread() {
        return pageThread;
    }

    @Override
    public LoadMeter loadMeter() {
        return new LoadMeter(engine.shards(), engine.store(), clock);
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
    public Control control() {
        return control;
    }

    public boolean isStopping() {
        return stopping.get();
    }

    @Override
    public Readiness readiness() {
        return readiness;
    }

    /** Waits until this node is a member of a ring; false when that takes longer. */
    public boolean awaitReady(long timeout, TimeUnit unit) throws InterruptedException {
        return control.awaitMembership(timeout, unit);
    }

    @Override
    public int httpPort() {
        return http.port();
    }

    @Override
    public int respPort() {
        return resp == null ? 0 : resp.server().port();
    }

    @Nullable
    public RespPort resp() {
        return resp;
    }

    @Override
    public @Nullable RespServer respServer() {
        return resp == null ? null : resp.server();
    }

    @Nullable
    public Security security() {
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
    public long droppedMessages() {
        return droppedMessages.sum();
    }

    /** Stops gracefully: takes nothing new, finishes what is on its way, makes everything durable, closes. Blocks. */
    @Override
    public void close() throws IOException {
        if (!stopping.compareAndSet(false, true)) {
            return;
        }
        LOG.info("stopping: finishing calls on their way");
        endsInOrder = control.isKnown();
        control.farewell();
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
        IOException failure = new IOException("it did not stop cleanly");
        teardown.run(failure);
        if (failure.getSuppressed().length > 0) {
            throw failure;
        }
        LOG.info("stopped");
    }

    private void shutDownLoops() {
        loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
        acceptor.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
        controlLoop.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    /** What owners still miss is left to them as hints, and all that is being written of hints is written to its end. */
    private void stopHints() {
        try {
            engine.stopShards().get(THREADS_END_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            LOG.warn("gave up waiting for hints that are being written");
        } catch (ExecutionException e) {
            LOG.warn("the hints did not stop", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
