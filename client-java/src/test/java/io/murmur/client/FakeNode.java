package io.murmur.client;

import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientReply.Result;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.Trace;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.ScriptValue;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.transport.FrameDecoder;
import io.murmur.transport.Outbox;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Transport;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A scriptable node on the loopback interface, which stores its values in a map. A request is handled by the newest
 * matching {@link #when rule}, or served normally if none matches.
 */
public final class FakeNode implements AutoCloseable {

    /** Handles a request, on the node's event loop. */
    interface Reaction {
        void handle(ClientRequest request, Peer peer);
    }

    /**
     * The connection that a request arrived on.
     *
     * @param ignored the ids of the requests that will never be answered
     */
    record Peer(Channel channel, Outbox outbox, Set<Long> ignored) {

        void reply(Message message) {
            outbox.send(message);
        }

        /** Resets the TCP connection, as when a process dies. */
        void reset() {
            if (channel.isActive()) {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            }
            channel.close();
        }

        void resetOnItsLoop() {
            channel.eventLoop().execute(this::reset);
        }

        void stopReading() {
            channel.config().setAutoRead(false);
        }

        void sendGarbage() {
            channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {0, 0, 0, 3, 1, 2, 3, 4, 5, 6, 7}));
        }
    }

    /** A clock fixed at 0, so that a decoded deadline equals the time that remained when the request was sent. */
    private static final Clock STOPPED = new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };

    private record Rule(Predicate<ClientRequest> matcher, Reaction reaction, AtomicInteger timesLeft) {}

    private final Clock clock = new SystemClock();
    private final EventLoopGroup group = Transport.loops(1, "fake-node");
    private final NodeId id;
    private final String name;
    private final String zone;
    private volatile String region = "r";
    private final Channel server;
    private final Map<Key, Cell.Live> cells = new ConcurrentHashMap<>();
    private final List<Rule> rules = new ArrayList<>();
    private final Queue<ClientRequest> received = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> held = new ConcurrentLinkedQueue<>();
    private final Queue<Peer> peers = new ConcurrentLinkedQueue<>();
    private final Queue<Handshake.Hello> hellos = new ConcurrentLinkedQueue<>();
    private final AtomicInteger accepted = new AtomicInteger();
    private volatile @Nullable Message handshakeReply;
    private volatile boolean repliesToHandshake = true;
    private volatile @Nullable Ring ring;
    private long stamps;

    FakeNode(int number, String zone) {
        this(number, zone, 0);
    }

    /** @param port the port to listen on; 0 for any free port */
    FakeNode(int number, String zone, int port) {
        this.id = new NodeId(0, number);
        this.name = "n" + number;
        this.zone = zone;
        this.server = new ServerBootstrap()
                .group(group)
                .channel(Transport.serverChannel())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline()
                                .addLast(new FrameDecoder(MessageCodec.forClient(STOPPED), MessageCodec.MAX_BODY_BYTES))
                                .addLast(new Inbound());
                    }
                })
                .bind("127.0.0.1", port)
                .syncUninterruptibly()
                .channel();
    }

    int port() {
        return ((InetSocketAddress) server.localAddress()).getPort();
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    public NodeId id() {
        return id;
    }

    void setRegion(String region) {
        this.region = region;
    }

    Member member() {
        return new Member(id, name, "127.0.0.1", port(), region, zone, 1);
    }

    void setRing(Ring known) {
        ring = known;
    }

    /** Replies to all later handshakes with this message. */
    void replyToHandshakeWith(Message message) {
        handshakeReply = message;
    }

    void ignoreHandshakes() {
        repliesToHandshake = false;
    }

    /** Handles all later requests of this type with the reaction. */
    void when(Class<? extends ClientRequest> type, Reaction reaction) {
        when(type, Integer.MAX_VALUE, reaction);
    }

    /** Handles the next {@code times} requests of this type with the reaction. */
    synchronized void when(Class<? extends ClientRequest> type, int times, Reaction reaction) {
        rules.add(0, new Rule(type::isInstance, reaction, new AtomicInteger(times)));
    }

    /** Removes all rules, so that requests are served normally. */
    synchronized void clearRules() {
        rules.clear();
    }

    private synchronized Reaction reactionTo(ClientRequest request) {
        for (Rule rule : rules) {
            if (rule.matcher().test(request) && rule.timesLeft().getAndDecrement() > 0) {
                return rule.reaction();
            }
        }
        return this::serve;
    }

    /** Returns a reaction that queues requests until {@link #serveHeld} is called. */
    Reaction hold() {
        return (request, peer) -> held.add(() -> peer.channel().eventLoop().execute(() -> serve(request, peer)));
    }

    int held() {
        return held.size();
    }

    void serveHeld() {
        for (Runnable next = held.poll(); next != null; next = held.poll()) {
            next.run();
        }
    }

    static Reaction silence() {
        return (request, peer) -> peer.ignored().add(request.id());
    }

    /** Returns whether the request with this id has arrived and was dropped by {@link #silence}. */
    public boolean hasIgnored(long requestId) {
        return peers.stream().anyMatch(peer -> peer.ignored().contains(requestId));
    }

    static Reaction reset() {
        return (request, peer) -> peer.reset();
    }

    Reaction failure(Failure failure) {
        return (request, peer) -> peer.reply(one(request, new ClientReply.Failed(failure)));
    }

    /**
     * Returns all received requests of a type, in order. Each deadline is the time that remained when the request was
     * sent.
     */
    <T extends ClientRequest> List<T> received(Class<T> type) {
        return received.stream().filter(type::isInstance).map(type::cast).toList();
    }

    void clearReceived() {
        received.clear();
    }

    /** Returns the handshakes that were answered, in order. */
    List<Handshake.Hello> hellos() {
        return List.copyOf(hellos);
    }

    /** Returns the number of connections accepted so far. */
    int accepted() {
        return accepted.get();
    }

    /** Returns the number of open connections. */
    int connections() {
        return peers.size();
    }

    /** Announces a shutdown to all clients, but continues to serve them. */
    void announceShutdown() {
        peers.forEach(peer -> peer.channel().eventLoop().execute(() -> peer.reply(new Handshake.GoAway())));
    }

    /** Resets all connections, and continues to listen. */
    void resetAll() {
        peers.forEach(Peer::resetOnItsLoop);
    }

    Map<Key, Cell.Live> cells() {
        return cells;
    }

    /** Returns a key's stored value as text. */
    String text(Key key) {
        return new String(Objects.requireNonNull(cells.get(key)).bytes(), StandardCharsets.UTF_8);
    }

    private long epoch() {
        Ring known = ring;
        return known == null ? 0 : known.epoch();
    }

    /** Serves a request as a healthy node would. */
    void serve(ClientRequest request, Peer peer) {
        peer.reply(
                switch (request) {
                    case ClientRequest.Get get -> one(get, read(get.key()));
                    case ClientRequest.Put put ->
                        one(put, write(put.key(), put.value(), put.timeToLiveMillis(), put.sloppy()));
                    case ClientRequest.Delete delete -> one(delete, delete(delete.key()));
                    case ClientRequest.GetAll all ->
                        new ClientReply.Many(
                                all.id(),
                                epoch(),
                                all.keys().stream().map(this::read).toList());
                    case ClientRequest.PutAll all ->
                        new ClientReply.Many(
                                all.id(),
                                epoch(),
                                all.entries().stream()
                                        .map(entry ->
                                                write(entry.key(), entry.value(), all.timeToLiveMillis(), all.sloppy()))
                                        .toList());
                    case ClientRequest.DeleteAll all ->
                        new ClientReply.Many(
                                all.id(),
                                epoch(),
                                all.keys().stream().map(this::delete).toList());
                    case ClientRequest.AtomicUpdate change -> one(change, change(change.key(), change.operation()));
                    case ClientRequest.AcquireTag tag ->
                        one(tag, new ClientReply.Failed(new Failure.BadRequest("no tags")));
                    case ClientRequest.Clear clear -> one(clear, clear(clear.cache()));
                    case ClientRequest.ManageCache manage -> one(manage, new ClientReply.Changed(true, null, null));
                    case ClientRequest.Transfer transfer -> one(transfer, new ClientReply.Changed(true, null, null));
                    case ClientRequest.BulkPut all ->
                        one(all, new ClientReply.Failed(new Failure.BadRequest("no bulk puts")));
                    case ClientRequest.PubSub pubSub ->
                        one(pubSub, new ClientReply.Failed(new Failure.BadRequest("no topics")));
                    case ClientRequest.GetKeys keys -> one(keys, keys());
                    case ClientRequest.CountKeys _ -> one(request, ClientReply.Elements.of(1));
                    case ClientRequest.Script _ ->
                        one(
                                request,
                                new ClientReply.Changed(true, TypedValue.string(new ScriptValue.Nil().encode()), null));
                    case ClientRequest.GetInvalidations poll ->
                        one(poll, new ClientReply.Failed(new Failure.BadRequest("this node sends no invalidations")));
                    case ClientRequest.GetChanges changes ->
                        one(changes, new ClientReply.Failed(new Failure.BadRequest("nothing is followed here")));
                    case ClientRequest.Commit ignored ->
                        one(request, new ClientReply.Failed(new Failure.BadRequest("no transactions")));
                    case ClientRequest.Preview ignored ->
                        one(request, new ClientReply.Failed(new Failure.BadRequest("no transactions")));
                    case ClientRequest.View view -> one(view, ClientReply.Elements.of(0));
                    case ClientRequest.GetRing get -> ringReply(get);
                });
    }

    private ClientReply ringReply(ClientRequest.GetRing get) {
        Ring known = ring;
        return known == null
                ? one(get, new ClientReply.Failed(new Failure.BadRequest("no ring yet")))
                : new ClientReply.RingReply(get.id(), known.epoch(), known, clock.wallMillis(), 0);
    }

    private ClientReply one(ClientRequest request, Result result) {
        return new ClientReply.One(request.id(), epoch(), result, trace(request));
    }

    /** Returns a trace without steps if the request asks for one; otherwise null. */
    private @Nullable Trace trace(ClientRequest request) {
        return switch (request) {
            case ClientRequest.Get get -> get.traced() ? trace(Trace.Kind.GET, get.key()) : null;
            case ClientRequest.Put put -> put.traced() ? trace(Trace.Kind.PUT, put.key()) : null;
            case ClientRequest.Delete delete -> delete.traced() ? trace(Trace.Kind.DELETE, delete.key()) : null;
            case ClientRequest.AtomicUpdate change -> change.traced() ? trace(Trace.Kind.CHANGE, change.key()) : null;
            case ClientRequest.GetAll ignored -> null;
            case ClientRequest.PutAll ignored -> null;
            case ClientRequest.DeleteAll ignored -> null;
            case ClientRequest.Clear ignored -> null;
            case ClientRequest.AcquireTag ignored -> null;
            case ClientRequest.ManageCache ignored -> null;
            case ClientRequest.Transfer ignored -> null;
            case ClientRequest.BulkPut ignored -> null;
            case ClientRequest.GetKeys _, ClientRequest.CountKeys _, ClientRequest.Script _ -> null;
            case ClientRequest.PubSub ignored -> null;
            case ClientRequest.GetChanges ignored -> null;
            case ClientRequest.GetInvalidations ignored -> null;
            case ClientRequest.Commit ignored -> null;
            case ClientRequest.Preview ignored -> null;
            case ClientRequest.View ignored -> null;
            case ClientRequest.GetRing ignored -> null;
        };
    }

    private Result keys() {
        return new ClientReply.Keys(List.copyOf(cells.keySet()), ClientReply.Keys.NO_SLOT, null);
    }

    private Trace trace(Trace.Kind kind, Key key) {
        return new Trace(kind, key, 0, id, Consistency.QUORUM, 1, 2, new Trace.RequestOutcome.InFlight(), List.of(), 0);
    }

    private Cell.@Nullable Live live(Key key) {
        return Cell.visible(cells.get(key), clock.wallMillis());
    }

    private Result read(Key key) {
        Cell.Live live = live(key);
        return new ClientReply.Value(live, live == null ? null : live.version(), 1);
    }

    /** Stores a value. For a sloppy write, one of the two reported acknowledgements is from a fallback node. */
    private Result write(Key key, TypedValue value, long timeToLiveMillis, boolean sloppy) {
        Version version = new Version(++stamps << 16, id);
        long expiresAt = timeToLiveMillis > 0 ? clock.wallMillis() + timeToLiveMillis : Cell.NEVER;
        cells.put(key, new Cell.Live(version, expiresAt, value));
        return new ClientReply.Written(version, 2, 2, sloppy ? 1 : 0);
    }

    private Result change(Key key, AtomicOperation operation) {
        Cell.Live live = live(key);
        TypedValue held = live == null ? null : live.value();
        return switch (operation) {
            case AtomicOperation.PermitOperation it -> throw new UnsupportedOperationException(it.toString());
            case AtomicOperation.PutIfAbsent it ->
                held == null ? changed(key, it.value(), it.timeToLiveMillis(), null) : unchanged(live);
            case AtomicOperation.Replace it ->
                held == null ? unchanged(null) : changed(key, it.value(), it.timeToLiveMillis(), null);
            case AtomicOperation.CompareAndSet it ->
                it.expected().equals(held) ? changed(key, it.value(), it.timeToLiveMillis(), null) : unchanged(live);
            case AtomicOperation.CompareAndRemove it ->
                it.expected().equals(held) ? removed(key, null) : unchanged(live);
            case AtomicOperation.GetAndPut it -> changed(key, it.value(), it.timeToLiveMillis(), held);
            case AtomicOperation.Expire it ->
                held == null ? unchanged(null) : changed(key, held, it.timeToLiveMillis(), null);
            case AtomicOperation.GetAndTouch it ->
                held == null ? unchanged(null) : changed(key, held, it.timeToLiveMillis(), held);
            case AtomicOperation.GetAndRemove ignored -> removed(key, held);
            case AtomicOperation.IncrementWithin _ -> unchanged(null);
            case AtomicOperation.Increment it -> {
                long before = held == null ? 0 : Long.parseLong(new String(held.bytes(), StandardCharsets.UTF_8));
                TypedValue sum =
                        TypedValue.string(Long.toString(before + it.delta()).getBytes(StandardCharsets.UTF_8));
                yield changed(key, sum, it.timeToLiveMillis(), sum);
            }
        };
    }

    private Result changed(Key key, TypedValue value, long timeToLiveMillis, @Nullable TypedValue returnedValue) {
        write(key, value, timeToLiveMillis, false);
        return new ClientReply.Changed(
                true, returnedValue, Objects.requireNonNull(cells.get(key)).version());
    }

    private Result removed(Key key, @Nullable TypedValue returnedValue) {
        cells.remove(key);
        return new ClientReply.Changed(true, returnedValue, new Version(++stamps << 16, id));
    }

    private static Result unchanged(Cell.@Nullable Live found) {
        return found == null
                ? new ClientReply.Changed(false, null, null)
                : new ClientReply.Changed(false, found.value(), found.version());
    }

    private Result delete(Key key) {
        cells.remove(key);
        return new ClientReply.Written(new Version(++stamps << 16, id), 2, 2, 0);
    }

    private Result clear(String cache) {
        cells.keySet().removeIf(key -> key.cache().equals(cache));
        return new ClientReply.Written(new Version(++stamps << 16, id), 2, 2, 0);
    }

    /** Stops abruptly, like a killed process. */
    @Override
    public void close() {
        if (group.isShuttingDown()) {
            return;
        }
        resetAll();
        server.close().syncUninterruptibly();
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private final class Inbound extends ChannelInboundHandlerAdapter {

        private @Nullable Peer peer;

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            accepted.incrementAndGet();
            Outbox outbox = new Outbox(ctx.channel(), MessageCodec.forClient(clock), new WireWriter(), 64 << 20);
            peer = new Peer(ctx.channel(), outbox, ConcurrentHashMap.newKeySet());
            peers.add(peer);
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            if (peer != null) {
                peers.remove(peer);
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            Peer from = peer;
            if (from == null) {
                return;
            }
            if (message instanceof Handshake.Hello hello && repliesToHandshake) {
                hellos.add(hello);
                Message customReply = handshakeReply;
                from.reply(
                        customReply == null
                                ? new Handshake.Welcome(
                                        ClusterVersion.SUPPORTED.newest(), "test", id, name, epoch(), null)
                                : customReply);
            } else if (message instanceof ClientRequest request) {
                // A ping gets no reply, so that routing does not depend on the machine's load.
                if (request instanceof ClientRequest.GetRing get && get.isPing()) {
                    return;
                }
                received.add(request);
                reactionTo(request).handle(request, from);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            ctx.close();
        }
    }
}
