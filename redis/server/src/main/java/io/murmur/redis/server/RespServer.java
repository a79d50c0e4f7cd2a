package io.murmur.redis.server;

import com.google.common.collect.Maps;
import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.model.Units;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.command.CommandPermissions;
import io.murmur.redis.command.Commands;
import io.murmur.redis.command.cluster.MasterSlots;
import io.murmur.redis.keyspace.Keyspace;
import io.murmur.redis.monitor.CommandAudit;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.pubsub.KeyTracking;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.RequestDecoder;
import io.murmur.redis.resp.SessionErrors;
import io.murmur.redis.session.ClientInfo;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.Levels;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.SessionEnvironment;
import io.murmur.security.RejectionLog;
import io.murmur.security.Security;
import io.murmur.security.ServerBootstraps;
import io.murmur.security.audit.AclLog;
import io.murmur.security.audit.AuditLog;
import io.murmur.spi.HeapShare;
import io.murmur.spi.atomic.TransactionFunction;
import io.murmur.transport.AcceptLimit;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.LargeArrayWrite;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts Redis client connections, enforces connection and memory limits, and drains the connections on shutdown.
 * Thread-safe.
 */
public final class RespServer implements Clients {

    private static final Logger LOG = LoggerFactory.getLogger(RespServer.class);

    /** With security enabled, a client that has not authenticated within this time is disconnected. */
    static final int AUTH_TIMEOUT_SECONDS = 10;

    private static final WriteBufferWaterMark WATER_MARKS = new WriteBufferWaterMark(256 << 10, 1 << 20);

    /**
     * Maximum time spent redirecting clients on shutdown. Lettuce refreshes its slot map at most every 5 s, and
     * {@code docker stop} kills the process after 10 s.
     */
    private static final int REDIRECT_SECONDS = 8;

    private static final long DRAIN_POLL_NANOS = 5_000_000;

    /** Maximum number of arguments per request, as in Redis. */
    private static final int MAX_ARGUMENTS = 1 << 20;

    /** Maximum request size, which fits the largest transaction. */
    private static final long MAX_REQUEST_BYTES = TransactionFunction.MAX_WRITTEN_BYTES;

    /** The services that the server needs from its node. All methods are thread-safe and do not block. */
    public interface Host extends CommandPermissions.CacheLookup {

        /** Returns the number after which client ids start. */
        long clientIdBase();

        /** Returns the keyspace that the commands use. */
        Keyspace keyspace();

        /** Returns the node's audit log. */
        AuditLog auditLog();

        SessionEnvironment environment();

        /** Returns the pub/sub subscriptions. */
        Channels channels();

        /** Returns the source of key changes for {@code CLIENT TRACKING}. */
        ChangeBackend tracker();

        /** Returns the default cache of a new connection. */
        CacheSettings cache();

        /** Returns the consistency levels of a new connection. */
        Levels levels();

        /** Returns the order of a new connection to the standalone port. */
        CommandOrder order();

        @Override
        default CacheSettings cacheOf(CacheSettings selected, byte[] key) {
            return selected;
        }

        /** Returns the hot-key sketch of the calling thread, which must be the event loop of a connection. */
        HotKeySketch hotKeysOfThisLoop();

        /** Returns the slots of which this node is the master. */
        MasterSlots masterSlots();

        /** Returns the maximum sizes of keys and values. */
        Limits limits();

        /** Returns the quota for what running commands hold. */
        MemoryQuota workingMemory();

        /** Returns the node's heap, from which each {@link HeapShare} follows. */
        long heapBytes();

        /** Returns the setting {@code timeouts.write}. */
        long writeTimeoutNanos();

        /** Returns whether this node was cut off from most peers after a time on the monotonic clock. */
        default boolean wasIsolatedSince(long nanos) {
            return false;
        }

        /** Returns whether a client that connects from this address is given the nodes' external addresses. */
        default boolean isExternalClient(SocketAddress client) {
            return false;
        }

        /** Returns whether all nodes of the cluster are in the same region. */
        boolean hasOneRegion();

        /** Returns why the node cannot serve keys, or null if it is ready. */
        @Nullable
        String notReadyBecause();

        /** Returns whether this node has a fault, and another node should serve its clients. */
        boolean shouldShedClients();

        /**
         * Hints that a session is about to read these keys in order, so that they can be prefetched into the CPU's
         * caches. Called on the session's event loop; affects only performance.
         */
        default void prefetch(ClientSession session, List<byte[]> keys) {}
    }

    /** Binds a port. */
    public interface Binding {
        Channel bind(ServerBootstrap bootstrap) throws IOException;
    }

    private final Host host;
    private final CommandAudit audit;
    private final Map<ServerMode, Commands> commands;
    private final Statistics statistics;
    private final @Nullable Security security;
    private final IntSupplier maxConnections;
    private final ByteBudget requestBytes;
    private final ClientBuffers buffers;
    private final ProcessPauseDetector pauseDetector;
    private final Redirects redirects = new Redirects();
    private final KeyTracking tracking;
    private final ReplyBudget replyBudget;
    private final PipelineBudget pipelineBudget;
    private final Map<EventLoop, QueuedWrites> queuedWrites = new ConcurrentHashMap<>();
    private final RejectionLog problemLog = new RejectionLog(LOG, System::nanoTime);
    private final Map<Long, RespConnection> connections = new ConcurrentHashMap<>();
    private final Set<RespConnection> open = ConcurrentHashMap.newKeySet();
    private final Set<RespConnection> blocked = ConcurrentHashMap.newKeySet();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong lastId;

    private volatile Map<ServerMode, Channel> listening = Map.of();
    private volatile boolean isDraining;

    /**
     * Creates a server that is not listening yet.
     *
     * @param security null if security is disabled
     * @param requestBytes the shared memory budget for large requests in flight
     * @param pauseDetector detects pauses of this process
     */
    public RespServer(
            Host host,
            Commands commands,
            Statistics statistics,
            @Nullable Security security,
            IntSupplier maxConnections,
            ByteBudget requestBytes,
            ClientBuffers buffers,
            ProcessPauseDetector pauseDetector) {
        this.host = host;
        this.lastId = new AtomicLong(host.clientIdBase());
        this.audit = new CommandAudit(host.auditLog());
        this.commands = Maps.toMap(EnumSet.allOf(ServerMode.class), commands::knownIn);
        this.statistics = statistics;
        this.security = security;
        this.maxConnections = maxConnections;
        this.requestBytes = requestBytes;
        this.buffers = buffers;
        this.replyBudget = new ReplyBudget(HeapShare.LARGE_REPLIES.of(host.heapBytes()));
        this.pipelineBudget = new PipelineBudget(HeapShare.PIPELINES.of(host.heapBytes()));
        this.pauseDetector = pauseDetector;
        this.tracking = new KeyTracking(host.tracker(), this, HeapShare.TRACKED_KEYS.of(host.heapBytes()));
    }

    /**
     * Binds the ports and distributes connections over the event loops. All ports share the connection limit.
     *
     * @param acceptor must have a single thread
     * @param opened called for each new connection
     * @param bindings binds the port of each mode, in iteration order
     */
    public void listen(
            EventLoopGroup acceptor, EventLoopGroup loops, Consumer<Channel> opened, Map<ServerMode, Binding> bindings)
            throws IOException {
        EventLoopGroup clientLoops = new ClientAffinityEventLoopGroup(loops);
        AcceptLimit limit = new AcceptLimit(maxConnections);
        Function<ServerMode, ServerBootstrap> bootstraps = mode -> ServerBootstraps.bootstrap(
                        acceptor,
                        clientLoops,
                        WATER_MARKS,
                        DEAD_PEER_TIMEOUT_SECONDS,
                        security,
                        Security.Port.REDIS,
                        channel -> {
                            channel.pipeline().addLast(connection(channel, mode, host.environment()));
                            opened.accept(channel);
                        })
                .handler(limit)
                .childOption(ChannelOption.MESSAGE_SIZE_ESTIMATOR, () -> RespServer::sizeOf)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        Map<ServerMode, Channel> ports = new EnumMap<>(ServerMode.class);
        for (Map.Entry<ServerMode, Binding> binding : bindings.entrySet()) {
            ports.put(binding.getKey(), binding.getValue().bind(bootstraps.apply(binding.getKey())));
        }
        listening = ports;
        long intervalNanos = ProcessPauseDetector.CHECK_INTERVAL.toNanos();
        acceptor.scheduleWithFixedDelay(
                () -> pauseDetector.lastPauseEnd(host.environment().nanoTime()),
                intervalNanos,
                intervalNanos,
                TimeUnit.NANOSECONDS);
    }

    /**
     * Returns the size of a write. Netty's default counts a large value as 0, so it would never reach the water marks.
     */
    private static int sizeOf(Object write) {
        return write instanceof LargeArrayWrite value ? (int) value.count() : ((ByteBuf) write).readableBytes();
    }

    /** Creates the handler for a new connection to the Redis port. */
    RespConnection connection(Channel channel) {
        return connection(channel, ServerMode.STANDALONE, host.environment());
    }

    /** Creates a connection whose session runs in the given environment. */
    RespConnection connection(Channel channel, ServerMode mode, SessionEnvironment environment) {
        return new RespConnection(this, lastId.incrementAndGet(), channel, mode, environment);
    }

    /**
     * Runs the script of a Java client, and calls {@code callback} once. Call it on the event loop of the client's
     * connection. The server need not be listening.
     */
    public void runScript(EvalRequest script, Consumer<ClientReply.Result> callback) {
        new ScriptConnection(this, lastId.incrementAndGet(), script).run(callback);
    }

    /** Returns the listening channels, or an empty list before the ports are bound. */
    public List<Channel> listening() {
        return List.copyOf(listening.values());
    }

    /** Returns the number of a mode's port, or 0 if it is not bound. */
    public int port(ServerMode mode) {
        Channel port = listening.get(mode);
        return port != null && port.localAddress() instanceof InetSocketAddress address ? address.getPort() : 0;
    }

    Host host() {
        return host;
    }

    /** Returns the commands that the port of a mode knows. */
    public Commands commands(ServerMode mode) {
        return Objects.requireNonNull(commands.get(mode));
    }

    public Statistics statistics() {
        return statistics;
    }

    @Nullable
    Security security() {
        return security;
    }

    /** Returns whether a client must log in before it may run commands. */
    boolean needsLogin(ClientSession session) {
        return Security.requiresLogin(security) && session.user() == null;
    }

    PipelineBudget pipelineBudget() {
        return pipelineBudget;
    }

    QueuedWrites queuedWrites(EventLoop loop) {
        return queuedWrites.computeIfAbsent(loop, QueuedWrites::new);
    }

    ReplyBudget replyBudget() {
        return replyBudget;
    }

    /** Returns the reply to a read, or an error if there is no memory to buffer it. */
    Reply admit(Reply reply) {
        long bytes = reply instanceof Reply.Bulk bulk ? bulk.bytes().length : 0;
        if (reply instanceof Reply.Array
                || reply instanceof Reply.Rows
                || reply instanceof Reply.Pairs
                || reply instanceof Reply.Distinct) {
            bytes = ReplyWriter.bytesOf(reply);
        }
        if (bytes <= RequestDecoder.LARGE_VALUE_BYTES) {
            return reply;
        }
        // A reply that is not streamed stays in memory until the client has read all of it.
        long maxBytes = buffers.maxBytes() / 2;
        if (bytes > maxBytes && ReplyWriter.wireBytesOf(reply) > maxBytes) {
            return Reply.error("ERR the reply exceeds " + Units.bytes(maxBytes)
                    + "; read less at once, or raise the node's memory");
        }
        return replyBudget.hasCapacity() ? reply : Reply.error(SessionErrors.REPLY_BUDGET_EXCEEDED);
    }

    ByteBudget requestBytes() {
        return requestBytes;
    }

    ClientBuffers buffers() {
        return buffers;
    }

    ProcessPauseDetector pauseDetector() {
        return pauseDetector;
    }

    /** Returns the policy for redirecting clients to other nodes. */
    public Redirects redirects() {
        return redirects;
    }

    /**
     * Returns a session's request size limits. A request may exceed the memory budget only to fit one value of the
     * maximum size.
     */
    RequestDecoder.Bounds boundsOf(ClientSession session) {
        long maxStringBytes = Math.max(Limits.VALUE_CEILING_BYTES, host.heapBytes() / 4);
        return needsLogin(session)
                ? RequestDecoder.Bounds.UNAUTHENTICATED
                : new RequestDecoder.Bounds(
                        MAX_ARGUMENTS,
                        host.limits().maxValueBytes(),
                        Math.max(
                                Math.min(MAX_REQUEST_BYTES, requestBytes.maxBytes()),
                                Math.min(maxStringBytes, host.limits().maxValueBytes()) + (1 << 20)));
    }

    /** Whether a new connection is accepted, or why it is rejected. */
    enum Admission {
        ACCEPTED,
        LIMIT_REACHED,
        STOPPING
    }

    Admission opened(RespConnection connection) {
        connections.put(connection.session().id(), connection);
        open.add(connection);
        boolean isOverLimit = count.incrementAndGet() > maxCount();
        if (isOverLimit || isDraining) {
            statistics.recordRejectedConnection();
            return isDraining ? Admission.STOPPING : Admission.LIMIT_REACHED;
        }
        statistics.recordConnection();
        return Admission.ACCEPTED;
    }

    /** Records that a connection writes no further reply, although its socket may still be open. */
    void stopped(RespConnection connection) {
        open.remove(connection);
        blocked.remove(connection);
    }

    void setBlocked(RespConnection connection, boolean isBlocked) {
        if (isBlocked && connection.isOpen()) {
            blocked.add(connection);
        } else {
            blocked.remove(connection);
        }
    }

    void closed(RespConnection connection) {
        stopped(connection);
        if (connections.remove(connection.session().id(), connection)) {
            count.decrementAndGet();
        }
    }

    CommandAudit audit() {
        return audit;
    }

    @Override
    public AclLog aclLog() {
        return host.auditLog().aclLog();
    }

    /** Records a client that is disconnected for a security reason, in the audit log and in the node's log. */
    void logRejection(ClientSession session, String reason) {
        audit.recordRejection(session, reason);
        logProblem(session.connection().host() + ": " + reason);
    }

    /** Logs a problem with a client connection, subject to rate limiting. */
    void logProblem(String line) {
        problemLog.log("Redis port: " + line);
    }

    /** Applies a change of the users to all open connections. */
    public void usersChanged() {
        connections.values().forEach(RespConnection::revalidateUser);
    }

    /** Closes the connections that have been idle for longer than their cache allows. */
    public void closeIdleConnections() {
        open.forEach(connection -> connection.session().loop().execute(connection::closeIfIdle));
    }

    /** Returns the number of connections, including those that are closing. */
    public int count() {
        return count.get();
    }

    @Override
    public int openCount() {
        return open.size();
    }

    @Override
    public int blockedCount() {
        return blocked.size();
    }

    @Override
    public long bufferedBytes() {
        return buffers.usedBytes()
                + requestBytes.reservedBytes()
                + buffers.state().usedBytes();
    }

    @Override
    public int maxCount() {
        return maxConnections.getAsInt();
    }

    @Override
    public Channels channels() {
        return host.channels();
    }

    @Override
    public KeyTracking tracking() {
        return tracking;
    }

    @Override
    public @Nullable ClientSession session(long id) {
        RespConnection connection = connections.get(id);
        return connection == null ? null : connection.session();
    }

    @Override
    public boolean isUser(String name) {
        return Security.isAnonymousUser(security, name)
                || (security != null && security.users().named(name) != null);
    }

    @Override
    public CompletableFuture<Collection<ClientInfo>> list() {
        Map<Long, ClientInfo> lines = Collections.synchronizedMap(new TreeMap<>());
        CompletableFuture<?>[] futures = connections.values().stream()
                .map(connection -> CompletableFuture.runAsync(
                        () -> {
                            if (connection.isOpen()) {
                                lines.put(connection.session().id(), connection.info());
                            }
                        },
                        connection.session().loop()))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(futures).thenApply(ignored -> lines.values());
    }

    @Override
    public void forEachSession(Consumer<ClientSession> action) {
        connections.values().forEach(connection -> {
            ClientSession session = connection.session();
            session.loop().execute(() -> action.accept(session));
        });
    }

    @Override
    public boolean kill(long id) {
        RespConnection connection = connections.get(id);
        if (connection != null) {
            connection.closeGracefully();
        }
        return connection != null;
    }

    /**
     * Redirects cluster-aware clients until they have switched nodes, for at most {@value #REDIRECT_SECONDS} s. Then
     * stops accepting connections, and closes each connection after its pending replies. Blocks the calling thread.
     *
     * @param targets the current redirect targets, or null to use those of the last slot map
     */
    public void drain(Redirects.@Nullable Targets targets) {
        redirects.startRedirecting(targets);
        long start = System.nanoTime();
        while (areRedirectsPending(System.nanoTime(), System.nanoTime() - start)) {
            LockSupport.parkNanos(DRAIN_POLL_NANOS);
        }
        isDraining = true;
        listening().forEach(port -> port.close().awaitUninterruptibly());
        connections.values().forEach(RespConnection::closeBetweenTransactions);
    }

    /**
     * Returns whether there are cluster clients, and either keys are still arriving or a new connection may be about to
     * request the slot map.
     *
     * @param elapsedNanos the time elapsed since redirects started
     */
    boolean areRedirectsPending(long nowNanos, long elapsedNanos) {
        if (elapsedNanos >= TimeUnit.SECONDS.toNanos(REDIRECT_SECONDS)
                || connections.isEmpty()
                || !redirects.hasTargets()) {
            return false;
        }
        boolean hasClusterClient = redirects.hasRecentRefresh(nowNanos - elapsedNanos);
        boolean isInUse = !redirects.isQuiet(nowNanos);
        for (RespConnection client : connections.values()) {
            hasClusterClient |= client.routing().isClusterAware();
            isInUse |= client.isAwaitingFirstCommand(nowNanos);
        }
        return hasClusterClient && isInUse;
    }

    /** Returns whether any connection has yet to send its final reply. */
    public boolean hasPendingReplies() {
        return connections.values().stream().anyMatch(connection -> !connection.isDrained());
    }

    /** Closes all remaining connections immediately. */
    public void closeConnections() {
        connections.values().forEach(RespConnection::kill);
    }
}
