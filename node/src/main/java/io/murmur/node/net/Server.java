package io.murmur.node.net;

import io.murmur.cluster.wire.PeerMessageCodec;
import io.murmur.engine.Receiver;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.ClusterId;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.security.Listening;
import io.murmur.security.RefusalLog;
import io.murmur.security.Security;
import io.murmur.transport.AcceptLimit;
import io.murmur.transport.BudgetShare;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.FrameDecoder;
import io.murmur.transport.Outbox;
import io.murmur.transport.Transport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.InetSocketAddress;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The port for nodes and clients: who may come in, and what is known of the connections. */
public final class Server implements PeerLinks.WayBack {

    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    private static final WriteBufferWaterMark WATER_MARKS = new WriteBufferWaterMark(1 << 20, 4 << 20);

    /** A reply may be 16 MiB; a client that lets more than two of them wait is closed. */
    private static final long MAX_WAITING_BYTES = 40L << 20;

    /** Enough for any greeting: who has not greeted yet is not given more memory. */
    private static final int MAX_GREETING_BYTES = 2 << 10;

    private static final String FRAMES = "frames";

    private final NodeConfiguration configuration;
    private final NodeId self;
    private final Clock clock;
    private final Supplier<@Nullable Ring> ring;
    private final Supplier<String> ringAwaited;
    private final Judge judge;
    private final @Nullable Security security;
    private final ByteBudget requestBytes;
    private final ClientBuffers buffers;
    private final DescriptorShares descriptors;
    private final AcceptLimit acceptLimit;
    private final AtomicInteger clients = new AtomicInteger();
    private final RefusalLog refusals;
    private final Set<ServerConnection> connections = ConcurrentHashMap.newKeySet();
    private final Map<NodeId, Deque<ServerConnection>> ofPeers = new ConcurrentHashMap<>();
    private final LongAdder malformed = new LongAdder();
    private final LongAdder strangers = new LongAdder();
    private @Nullable Channel listening;
    private volatile boolean draining;

    /** Decides whether a node that greets is the one that it says it is. */
    public interface Judge {

        /**
         * Called on any thread.
         *
         * @param then told once, on any thread: why it is not let in, or null
         */
        void judge(NodeId node, IdentityClaim claim, Consumer<Handshake.@Nullable Rejected> then);
    }

    /**
     * @param ring the current ring, null while there is none
     * @param ringAwaited what clients wait for, for people; empty when they may come
     * @param security null where whoever comes may come in
     * @param requestBytes room for long requests of clients until they are answered
     */
    public Server(
            NodeConfiguration configuration,
            NodeId self,
            Clock clock,
            Supplier<@Nullable Ring> ring,
            Supplier<String> ringAwaited,
            Judge judge,
            @Nullable Security security,
            ByteBudget requestBytes,
            ClientBuffers buffers,
            DescriptorShares descriptors) {
        this.configuration = configuration;
        this.self = self;
        this.clock = clock;
        this.ring = ring;
        this.ringAwaited = ringAwaited;
        this.judge = judge;
        this.security = security;
        this.requestBytes = requestBytes;
        this.buffers = buffers;
        this.descriptors = descriptors;
        this.acceptLimit = new AcceptLimit(() -> descriptors.nativeConnections() + descriptors.peerConnections());
        this.refusals = new RefusalLog(LOG, clock::monotonicNanos);
    }

    /** Binds the port; connections are spread over the loops. */
    public void listen(EventLoopGroup acceptor, EventLoopGroup loops, Receiver receiver) throws IOException {
        ServerBootstrap bootstrap = Listening.bootstrap(
                acceptor,
                loops,
                WATER_MARKS,
                Transport.SILENCE_SECONDS,
                security,
                channel -> channel.pipeline()
                        .addLast(FRAMES, new FrameDecoder(new PeerMessageCodec(clock), MAX_GREETING_BYTES))
                        .addLast(new ServerConnection(this, receiver)));
        listening = bind(bootstrap.handler(acceptLimit), configuration.host(), configuration.port(), "port");
    }

    /** Binds, or says in one line why not. */
    public static Channel bind(ServerBootstrap bootstrap, String host, int port, String key) throws IOException {
        InetSocketAddress address = new InetSocketAddress(host, port);
        if (address.isUnresolved()) {
            String hostKey = key.replace("port", "host");
            throw new IOException(
                    "cannot listen on " + host + ":" + port + ": no such host; correct '" + hostKey + "'");
        }
        ChannelFuture bound = bootstrap.bind(address).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("cannot listen on " + host + ":" + port + ": "
                    + bound.cause().getMessage() + "; stop what uses it, or choose another with '" + key + "'");
        }
        return bound.channel();
    }

    Outbox outbox(Channel channel) {
        return new Outbox(channel, new PeerMessageCodec(clock), WireWriter.sharing(), MAX_WAITING_BYTES);
    }

    /** From here on frames may be long. */
    void letIn(Channel channel, FrameDecoder.Room room) {
        channel.pipeline()
                .replace(
                        FRAMES,
                        FRAMES,
                        new FrameDecoder(new PeerMessageCodec(clock), MessageCodec.MAX_BODY_BYTES, room));
    }

    /** What a client may take of the room for long requests. */
    BudgetShare room(EventLoop loop, BudgetShare.Listener listener) {
        return new BudgetShare(requestBytes, loop, BudgetShare.Patience.UNLIMITED, listener);
    }

    /** Returns the memory limit for slow clients, which the Redis port shares. */
    public ClientBuffers buffers() {
        return buffers;
    }

    /** Counts a client until its channel closes. Returns the rejection if there are too many clients, or else null. */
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

    void opened(ServerConnection connection) {
        connections.add(connection);
    }

    void closed(ServerConnection connection) {
        connections.remove(connection);
    }

    /** The newest comes first: an older one may be of a former life of the peer, whose end was never told. */
    void opened(NodeId peer, ServerConnection connection) {
        ofPeers.compute(peer, (id, former) -> {
            Deque<ServerConnection> connections = former == null ? new ConcurrentLinkedDeque<>() : former;
            connections.addFirst(connection);
            return connections;
        });
    }

    void closed(NodeId peer, ServerConnection connection) {
        ofPeers.computeIfPresent(peer, (id, connections) -> {
            connections.remove(connection);
            return connections.isEmpty() ? null : connections;
        });
    }

    @Override
    public boolean answer(NodeId to, Message message) {
        Deque<ServerConnection> connections = ofPeers.get(to);
        ServerConnection newest = connections == null ? null : connections.peekFirst();
        return newest != null && newest.answer(message);
    }

    void countMalformed() {
        malformed.increment();
    }

    public long malformed() {
        return malformed.sum();
    }

    /** How each connection stands; completes on the loop of the last. */
    public CompletableFuture<List<OpenConnection>> seen() {
        List<CompletableFuture<OpenConnection>> seen =
                connections.stream().map(ServerConnection::seen).toList();
        return CompletableFuture.allOf(seen.toArray(new CompletableFuture<?>[0]))
                .thenApply(ignored -> seen.stream().map(CompletableFuture::join).toList());
    }

    /** Those of all connections. */
    public Collection<Channel> channels() {
        return connections.stream().flatMap(ServerConnection::channel).toList();
    }

    public int connections() {
        return connections.size();
    }

    /** Why nobody can talk to whoever greets like this, or null. */
    @Nullable
    String objectionToProtocol(Handshake.Hello hello) {
        return hello.protocol() < MessageCodec.PROTOCOL
                ? "protocol version " + hello.protocol() + " is too old; " + configuration.name() + " speaks "
                        + MessageCodec.PROTOCOL
                : null;
    }

    /** Why whoever greets like this, and is who it says, cannot be let in, with the remedy; or null. */
    Handshake.@Nullable Rejected objection(Handshake.Hello hello) {
        String strange = strangeness(hello);
        if (strange != null) {
            return new Handshake.Rejected(strange, Handshake.Cause.OTHER_CLUSTER);
        }
        if (draining) {
            return new Handshake.Rejected(configuration.name() + " is stopping; use another node");
        }
        NodeId node = hello.node();
        if (self.equals(node) && hello.claim() == null) {
            return new Handshake.Rejected("this is node " + self + " itself, so '" + hello.name()
                    + "' runs on a copy of its data folder; give it a folder of its own");
        }
        String awaited = ringAwaited.get();
        return node == null && !awaited.isEmpty()
                ? new Handshake.Rejected(configuration.name() + " serves nobody yet: " + awaited)
                : null;
    }

    /** Why whoever greets like this is of another cluster, or null. */
    private @Nullable String strangeness(Handshake.Hello hello) {
        IdentityClaim claim = hello.claim();
        return hello.cluster().isEmpty()
                ? null
                : strangeness(hello.cluster(), claim == null ? null : claim.cluster(), hello.node());
    }

    /** Why whoever welcomes this node like this is of another cluster, or null. From any thread. */
    @Nullable
    public String objection(Handshake.Welcome welcome) {
        return strangeness(welcome.cluster(), welcome.clusterId(), welcome.node());
    }

    /**
     * In words that are true for both sides, since both are told.
     *
     * @param name of its cluster
     * @param id of its cluster, null when it has no ring
     * @param node who it is, null when it is a client
     */
    private @Nullable String strangeness(String name, @Nullable ClusterId id, @Nullable NodeId node) {
        Ring known = ring.get();
        boolean isOther = known != null && id != null && node != null && !known.isOfCluster(id);
        if (name.equals(configuration.cluster()) && !isOther) {
            return null;
        }
        return "'" + configuration.name() + "' belongs to cluster '" + configuration.cluster() + "'"
                + (known == null ? "" : " " + known.cluster()) + ", the other side to cluster '" + name + "'"
                + (id == null ? "" : " " + id)
                + "; correct 'cluster', or the address or seed that names the other, or start on an empty data folder"
                + " to join it";
    }

    /** Whether a node that greets is the one that it says it is; see {@link Judge}. */
    void judge(NodeId node, IdentityClaim claim, Consumer<Handshake.@Nullable Rejected> then) {
        judge.judge(node, claim, then);
    }

    /** This node has a ring now, and knows by it who is of another cluster. From any thread. */
    public void reviewPeers() {
        connections.forEach(ServerConnection::reviewPeer);
    }

    public void countStranger() {
        strangers.increment();
    }

    /** How often this node and one, or a client, of another cluster have refused each other. */
    public long strangers() {
        return strangers.sum();
    }

    /** Tells the operator who was refused, and why. */
    void refused(String who, String why) {
        refusals.note("refused " + who + ": " + why);
    }

    /** Null where whoever comes may come in, and do anything. */
    @Nullable
    Security security() {
        return security;
    }

    /** Who is connected may now do what the users' file says now. From any thread. */
    public void usersChanged() {
        connections.forEach(ServerConnection::reviewUser);
    }

    boolean hasRing() {
        return ring.get() != null;
    }

    Handshake.Welcome welcome() {
        Ring current = ring.get();
        return new Handshake.Welcome(
                MessageCodec.PROTOCOL,
                configuration.cluster(),
                self,
                configuration.name(),
                current == null ? 0 : current.epoch(),
                current == null ? null : current.cluster());
    }

    /** Takes no new connections from now on, and asks clients to hang up. */
    public void drain() {
        draining = true;
        if (listening != null) {
            listening.close().awaitUninterruptibly();
        }
        connections.forEach(ServerConnection::sayFarewell);
    }

    /** Whether a client is still there. */
    public boolean hasClients() {
        return connections.stream().anyMatch(ServerConnection::isClients);
    }

    boolean isDraining() {
        return draining;
    }

    public void closeConnections() {
        connections.forEach(ServerConnection::close);
    }
}
