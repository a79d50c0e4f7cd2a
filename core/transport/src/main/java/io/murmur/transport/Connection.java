package io.murmur.transport;

import io.murmur.model.Backoff;
import io.murmur.model.Units;
import io.murmur.model.ring.VersionRange;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.protocol.WireCredentials;
import io.murmur.protocol.wire.MessageCodec;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An outbound connection from a client or node to a node. It performs the handshake, and reconnects with exponential
 * backoff and jitter. Each attempt tries all addresses of the host in turn, until one completes the handshake.
 *
 * <p>A working socket is replaced if {@link TrustMonitor} finds its certificates outdated, or if it has fallen back to
 * plaintext. It stays in use until its successor is ready, so the connection remains ready throughout.
 *
 * <p>Confined to its event loop, except for {@link #isReady} and {@link #lastReason}.
 */
public final class Connection implements OutboundConnection {

    private static final long MIN_BACKOFF_MILLIS = 10;
    private static final Backoff BACKOFF = Backoff.doubling(Duration.ofMillis(20), Duration.ofMillis(500));
    private static final long HANDSHAKE_TIMEOUT_MILLIS = 2_000;

    /**
     * The handshake timeout with credentials, because password hashing is deliberately slow. Also used between nodes,
     * because a node cannot choose another peer, and repeated handshakes add to the load of a slow one.
     */
    private static final long SLOW_HANDSHAKE_TIMEOUT_MILLIS = 10_000;

    /** The backoff after an authentication failure, which an early retry is unlikely to fix. */
    private static final Backoff AUTH_FAILURE_BACKOFF = ignored -> Duration.ofSeconds(5);

    /** How often a connection that has fallen back to plaintext tries TLS again. */
    private static final long TLS_RETRY_MILLIS = 10_000;

    /** The maximum time for which a new socket waits until the remote node has read all of the previous one. */
    private static final long MAX_HANDOVER_MILLIS = 500;

    private static final long HANDOVER_POLL_MILLIS = 5;

    /** Separates the write numbers of successive sockets; see {@link #lastWrite}. */
    private static final long WRITES_PER_SOCKET = 1L << 40;

    /** The machine-readable reason why a connection is not ready. */
    public enum FailureKind {
        /** A failure that may resolve itself, for example while a node starts. */
        TRANSIENT,
        /** A certificate was rejected, or only one side uses TLS. The configuration must be fixed. */
        TLS,
        /** The credentials are missing or wrong. */
        CREDENTIALS,
        /** The remote node belongs to a different cluster. */
        OTHER_CLUSTER,
        /** The remote node has detected that the local node runs on a copied data directory. */
        COPIED_IDENTITY,
        /** The remote node is checking whether the local node runs on a copied data directory. */
        DOUBTED_IDENTITY,
        /** The cluster's version is newer than the local node supports. */
        OUTDATED_BUILD
    }

    /** Receives a connection's state changes and messages. */
    public interface Listener {
        /** Called when the handshake has succeeded and messages can be sent, and again if the socket is replaced. */
        void onReady(Handshake.Welcome welcome);

        /** Called when an attempt to replace the socket has failed. The connection stays ready, and tries again. */
        default void onReplacementFailed(String reason) {}

        /**
         * Called when the connection breaks, is rejected or cannot be established. It reconnects unless it was closed
         * locally.
         */
        void onDisconnected(String reason, boolean wasReady);

        /**
         * Called when the remote node is stopping. No more messages can be sent. Call {@link #disconnect} after the
         * outstanding replies have arrived.
         */
        void onGoAway();

        void onMessage(Message message);
    }

    private final String address;
    private final String host;

    /** The name or IP address to connect to. The certificate must name {@link #host}. */
    private final String target;

    private final int port;
    private final ConnectionSettings settings;
    private final Bootstrap bootstrap;
    private final EventLoop loop;
    private final MessageCodec codec;
    private final long maxWaitingBytes;
    private final int senders;
    private final Listener listener;

    private final CompletableFuture<Void> terminated = new CompletableFuture<>();

    /** Cancels the current step towards a connection: the backoff, the preparation or the TCP handshake. */
    private Runnable cancelConnecting = () -> {};

    /** Whether an attempt is between its preparation and the end of its handshake. */
    private boolean isConnecting;

    private long connectStartNanos;

    /** The socket that has completed its handshake most recently, or null if it has closed. */
    private @Nullable Channel channel;

    private @Nullable Outbox outbox;

    /** The offset of the current socket's write numbers. */
    private long firstWrite;

    /** Why the current socket has fallen back to plaintext, or null if it has not. */
    private @Nullable String plaintextReason;

    private volatile boolean ready;
    private volatile String lastReason = "not connected yet";
    private volatile FailureKind failureKind = FailureKind.TRANSIENT;
    private boolean closed;
    private int failures;

    /**
     * Creates a connection without connecting it.
     *
     * @param address the node's address as {@code host:port}, or as {@code host/ip:port} to use only one of the host's
     *     addresses
     * @param maxWaitingBytes the number of unsent bytes above which messages are rejected
     */
    public Connection(
            String address, ConnectionSettings settings, EventLoop loop, long maxWaitingBytes, Listener listener) {
        this(address, settings, loop, maxWaitingBytes, 1, listener);
    }

    /** Creates a connection whose queue limits are multiplied by the number of senders that share it. */
    public Connection(
            String address,
            ConnectionSettings settings,
            EventLoop loop,
            long maxWaitingBytes,
            int senders,
            Listener listener) {
        this.senders = senders;
        int colon = address.lastIndexOf(':');
        this.address = address;
        int slash = address.indexOf('/');
        this.host = address.substring(0, slash < 0 ? colon : slash);
        this.target = address.substring(slash + 1, colon);
        this.port = Integer.parseInt(address.substring(colon + 1));
        this.settings = settings;
        this.loop = loop;
        this.codec = settings.codec().apply(settings.clock());
        this.maxWaitingBytes = maxWaitingBytes;
        this.listener = listener;
        this.bootstrap = settings.bootstrap().clone().group(loop);
    }

    /** Returns the host as it appears in a certificate, without the brackets of an IPv6 address. */
    private String bareHost() {
        return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public boolean isReady() {
        return ready;
    }

    /**
     * Returns whether the connection is ready but the remote host has
     * {@linkplain Transport#isUnresponsive stopped acknowledging} TCP segments.
     */
    public boolean isUnresponsive() {
        return ready && channel != null && Transport.isUnresponsive(channel);
    }

    /** Returns a human-readable reason why the connection is not ready. */
    @Override
    public String lastReason() {
        return lastReason;
    }

    /** Returns the category of {@link #lastReason}. */
    @Override
    public FailureKind failureKind() {
        return failureKind;
    }

    /** Returns why TLS has failed if the connection has fallen back to plaintext, otherwise null. */
    public @Nullable String plaintextReason() {
        return plaintextReason;
    }

    /** Starts connecting, unless the connection is already established, connecting or closed. */
    @Override
    public void connect() {
        if (channel == null) {
            startAttempt();
        }
    }

    private void startAttempt() {
        if (closed || isConnecting) {
            return;
        }
        cancelConnecting.run();
        isConnecting = true;
        connectStartNanos = System.nanoTime();
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(target);
        if (settings.credentials() == null && literal != null) {
            new Attempt(List.of(literal), null).tryNextAddress();
        } else {
            Thread preparing =
                    Thread.ofPlatform().name("connect " + address).daemon().unstarted(this::prepare);
            cancelConnecting = preparing::interrupt;
            preparing.start();
        }
    }

    /** Resolves the host and fetches the credentials. Both can block, so this must not run on the event loop. */
    private void prepare() {
        List<InetAddress> found = Addresses.resolve(target);
        if (found.isEmpty()) {
            resume(() -> onAttemptFailed("unknown host " + host, FailureKind.TRANSIENT));
            return;
        }
        try {
            Callable<WireCredentials> provider = settings.credentials();
            WireCredentials fetched = provider == null ? null : provider.call();
            resume(() -> new Attempt(found, fetched).tryNextAddress());
        } catch (Exception | Error e) {
            resume(() -> onAttemptFailed("the credentials provider failed: " + describe(e), FailureKind.TRANSIENT));
        }
    }

    private void resume(Runnable step) {
        try {
            loop.execute(() -> {
                if (!closed) {
                    step.run();
                }
            });
        } catch (RejectedExecutionException e) {
            // The event loop has shut down, which closed all its connections.
            lastReason = "closed";
        }
    }

    private static String describe(Throwable cause) {
        String message = cause.getMessage();
        return message == null ? cause.getClass().getSimpleName() : message;
    }

    /** Queues a message. Returns false, and sends nothing, if the connection is not ready or its queue is full. */
    @Override
    public boolean send(Message message) {
        Outbox out = outbox;
        return ready && out != null && out.send(message);
    }

    /** Returns the encoded size of the message that {@link #send} has just queued. */
    public int lastMessageBytes() {
        return outbox == null ? 0 : outbox.lastMessageBytes();
    }

    /** Returns whether a message would be queued behind a large message with the same key. */
    public boolean wouldDelay(Message message) {
        return outbox != null && outbox.wouldDelay(message);
    }

    /** Returns the sequence number of the socket write that carries the last message; see {@link #mayHaveBeenSent}. */
    @Override
    public long lastWrite() {
        return outbox == null ? 0 : firstWrite + outbox.lastWrite();
    }

    /**
     * Returns whether any byte of a write may have reached the remote node. Valid until {@link Listener#onDisconnected}
     * returns.
     */
    @Override
    public boolean mayHaveBeenSent(long write) {
        return outbox != null && (write < firstWrite || outbox.mayHaveBeenSent(write - firstWrite));
    }

    /** Returns the number of bytes that have not yet been written to the socket. */
    public long waitingBytes() {
        Outbox out = outbox;
        return out == null ? 0 : out.waitingBytes();
    }

    /** Closes the socket. The connection then reconnects as it does after a failure. */
    @Override
    public void disconnect() {
        ready = false;
        if (channel != null) {
            channel.close();
        }
    }

    /** Writes the queued messages to the socket now, instead of in a later task. */
    public void flush() {
        if (outbox != null) {
            outbox.flush();
        }
    }

    /** Closes the connection permanently, and cancels its timers. */
    @Override
    public void close() {
        closed = true;
        cancelConnecting.run();
        if (channel == null) {
            terminated.complete(null);
        }
        disconnect();
    }

    /** Returns a future that completes after {@link #close}, once the listener has been notified of the lost socket. */
    @Override
    public CompletableFuture<Void> terminated() {
        return terminated;
    }

    private void onAttemptFailed(String reason, FailureKind kind) {
        isConnecting = false;
        cancelConnecting = () -> {};
        if (channel == null) {
            onDisconnected(reason, kind);
        } else if (!closed) {
            scheduleAttempt(plaintextReason == null ? backoffMillis(kind) : TLS_RETRY_MILLIS);
            listener.onReplacementFailed(reason);
        }
    }

    private void onDisconnected(String reason, FailureKind kind) {
        failureKind = kind;
        lastReason = reason;
        boolean wasReady = ready;
        ready = false;
        channel = null;
        if (!closed && !isConnecting) {
            scheduleAttempt(backoffMillis(kind));
        }
        listener.onDisconnected(reason, wasReady);
        outbox = null;
        if (closed) {
            terminated.complete(null);
        }
    }

    private long backoffMillis(FailureKind kind) {
        boolean isAuthFailure = kind == FailureKind.CREDENTIALS;
        long jittered = (isAuthFailure ? AUTH_FAILURE_BACKOFF : BACKOFF)
                .withJitter(ThreadLocalRandom.current())
                .after(failures)
                .toMillis();
        if (!isAuthFailure) {
            failures++;
        }
        // Count the failed attempt's duration towards the backoff, to reconnect quickly after a network partition.
        long spent = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - connectStartNanos);
        return Math.max(MIN_BACKOFF_MILLIS, jittered - spent);
    }

    private void scheduleAttempt(long millis) {
        cancelConnecting.run();
        ScheduledFuture<?> retry = loop.schedule(this::startAttempt, millis, TimeUnit.MILLISECONDS);
        cancelConnecting = () -> retry.cancel(false);
    }

    private void scheduleWhileOpen(Channel socket, Runnable task, long millis) {
        ScheduledFuture<?> timer = loop.schedule(task, millis, TimeUnit.MILLISECONDS);
        socket.closeFuture().addListener(ignored -> timer.cancel(false));
    }

    /** Asks the remote node to close a replaced socket after it has read all earlier messages. */
    private void sendLastMessage(Channel replaced, Outbox queue) {
        if (queue.largeMessageBytes() > 0) {
            // A small message would overtake the large ones.
            scheduleWhileOpen(replaced, () -> sendLastMessage(replaced, queue), HANDOVER_POLL_MILLIS);
        } else {
            queue.send(new Handshake.GoAway());
        }
    }

    /** One pass over the addresses of the host. */
    private final class Attempt {

        private final Iterator<InetAddress> addresses;
        private final @Nullable WireCredentials credentials;
        private @Nullable String reportedReason;
        private FailureKind reportedKind = FailureKind.TRANSIENT;

        Attempt(List<InetAddress> addresses, @Nullable WireCredentials credentials) {
            this.addresses = addresses.iterator();
            this.credentials = credentials;
        }

        void tryNextAddress() {
            new Socket(this, new InetSocketAddress(addresses.next(), port), credentials, null).open();
        }

        /** Continues with the next address. After the last one, reports a permanent failure, or else the first. */
        void onFailure(String reason, FailureKind kind) {
            if (reportedReason == null || kind != FailureKind.TRANSIENT) {
                reportedReason = reason;
                reportedKind = kind;
            }
            if (addresses.hasNext() && !closed && kind != FailureKind.CREDENTIALS) {
                tryNextAddress();
            } else {
                onAttemptFailed(reportedReason, reportedKind);
            }
        }
    }

    /** The TCP connection to one address. */
    private final class Socket extends ChannelInboundHandlerAdapter {

        private final Attempt attempt;
        private final InetSocketAddress remote;
        private final @Nullable WireCredentials credentials;
        private final @Nullable ClientTlsFactory tls;

        /** Why the preceding attempt with TLS has failed, or null if this attempt is no fallback to plaintext. */
        private final @Nullable String fallbackReason;

        private @Nullable Outbox queue;
        private String reason = "closed by the other side";
        private FailureKind kind = FailureKind.TRANSIENT;
        private boolean secured;
        private boolean hasTlsFailed;
        private boolean isHandshakeComplete;
        private boolean isClosing;

        Socket(
                Attempt attempt,
                InetSocketAddress remote,
                @Nullable WireCredentials credentials,
                @Nullable String fallbackReason) {
            this.attempt = attempt;
            this.remote = remote;
            this.credentials = credentials;
            this.fallbackReason = fallbackReason;
            this.tls = fallbackReason == null ? settings.tls() : null;
            this.secured = tls == null;
        }

        void open() {
            ChannelFuture connecting = bootstrap
                    .clone()
                    .handler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel fresh) {
                            Transport.enableDeadPeerDetection(fresh);
                            if (tls != null) {
                                fresh.pipeline().addLast(tls.handler(fresh, bareHost(), port));
                            }
                            fresh.pipeline().addLast(new FrameDecoder(codec, codec.maxBodyBytes()), Socket.this);
                        }
                    })
                    .connect(remote);
            cancelConnecting = () -> connecting.channel().close();
            connecting.addListener(future -> {
                if (!future.isSuccess()) {
                    attempt.onFailure(describe(future.cause()), FailureKind.TRANSIENT);
                }
            });
        }

        @Override
        public void channelActive(ChannelHandlerContext ctx) {
            if (closed) {
                ctx.close();
                return;
            }
            queue = new Outbox(ctx.channel(), codec, settings.scratch(), maxWaitingBytes, senders);
            // With TLS, the Hello is sent only after the server's certificate has been verified.
            Handshake.Hello hello = settings.hello().get();
            if (credentials != null) {
                hello = new Handshake.Hello(
                        hello.versions(), hello.cluster(), hello.node(), hello.name(), credentials, null);
            }
            queue.send(hello);
            // After a failure, the node may be working through the handshakes of all its clients.
            long tlsMillis = hello.node() == null && (tls == null || failures == 0)
                    ? HANDSHAKE_TIMEOUT_MILLIS
                    : SLOW_HANDSHAKE_TIMEOUT_MILLIS;
            scheduleWhileOpen(ctx.channel(), () -> checkTlsTimeout(ctx, tlsMillis), tlsMillis);
            long millis = hello.credentials() == null ? tlsMillis : SLOW_HANDSHAKE_TIMEOUT_MILLIS;
            scheduleWhileOpen(ctx.channel(), () -> checkHandshakeTimeout(ctx, millis), millis);
        }

        private boolean isCurrent(ChannelHandlerContext ctx) {
            return ctx.channel().equals(channel);
        }

        /** Makes this socket the current one after a successful handshake. */
        private void establish(Channel socket, Handshake.Welcome welcome) {
            Outbox fresh = Objects.requireNonNull(queue);
            if (channel != null && outbox != null) {
                takeOver(channel, outbox, socket, fresh);
            }
            isHandshakeComplete = true;
            isConnecting = false;
            cancelConnecting = () -> {};
            channel = socket;
            outbox = fresh;
            plaintextReason = fallbackReason;
            ready = true;
            failures = 0;
            if (fallbackReason != null) {
                scheduleAttempt(TLS_RETRY_MILLIS);
            }
            listener.onReady(welcome);
        }

        /**
         * Retires the previous socket without losing messages. A client still receives replies on it. A node does not,
         * but must keep its messages in order.
         */
        private void takeOver(Channel replaced, Outbox replacedQueue, Channel socket, Outbox fresh) {
            firstWrite += WRITES_PER_SOCKET;
            scheduleWhileOpen(replaced, replaced::close, TimeUnit.SECONDS.toMillis(TrustMonitor.GRACE_SECONDS));
            socket.closeFuture().addListener(ignored -> replaced.close());
            if (settings.hello().get().node() != null) {
                fresh.hold();
                replaced.closeFuture().addListener(ignored -> fresh.release());
                scheduleWhileOpen(replaced, fresh::release, MAX_HANDOVER_MILLIS);
                sendLastMessage(replaced, replacedQueue);
            }
        }

        private void checkTlsTimeout(ChannelHandlerContext ctx, long millis) {
            if (!secured) {
                String detail = "it did not answer the TLS handshake within " + Units.millis(millis);
                closeWithReason(ctx, detail + "; check that TLS is enabled on that port", FailureKind.TRANSIENT);
            }
        }

        /**
         * Closes the connection if the handshake is incomplete. This also happens on a Redis or HTTP port, which waits
         * for a line ending.
         */
        private void checkHandshakeTimeout(ChannelHandlerContext ctx, long millis) {
            if (!isHandshakeComplete) {
                String detail = "no handshake reply within " + Units.millis(millis)
                        + ": unless the node is stalled, this is probably the wrong port; ";
                closeWithReason(ctx, detail + FrameDecoder.PORT_ADVICE, FailureKind.TRANSIENT);
            }
        }

        /** Closes the connection. Only the first reason is recorded, because later errors result from it. */
        private void closeWithReason(ChannelHandlerContext ctx, String detail, FailureKind failureKind) {
            if (!isClosing) {
                isClosing = true;
                reason = detail;
                kind = failureKind;
                ctx.close();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof Handshake.Welcome && (isHandshakeComplete || isClosing || closed)) {
                closeWithReason(ctx, "unexpected handshake reply", FailureKind.TRANSIENT);
            } else if (message instanceof Handshake.Welcome welcome
                    && !versions().contains(welcome.protocol())) {
                closeWithReason(
                        ctx,
                        "it speaks protocol version " + welcome.protocol() + ", not " + versions(),
                        FailureKind.TRANSIENT);
            } else if (message instanceof Handshake.Welcome welcome) {
                String rejection = settings.welcomeValidator().apply(welcome);
                if (rejection != null) {
                    reject(ctx, rejection);
                    return;
                }
                establish(ctx.channel(), welcome);
            } else if (message instanceof Handshake.Rejected rejected) {
                closeWithReason(
                        ctx,
                        rejected.reason(),
                        switch (rejected.cause()) {
                            case OTHER -> FailureKind.TRANSIENT;
                            case NOT_AUTHENTICATED -> FailureKind.CREDENTIALS;
                            case OTHER_CLUSTER -> FailureKind.OTHER_CLUSTER;
                            case COPIED_IDENTITY -> FailureKind.COPIED_IDENTITY;
                            case DOUBTED_IDENTITY -> FailureKind.DOUBTED_IDENTITY;
                            case OUTDATED_BUILD -> FailureKind.OUTDATED_BUILD;
                        });
            } else if (message instanceof Handshake.GoAway) {
                if (isCurrent(ctx)) {
                    reason = tls == null ? "it is stopping" : "it is stopping, or no longer trusts our certificate";
                    ready = false;
                    listener.onGoAway();
                }
            } else if (message instanceof Handshake.Hello) {
                closeWithReason(ctx, "unexpected handshake reply; " + FrameDecoder.PORT_ADVICE, FailureKind.TRANSIENT);
            } else if (isHandshakeComplete) {
                listener.onMessage((Message) message);
            }
        }

        private VersionRange versions() {
            return settings.hello().get().versions();
        }

        /** Rejects a node of another cluster and sends it the reason, because its operator may need to act. */
        private void reject(ChannelHandlerContext ctx, String detail) {
            if (queue != null) {
                queue.send(new Handshake.Rejected(detail, Handshake.Cause.OTHER_CLUSTER));
                queue.flush();
            }
            ctx.executor().execute(() -> closeWithReason(ctx, detail, FailureKind.OTHER_CLUSTER));
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (event instanceof SslHandshakeCompletionEvent handshake) {
                if (handshake.isSuccess()) {
                    secured = true;
                } else {
                    failed(ctx, TlsFailure.ofHandshake(handshake.cause()));
                }
            } else if (event instanceof TrustMonitor.Event outdated) {
                onOutdated(ctx, outdated);
            }
        }

        private void onOutdated(ChannelHandlerContext ctx, TrustMonitor.Event event) {
            if (!isHandshakeComplete) {
                closeWithReason(ctx, "the certificates changed during the handshake", FailureKind.TRANSIENT);
            } else if (isCurrent(ctx)) {
                if (event == TrustMonitor.Event.DISTRUSTED) {
                    reason = TrustMonitor.DISTRUSTED_REASON;
                }
                startAttempt();
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
            TlsFailure failure = TlsFailure.of(cause);
            if (failure == null) {
                closeWithReason(ctx, describe(cause), FailureKind.TRANSIENT);
            } else {
                failed(ctx, failure);
            }
        }

        private void failed(ChannelHandlerContext ctx, TlsFailure failure) {
            hasTlsFailed = true;
            closeWithReason(ctx, failure.reason(), failure.isPermanent() ? FailureKind.TLS : FailureKind.TRANSIENT);
        }

        @Override
        public void channelInactive(ChannelHandlerContext ctx) {
            if (isCurrent(ctx)) {
                onDisconnected(reason, kind);
            } else if (!isHandshakeComplete && mayFallBack()) {
                new Socket(attempt, remote, null, reason).open();
            } else if (!isHandshakeComplete) {
                attempt.onFailure(fallbackReason == null ? reason : reason + "; with TLS: " + fallbackReason, kind);
            }
        }

        private boolean mayFallBack() {
            return hasTlsFailed
                    && tls != null
                    && tls.allowsPlaintext()
                    && credentials == null
                    && channel == null
                    && !closed;
        }
    }
}
