package io.murmur.redis.server;

import io.murmur.model.CacheSettings;
import io.murmur.model.Limits;
import io.murmur.redis.backend.ChangeBackend;
import io.murmur.redis.command.CommandRights;
import io.murmur.redis.command.Commands;
import io.murmur.redis.monitor.Statistics;
import io.murmur.redis.pubsub.Channels;
import io.murmur.redis.pubsub.Clients;
import io.murmur.redis.pubsub.KeyTracking;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.RequestDecoder;
import io.murmur.redis.session.ClientLine;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Transaction;
import io.murmur.security.Listening;
import io.murmur.security.RefusalLog;
import io.murmur.security.Security;
import io.murmur.transport.AcceptLimit;
import io.murmur.transport.ByteBudget;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.LongWrite;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The port for Redis clients: who may come in, how many, and what is known of the connections. From any thread. */
public final class RespServer implements Clients {

    private static final Logger LOG = LoggerFactory.getLogger(RespServer.class);

    /** Where security is on: whoever has not said who it is by then is closed. */
    static final int STRANGER_SECONDS = 10;

    private static final WriteBufferWaterMark WATER_MARKS = new WriteBufferWaterMark(256 << 10, 1 << 20);

    /**
     * Longer than most networks fail. A client whose connection this node had given up on would lose a command or two when the network is back:
     * Redis does not give up on it, so that clients do not expect it.
     */
    private static final int SILENCE_SECONDS = 60;

    /** Clients ask for the new map as soon as they are sent on. But Lettuce asks once in 5 s at most, and `docker stop` kills after 10 s. */
    private static final int REDIRECT_SECONDS = 8;

    private static final long LOOK_NANOS = 5_000_000;

    /** As many as Redis takes. */
    private static final int MAX_WORDS = 1 << 20;

    /** Some of the largest values, or many small ones. */
    private static final long REQUEST_BYTES = 64 << 20;

    /** Answers may take more than requests: most are values that are in memory anyway. */
    private static final int ANSWER_SHARE = 2;

    private static final Reply NO_ROOM_FOR_ANSWER = Reply.error(
            "TRYAGAIN overloaded: too many long answers of this node wait to be read by their clients; nothing was done");

    /** What is queued since MULTI may take such a part of the room for long requests. */
    private static final int QUEUE_PART = 4;

    /** What the port asks of the node; from any thread, at once. */
    public interface Host extends CommandRights.CacheLookup {

        /** Who listens to what. */
        Channels channels();

        /** What tells of changes to keys. */
        ChangeBackend tracker();

        /** The cache of whoever has not chosen another. */
        CacheSettings cache();

        @Override
        default CacheSettings cacheOf(ClientSession session, byte[] key) {
            return session.cache();
        }

        /** The longest value. */
        int maxValueBytes();

        /** Why keys cannot be served, or null when they can. */
        @Nullable
        String notReadyBecause();

        /**
         * A session is about to read these keys, one after another: what is in memory may be brought near meanwhile. On the session's loop;
         * without effect on anything but the time it takes.
         */
        default void expect(ClientSession session, List<byte[]> keys) {}
    }

    /** Binds a port. */
    public interface Binding {
        Channel bind(ServerBootstrap bootstrap) throws IOException;
    }

    private final Host host;
    private final Commands commands;
    private final Statistics statistics;
    private final @Nullable Security security;
    private final IntSupplier maxConnections;
    private final ByteBudget requestBytes;
    private final ClientBuffers buffers;
    private final Transaction.Room queueRoom;
    private final Pauses pauses;
    private final Redirects redirects = new Redirects();
    private final KeyTracking tracking;
    private final LongAdder answerBytes = new LongAdder();
    private final RefusalLog refusals = new RefusalLog(LOG, System::nanoTime);
    private final Map<Long, RespConnection> connections = new ConcurrentHashMap<>();
    private final AtomicInteger count = new AtomicInteger();
    private final AtomicLong lastId = new AtomicLong();
    private volatile @Nullable Channel listening;
    private volatile boolean isDraining;

    /**
     * @param security null where whoever comes may come in
     * @param requestBytes room for long requests until they are answered, for all who need some
     * @param pauses of this process
     */
    public RespServer(
            Host host,
            Commands commands,
            Statistics statistics,
            @Nullable Security security,
            IntSupplier maxConnections,
            ByteBudget requestBytes,
            ClientBuffers buffers,
            Pauses pauses) {
        this.host = host;
        this.commands = commands;
        this.statistics = statistics;
        this.security = security;
        this.maxConnections = maxConnections;
        this.requestBytes = requestBytes;
        this.buffers = buffers;
        this.queueRoom = new Transaction.Room(requestBytes.allBytes() / QUEUE_PART);
        this.pauses = pauses;
        this.tracking = new KeyTracking(host.tracker(), this, host::cacheOf);
    }

    /**
     * Binds the port; connections are spread over the loops.
     *
     * @param opened is told of each connection
     */
    public void listen(EventLoopGroup acceptor, EventLoopGroup loops, Consumer<Channel> opened, Binding binding)
            throws IOException {
        Channel port = binding.bind(Listening.bootstrap(
                        acceptor, new ClientLoops(loops), WATER_MARKS, SILENCE_SECONDS, security, channel -> {
                            channel.pipeline().addLast(connection(channel));
                            opened.accept(channel);
                        })
                .handler(new AcceptLimit(maxConnections))
                .childOption(ChannelOption.MESSAGE_SIZE_ESTIMATOR, () -> RespServer::sizeOf)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true));
        listening = port;
        long everyNanos = Pauses.LOOK.toNanos();
        port.eventLoop()
                .scheduleWithFixedDelay(
                        () -> pauses.lastEnd(System.nanoTime()), everyNanos, everyNanos, TimeUnit.NANOSECONDS);
    }

    /** Returns the size of a write. Netty's default counts a long value as 0, so it would never reach the water marks. */
    private static int sizeOf(Object write) {
        return write instanceof LongWrite value ? (int) value.count() : ((ByteBuf) write).readableBytes();
    }

    /** A connection's handler. */
    RespConnection connection(Channel channel) {
        return new RespConnection(this, lastId.incrementAndGet(), channel);
    }

    /** The port; null where none is open. */
    public @Nullable Channel listening() {
        return listening;
    }

    /** Where it listens, 0 where it does not. */
    public int port() {
        Channel port = listening;
        return port != null && port.localAddress() instanceof InetSocketAddress address ? address.getPort() : 0;
    }

    Host host() {
        return host;
    }

    Commands commands() {
        return commands;
    }

    public Statistics statistics() {
        return statistics;
    }

    @Nullable
    Security security() {
        return security;
    }

    /** Bytes of long answers that wait for their clients to read them, of all connections. */
    LongAdder answerBytes() {
        return answerBytes;
    }

    /** Returns the reply to a read, or an error if there is no memory to buffer it. */
    Reply admit(Reply answer) {
        long bytes = answer instanceof Reply.Bulk bulk ? bulk.bytes().length : 0;
        if (answer instanceof Reply.Items items) {
            bytes = ReplyWriter.bytesOf(items);
        }
        if (bytes <= RequestDecoder.FIRST_PART) {
            return answer;
        }
        // Buffers can be twice the size of their content. Exceeding their limit would disconnect other clients too.
        long maxBytes = buffers.maxBytes() / 2;
        if (bytes > maxBytes && ReplyWriter.wireBytesOf(answer) > maxBytes) {
            return Reply.error("ERR the reply exceeds " + maxBytes + " bytes; read less at once, or raise -Xmx");
        }
        return acceptsLongReplies() ? answer : NO_ROOM_FOR_ANSWER;
    }

    boolean acceptsLongReplies() {
        return answerBytes.sum() <= ANSWER_SHARE * requestBytes.allBytes();
    }

    /** Room for what all clients have queued since MULTI. */
    Transaction.Room queueRoom() {
        return queueRoom;
    }

    ByteBudget requestBytes() {
        return requestBytes;
    }

    ClientBuffers buffers() {
        return buffers;
    }

    Pauses pauses() {
        return pauses;
    }

    /** Where clients go when this node stops. */
    public Redirects redirects() {
        return redirects;
    }

    /** What a request may come to: no more than there is room for in all, unless one value is as long. */
    RequestDecoder.Bounds boundsOf(ClientSession session) {
        return security != null && session.user() == null
                ? RequestDecoder.Bounds.OF_STRANGERS
                : new RequestDecoder.Bounds(
                        MAX_WORDS,
                        Math.max(host.maxValueBytes(), Limits.KEY_CEILING_BYTES),
                        Math.min(REQUEST_BYTES, Math.max(requestBytes.allBytes(), host.maxValueBytes() + (1 << 20))));
    }

    /** How a new connection is met. */
    enum Reception {
        WELCOME,
        ONE_TOO_MANY,
        STOPPING
    }

    Reception opened(RespConnection connection) {
        connections.put(connection.session().id(), connection);
        boolean isOneTooMany = count.incrementAndGet() > maxCount();
        if (isOneTooMany || isDraining) {
            statistics.refused();
            return isDraining ? Reception.STOPPING : Reception.ONE_TOO_MANY;
        }
        statistics.opened();
        return Reception.WELCOME;
    }

    void closed(RespConnection connection) {
        if (connections.remove(connection.session().id(), connection)) {
            count.decrementAndGet();
        }
    }

    /** Tells the operator of something odd, unless it is too often. */
    void note(String line) {
        refusals.note("the port for Redis clients: " + line);
    }

    /** Who is connected may now do what the users' file says now. */
    public void usersChanged() {
        connections.values().forEach(RespConnection::reviewUser);
    }

    /** How many connections there are, those that are ending included. */
    public int count() {
        return count.get();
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
        return security == null ? name.equals("default") : security.users().named(name) != null;
    }

    @Override
    public CompletableFuture<Collection<ClientLine>> seen() {
        Map<Long, ClientLine> lines = Collections.synchronizedMap(new TreeMap<>());
        CompletableFuture<?>[] asked = connections.values().stream()
                .map(connection -> CompletableFuture.runAsync(
                        () -> {
                            if (connection.isOpen()) {
                                lines.put(connection.session().id(), connection.seen());
                            }
                        },
                        connection.session().loop()))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(asked).thenApply(ignored -> lines.values());
    }

    @Override
    public void each(Consumer<ClientSession> what) {
        connections.values().forEach(connection -> {
            ClientSession session = connection.session();
            session.loop().execute(() -> what.accept(session));
        });
    }

    @Override
    public boolean kill(long id) {
        RespConnection connection = connections.get(id);
        if (connection != null) {
            connection.end();
        }
        return connection != null;
    }

    /**
     * Sends clients that route by themselves to other nodes, until they come no more, for {@value #REDIRECT_SECONDS} s at most. Then takes no new connections, and ends
     * those there are once they have their answers. Blocks.
     *
     * @param perSlot where clients are to go, {@code host:port}; empty where there is no other node
     */
    public void drain(List<String> perSlot) {
        redirects.sendTo(perSlot);
        long start = System.nanoTime();
        while (areStillComing(System.nanoTime(), System.nanoTime() - start)) {
            LockSupport.parkNanos(LOOK_NANOS);
        }
        isDraining = true;
        Channel port = listening;
        if (port != null) {
            port.close().awaitUninterruptibly();
        }
        connections.values().forEach(RespConnection::end);
    }

    /**
     * Returns whether clients that route by themselves have yet to find their new way, or some have just come and may be about to ask for it.
     *
     * @param sinceNanos for how long clients have been sent on
     */
    boolean areStillComing(long nowNanos, long sinceNanos) {
        if (sinceNanos >= TimeUnit.SECONDS.toNanos(REDIRECT_SECONDS)) {
            return false;
        }
        boolean doAnyRoute = false;
        boolean areAnyYetToAsk = false;
        for (RespConnection client : connections.values()) {
            if (client.way().isStillComing(nowNanos, sinceNanos)) {
                return true;
            }
            doAnyRoute |= client.way().isRouted();
            areAnyYetToAsk |= client.isYetToAsk(nowNanos);
        }
        return doAnyRoute && areAnyYetToAsk;
    }

    /** Whether any connection has yet to give its last answers. */
    public boolean isAnswering() {
        return connections.values().stream().anyMatch(connection -> !connection.hasSaidAll());
    }

    /** Ends whoever is left. */
    public void closeConnections() {
        connections.values().forEach(RespConnection::kill);
    }
}
