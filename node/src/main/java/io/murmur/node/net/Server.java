package io.murmur.node.net;

import io.murmur.engine.Receiver;
import io.murmur.membership.ClusterCheck;
import io.murmur.model.Clock;
import io.murmur.model.FutureLists;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.VersionRange;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.node.pubsub.TopicConnection;
import io.murmur.peer.legacy.Protocol7;
import io.murmur.peer.wire.PeerMessageCodec;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.MemoryQuota;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.security.RejectionLog;
import io.murmur.security.Security;
import io.murmur.security.ServerBootstraps;
import io.murmur.security.audit.Actor;
import io.murmur.security.audit.AuditEvent;
import io.murmur.security.audit.AuditLog;
import io.murmur.spi.HeapShare;
import io.murmur.transport.AcceptLimit;
import io.murmur.transport.Addresses;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.FrameDecoder;
import io.murmur.transport.MemoryReservation;
import io.murmur.transport.Outbox;
import io.murmur.transport.Transport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on the cluster port for other nodes and Java clients, decides which to admit, and tracks their connections.
 */
public final class Server implements PeerLinks.InboundConnections {

    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    private static final WriteBufferWaterMark WATER_MARKS = new WriteBufferWaterMark(1 << 20, 4 << 20);

    /** Maximum bytes queued for a client before it is disconnected. Fits two replies of the maximum size, 16 MiB. */
    private static final long MAX_WAITING_BYTES = 40L << 20;

    /**
     * Maximum frame size before the handshake completes. Limits the memory that an unauthenticated connection can use.
     */
    private static final int MAX_HANDSHAKE_BYTES = 2 << 10;

    private static final String FRAMES = "frames";

    private final NodeConfiguration configuration;
    private final NodeId self;
    private final Clock clock;
    private final Supplier<@Nullable Ring> ring;
    private final Supplier<String> notServingReason;
    private final IdentityCheck identityCheck;
    private final @Nullable Security security;
    private final AuditLog audit;
    private final SlowLog slowLog;
    private final ByteBudget requestBytes;
    private final ClientBuffers buffers;
    private final MemoryQuota pipelines;
    private final DescriptorShares descriptors;
    private final AcceptLimit acceptLimit;
    private final AtomicInteger clients = new AtomicInteger();
    private final RejectionLog rejectionLog;
    private final Set<ServerConnection> connections = ConcurrentHashMap.newKeySet();
    private final Map<NodeId, Deque<ServerConnection>> peerConnections = new ConcurrentHashMap<>();
    private final LongAdder malformed = new LongAdder();
    private final LeaseClients leaseClients = new LeaseClients();
    private final ClusterCheck clusterCheck;
    private final LongAdder clusterMismatches = new LongAdder();
    private @Nullable Channel serverChannel;
    private volatile @Nullable ClientScripts scripts;
    private volatile boolean draining;
    private volatile boolean isIsolated;

    /** Verifies the identity that a node claims in its handshake. */
    public interface IdentityCheck {

        /**
         * Verifies a claim asynchronously. Must be thread-safe.
         *
         * @param callback called once, on any thread, with the rejection, or with null if the node is accepted
         */
        void verify(NodeId node, IdentityClaim claim, Consumer<Handshake.@Nullable Rejected> callback);
    }

    /**
     * Creates the server without binding its port.
     *
     * @param ring supplies the current ring, or null if there is none yet
     * @param notServingReason supplies the reason why clients cannot be served yet, or an empty string if they can
     * @param security null if security is off
     * @param requestBytes the memory limit for large client requests in flight
     */
    public Server(
            NodeConfiguration configuration,
            NodeId self,
            Clock clock,
            Supplier<@Nullable Ring> ring,
            Supplier<String> notServingReason,
            IdentityCheck identityCheck,
            @Nullable Security security,
            AuditLog audit,
            ByteBudget requestBytes,
            ClientBuffers buffers,
            DescriptorShares descriptors,
            SlowLog slowLog) {
        this.slowLog = slowLog;
        this.configuration = configuration;
        this.self = self;
        this.clock = clock;
        this.ring = ring;
        this.clusterCheck =
                new ClusterCheck(configuration.name(), configuration.cluster(), ring, clock::monotonicNanos);
        this.notServingReason = notServingReason;
        this.identityCheck = identityCheck;
        this.security = security;
        this.audit = audit;
        this.requestBytes = requestBytes;
        this.buffers = buffers;
        long heapBytes = configuration.memory().heapBytes();
        this.pipelines =
                MemoryQuota.forCommands(HeapShare.PIPELINES.of(heapBytes), HeapShare.LARGE_REQUESTS.of(heapBytes));
        this.descriptors = descriptors;
        this.acceptLimit = new AcceptLimit(() -> descriptors.nativeConnections() + descriptors.peerConnections());
        this.rejectionLog = new RejectionLog(LOG, clock::monotonicNanos);
    }

    /** Sets the handler of Java clients' scripts. Until then, the node reports that it is unavailable for them. */
    public void setScripts(ClientScripts handler) {
        scripts = handler;
    }

    @Nullable
    ClientScripts scripts() {
        return scripts;
    }

    /** Returns the clients that have obtained leases through this node. */
    public LeaseClients leaseClients() {
        return leaseClients;
    }

    /** Binds the cluster port. Accepted connections are distributed across {@code loops}.
     *
     * @param receivers returns the receiver for a connection's remote address; called on the connection's event loop
     * @param topics creates the handler of a client's publish/subscribe requests
     */
    public void listen(
            EventLoopGroup acceptor,
            EventLoopGroup loops,
            Function<SocketAddress, Receiver> receivers,
            Function<TopicConnection.Client, TopicConnection> topics)
            throws IOException {
        ServerBootstrap bootstrap = ServerBootstraps.bootstrap(
                acceptor,
                loops,
                WATER_MARKS,
                Transport.DEAD_PEER_SECONDS,
                security,
                Security.Port.CLUSTER,
                channel -> channel.pipeline()
                        .addLast(FRAMES, new FrameDecoder(new PeerMessageCodec(clock), MAX_HANDSHAKE_BYTES))
                        .addLast(new ServerConnection(this, receivers.apply(channel.remoteAddress()), topics)));
        serverChannel = bind(bootstrap.handler(acceptLimit), configuration.host(), configuration.port(), "port");
    }

    /**
     * Binds a port.
     *
     * @param key the name of the port's setting, for the error message
     */
    public static Channel bind(ServerBootstrap bootstrap, String host, int port, String key) throws IOException {
        InetAddress address = localAddress(host, key.equals("http.port") ? "http.host" : "host");

        ChannelFuture bound = bootstrap.bind(address, port).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("cannot listen on " + host + ":" + port + ": "
                    + bound.cause().getMessage() + "; stop the process that uses the port, or choose another with '"
                    + key + "'");
        }
        return bound.channel();
    }

    /**
     * Resolves a host to the first of its addresses that a port can be bound to. Blocks.
     *
     * @param key the name of the host's setting, for the error message
     */
    public static InetAddress localAddress(String host, String key) throws IOException {
        String reason = "no such host";
        for (InetAddress address : Addresses.resolve(host)) {
            try (Socket probe = new Socket()) {
                probe.bind(new InetSocketAddress(address, 0));
                return address;
            } catch (SocketException e) {
                reason = "it is not an address of this machine";
            }
        }
        throw new IOException("cannot listen on " + host + ": " + reason + "; correct '" + key + "'");
    }

    SlowLog slowLog() {
        return slowLog;
    }

    Outbox outbox(Channel channel) {
        return new Outbox(channel, new PeerMessageCodec(clock), WireWriter.zeroCopy(), MAX_WAITING_BYTES);
    }

    /** Decodes a channel's frames in the negotiated protocol, and raises their size limit, after a successful handshake. */
    void allowLargeFrames(Channel channel, int protocol, int maxBodyBytes, FrameDecoder.MemoryLimiter memoryShare) {
        MessageCodec codec = protocol == Protocol7.VERSION ? new Protocol7(clock) : new PeerMessageCodec(clock);
        channel.pipeline().replace(FRAMES, FRAMES, new FrameDecoder(codec, maxBodyBytes, memoryShare));
    }

    /** Returns the quota for the small requests that clients have in flight. */
    MemoryQuota pipelines() {
        return pipelines;
    }

    /** Creates a client's share of the memory limit for large requests. */
    MemoryReservation memoryShare(EventLoop loop, MemoryReservation.Listener listener) {
        return new MemoryReservation(requestBytes, loop, listener);
    }

    /** Returns the tracker that limits the memory buffered for slow clients, on both this port and the Redis port. */
    public ClientBuffers buffers() {
        return buffers;
    }

    /**
     * Counts a client against the connection limit until its channel closes. Returns null if the client is admitted, or
     * the rejection if the limit is reached.
     */
    Handshake.@Nullable Rejected admitClient(Channel channel) {
        int max = descriptors.nativeConnections();
        if (clients.incrementAndGet() > max) {
            clients.decrementAndGet();
            return new Handshake.Rejected("max number of clients reached: " + configuration.name()
                    + " has file descriptors for " + max + "; close unused clients, or raise its 'ulimit -n'");
        }
        channel.closeFuture().addListener(closed -> clients.decrementAndGet());
        return null;
    }

    /** Returns whether new connections must wait until others close. */
    boolean isFull() {
        return acceptLimit.isFull();
    }

    Clock clock() {
        return clock;
    }

    void opened(ServerConnection connection) {
        connections.add(connection);
    }

    void closed(ServerConnection connection) {
        connections.remove(connection);
    }

    /**
     * Registers an inbound peer connection. The newest is preferred, because older ones may be half-open after the peer
     * has restarted.
     */
    void opened(NodeId peer, ServerConnection connection) {
        peerConnections.compute(peer, (id, existing) -> {
            Deque<ServerConnection> connections = existing == null ? new ConcurrentLinkedDeque<>() : existing;
            connections.addFirst(connection);
            return connections;
        });
    }

    void closed(NodeId peer, ServerConnection connection) {
        peerConnections.computeIfPresent(peer, (id, connections) -> {
            connections.remove(connection);
            return connections.isEmpty() ? null : connections;
        });
    }

    @Override
    public boolean sendToPeer(NodeId to, Message message) {
        Deque<ServerConnection> connections = peerConnections.get(to);
        ServerConnection newest = connections == null ? null : connections.peekFirst();
        return newest != null && newest.sendToPeer(message);
    }

    void countMalformed() {
        malformed.increment();
    }

    public long malformed() {
        return malformed.sum();
    }

    /** Returns the state of each inbound connection. The future completes on an event loop. */
    public CompletableFuture<List<ConnectionSnapshot>> snapshot() {
        return FutureLists.allAsList(
                connections.stream().map(ServerConnection::snapshot).toList());
    }

    /** Returns the channels of all inbound connections. */
    public Collection<Channel> channels() {
        return connections.stream().flatMap(ServerConnection::channel).toList();
    }

    public int connections() {
        return connections.size();
    }

    private static VersionRange versionsFor(Handshake.Hello hello) {
        return hello.node() == null
                ? new VersionRange(Protocol7.VERSION, ClusterVersion.CLIENT_PROTOCOLS.newest())
                : ClusterVersion.SUPPORTED;
    }

    /** Returns the rejection for a client or node whose release is incompatible, otherwise null. */
    private Handshake.@Nullable Rejected checkVersions(Handshake.Hello hello) {
        Ring current = ring.get();
        VersionRange offered = hello.versions();
        if (hello.node() != null && offered.newest() < ClusterVersion.SUPPORTED.oldest()) {
            // OUTDATED_BUILD would stop the peer, so that one upgraded node could stop all others.
            return new Handshake.Rejected("'" + hello.name() + "' has cluster version " + offered.newest() + ", and '"
                    + configuration.name() + "' has " + ClusterVersion.SUPPORTED.oldest()
                    + "; they cannot run together, so stop all nodes, and start them with the newer release");
        }
        if (hello.node() != null && current != null && !offered.contains(current.version())) {
            return new Handshake.Rejected(
                    ClusterVersion.unsupported("the cluster", current.version(), offered),
                    current.version() > offered.newest() ? Handshake.Cause.OUTDATED_BUILD : Handshake.Cause.OTHER);
        }
        return versionsFor(hello).newestInCommon(offered) > 0
                ? null
                : new Handshake.Rejected("'" + hello.name() + "' supports protocol version " + offered + ", but '"
                        + configuration.name() + "' supports " + versionsFor(hello) + "; upgrade the older of the two");
    }

    /** Returns the rejection for an authenticated handshake, or null if it is acceptable. */
    Handshake.@Nullable Rejected checkHandshake(Handshake.Hello hello) {
        String mismatch = checkCluster(hello);
        if (mismatch != null) {
            return new Handshake.Rejected(mismatch, Handshake.Cause.OTHER_CLUSTER);
        }
        Handshake.Rejected incompatible = checkVersions(hello);
        if (incompatible != null) {
            return incompatible;
        }
        if (draining) {
            return new Handshake.Rejected(configuration.name() + " is stopping; use another node");
        }
        NodeId node = hello.node();
        if (self.equals(node) && hello.claim() == null) {
            return new Handshake.Rejected("this is node '" + configuration.name() + "' itself, so '" + hello.name()
                    + "' runs on a copy of its data directory; give it its own directory");
        }
        String reason = notServingReason.get();
        return node == null && !reason.isEmpty()
                ? new Handshake.Rejected(configuration.name() + " is not serving clients yet: " + reason)
                : null;
    }

    /** Returns an error message if the handshake comes from another cluster, otherwise null. */
    private @Nullable String checkCluster(Handshake.Hello hello) {
        IdentityClaim claim = hello.claim();
        return hello.cluster().isEmpty()
                ? null
                : clusterCheck.mismatch(hello.cluster(), claim == null ? null : claim.cluster(), hello.node());
    }

    /** Returns an error message if the handshake response comes from another cluster, otherwise null. Thread-safe. */
    @Nullable
    public String checkHandshake(Handshake.Welcome welcome) {
        return clusterCheck.mismatch(welcome.cluster(), welcome.clusterId(), welcome.node());
    }

    /** Verifies the identity that a node claims in its handshake; see {@link IdentityCheck}. */
    void identityCheck(NodeId node, IdentityClaim claim, Consumer<Handshake.@Nullable Rejected> callback) {
        identityCheck.verify(node, claim, callback);
    }

    /** Disconnects peers that belong to another cluster or do not support its version. Thread-safe. */
    public void revalidatePeers() {
        connections.forEach(ServerConnection::revalidatePeer);
    }

    public ClusterCheck clusterCheck() {
        return clusterCheck;
    }

    public void countClusterMismatch() {
        clusterMismatches.increment();
    }

    /** Returns the number of connections that either side rejected because of a cluster mismatch. */
    public long clusterMismatches() {
        return clusterMismatches.sum();
    }

    AuditLog audit() {
        return audit;
    }

    /** Records a connection that was rejected before its handshake, or closed after it. */
    void logRejection(String host, String reason) {
        logRejection(host, reason, Actor.of(Actor.Protocol.CLUSTER, null, host).rejected(reason));
    }

    /** Records a rejected connection in the audit log and, as {@code remote}, in the node's log. */
    void logRejection(String remote, String reason, AuditEvent event) {
        audit.record(event);
        rejectionLog.log("rejected " + remote + ": " + reason);
    }

    /** Returns the security configuration, or null if security is off. */
    @Nullable
    Security security() {
        return security;
    }

    /** Applies the reloaded users file to all open connections. Thread-safe. */
    public void usersChanged() {
        connections.forEach(ServerConnection::revalidateUser);
    }

    boolean hasRing() {
        return ring.get() != null;
    }

    Handshake.Welcome welcome(Handshake.Hello hello) {
        Ring current = ring.get();
        return new Handshake.Welcome(
                versionsFor(hello).newestInCommon(hello.versions()),
                configuration.cluster(),
                self,
                configuration.name(),
                current == null ? 0 : current.epoch(),
                current == null ? null : current.cluster());
    }

    /** Stops accepting connections, and asks clients to disconnect. */
    public void drain() {
        draining = true;
        if (serverChannel != null) {
            serverChannel.close().awaitUninterruptibly();
        }
        connections.forEach(ServerConnection::sendShutdownNotice);
    }

    /** Sets whether to refuse connections from other nodes, and closes the open ones if so. Blocks. */
    public void setIsolated(boolean isolated) {
        isIsolated = isolated;
        if (isolated) {
            connections.stream().filter(connection -> !connection.isClient()).forEach(ServerConnection::close);
        }
    }

    boolean isIsolated() {
        return isIsolated;
    }

    /** Returns whether any client is connected. */
    public boolean hasClients() {
        return connections.stream().anyMatch(ServerConnection::isClient);
    }

    public boolean hasPendingHandshake() {
        return connections.stream().anyMatch(ServerConnection::isInHandshake);
    }

    boolean isDraining() {
        return draining;
    }

    public void closeConnections() {
        connections.forEach(ServerConnection::close);
    }
}
