package io.murmur.node.net;

import com.google.common.base.Ascii;
import io.murmur.engine.Receiver;
import io.murmur.model.NodeId;
import io.murmur.model.PrintableText;
import io.murmur.model.Units;
import io.murmur.node.pubsub.TopicConnection;
import io.murmur.peer.PeerMessage;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.protocol.WireCredentials;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.security.Authenticator;
import io.murmur.security.FairQueue;
import io.murmur.security.InsecureClients;
import io.murmur.security.Security;
import io.murmur.security.TlsDetector;
import io.murmur.security.User;
import io.murmur.security.audit.Actor;
import io.murmur.security.audit.AuditEvent;
import io.murmur.transport.Addresses;
import io.murmur.transport.Outbox;
import io.murmur.transport.Tls;
import io.murmur.transport.TlsFailure;
import io.murmur.transport.TrustMonitor;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one inbound connection from a client or another node. Requires a timely handshake, limits the size and number
 * of requests, and stops reading when the remote side does not consume its replies. A protocol violation closes only
 * this connection (invariant 9).
 */
final class ServerConnection extends ChannelInboundHandlerAdapter {

    private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);

    /** As long as a connecting node waits. Its repeated attempts would make a slow node still slower. */
    private static final long HANDSHAKE_TIMEOUT_SECONDS = 10;

    private static final int MAX_DESCRIBED_NAME_LENGTH = 64;

    private final Server server;
    private final Receiver receiver;
    private final Function<TopicConnection.Client, TopicConnection> topics;
    private volatile @Nullable Channel channel;
    private @Nullable Outbox outbox;
    private @Nullable ScheduledFuture<?> handshakeTimeout;
    private volatile @Nullable NodeId peer;

    /** The most recent handshake received. */
    private Handshake.@Nullable Hello lastHello;

    private @Nullable User user;
    private volatile Stage stage = Stage.AWAITING_HANDSHAKE;
    private String name = "";
    private long sinceNanos;

    /** The time for which the TLS handshake, or another one from the same host, has waited for this node. */
    private long queuedSeconds;

    /** The request handler of an accepted client. Null before the handshake, and for nodes. */
    private @Nullable ClientCalls calls;

    private enum Stage {
        /** Waiting for the protocol handshake, which follows the TLS handshake if security is on. */
        AWAITING_HANDSHAKE,
        /** The client's credentials or the node's identity are being verified. */
        AUTHENTICATING,
        ESTABLISHED,
        /** The connection is closing, and further messages are ignored. */
        CLOSING
    }

    ServerConnection(Server server, Receiver receiver, Function<TopicConnection.Client, TopicConnection> topics) {
        this.topics = topics;
        this.server = server;
        this.receiver = receiver;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        channel = ctx.channel();
        sinceNanos = server.clock().monotonicNanos();
        outbox = server.outbox(ctx.channel());
        handshakeTimeout =
                ctx.executor().scheduleWithFixedDelay(() -> checkHandshakeTimeout(ctx), 1, 1, TimeUnit.SECONDS);
        server.opened(this);
    }

    /**
     * Closes the connection if its handshake is overdue, not counting its host's time in this node's queue. The timeout
     * is short and absolute at the connection limit, because another node may be waiting to connect.
     */
    private void checkHandshakeTimeout(ChannelHandlerContext ctx) {
        long seconds = server.isFull() ? 1 : HANDSHAKE_TIMEOUT_SECONDS;
        if (!server.isFull() && FairQueue.isHostWaiting(ctx.channel())) {
            queuedSeconds++;
        } else if (ageNanos() >= TimeUnit.SECONDS.toNanos(server.isFull() ? seconds : seconds + queuedSeconds)) {
            server.logRejection(
                    Addresses.host(ctx.channel()), "no handshake received within " + Units.seconds(seconds));
            ctx.close();
        }
    }

    /** Asks an accepted client to stop sending requests, and to disconnect after its last reply. Thread-safe. */
    void sendShutdownNotice() {
        Channel currentChannel = channel;
        if (currentChannel != null) {
            currentChannel.eventLoop().execute(() -> {
                Outbox out = outbox;
                if (stage == Stage.ESTABLISHED && peer == null && out != null) {
                    out.send(new Handshake.GoAway());
                }
            });
        }
    }

    /** Returns whether this is a client connection with a completed handshake. Thread-safe. */
    boolean isClient() {
        return stage == Stage.ESTABLISHED && peer == null;
    }

    boolean isInHandshake() {
        return stage.compareTo(Stage.ESTABLISHED) < 0;
    }

    /** Returns the channel, or an empty stream if it is not active yet. */
    Stream<Channel> channel() {
        return Stream.ofNullable(channel);
    }

    /** Closes the connection and blocks until it is closed. Never call it on an event loop. */
    void close() {
        Channel open = channel;
        if (open != null) {
            open.close().awaitUninterruptibly();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        cancelHandshakeTimeout();
        server.closed(this);
        if (calls != null) {
            calls.close();
        }
        stage = Stage.CLOSING;
        NodeId node = peer;
        if (node != null) {
            server.closed(node, this);
        }
    }

    private long ageNanos() {
        return server.clock().monotonicNanos() - sinceNanos;
    }

    private void cancelHandshakeTimeout() {
        if (handshakeTimeout != null) {
            handshakeTimeout.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object read) {
        NodeId node = peer;
        ClientCalls clientCalls = calls;
        if (read instanceof ClientRequest request && stage == Stage.ESTABLISHED && clientCalls != null) {
            clientCalls.submit(request, user);
            return;
        }
        switch ((Message) read) {
            case Message ignored
            when stage == Stage.CLOSING -> LOG.trace("ignoring a message on a closing connection: {}", ignored);
            case Handshake.Hello hello
            when hello.node() != null && server.isIsolated() -> abort(ctx, "this node is isolated");
            case Message first when stage == Stage.AWAITING_HANDSHAKE -> handleHandshake(ctx, first);
            case Message unexpected
            when stage == Stage.AUTHENTICATING -> abort(ctx, "received a message before the handshake completed");
            case ClientRequest unexpected -> abort(ctx, "a node sent a client request");
            case ClientReply unexpected -> abort(ctx, "received an unexpected client reply");
            case Handshake.Hello again
            when node != null && node.equals(again.node()) -> {
                lastHello = again;
                revalidatePeer();
            }
            case Handshake.Rejected rejection -> onRejectedByPeer(ctx, rejection);
            case Handshake.GoAway last when node != null -> abort(ctx, "the node has replaced this connection");
            case Handshake unexpected -> abort(ctx, "received a second handshake");
            // Drop peer requests until this node has a ring. The protocol tolerates message loss.
            case Message.Request early
            when node != null && !server.hasRing() ->
                LOG.debug("dropping a request because there is no ring yet: {}", early);
            case Message fromPeer when node != null -> receiver.receive(node, fromPeer);
            case Message unexpected ->
                abort(ctx, "received an unexpected " + unexpected.getClass().getSimpleName());
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (calls != null) {
            calls.flushReads(user);
        }
        ctx.fireChannelReadComplete();
    }

    private void handleHandshake(ChannelHandlerContext ctx, Message message) {
        if (!(message instanceof Handshake.Hello received)) {
            abort(ctx, "the first message was not a handshake");
            return;
        }
        cancelHandshakeTimeout();
        Handshake.Hello hello = new Handshake.Hello(
                received.versions(),
                PrintableText.line(received.cluster()),
                received.node(),
                PrintableText.line(received.name()),
                received.credentials(),
                received.claim());
        Security security = server.security();
        if (security == null && hello.credentials() == null) {
            admit(ctx, hello);
        } else if (security == null) {
            rejectLogin(ctx, hello, notAuthenticated("security is off on this node, so it has no users or tokens"));
        } else if (hello.node() != null) {
            String rejection = security.authenticatePeer(ctx.channel());
            if (rejection == null) {
                admit(ctx, hello);
            } else {
                rejectLogin(ctx, hello, new Handshake.Rejected(rejection));
            }
        } else if (hello.credentials() == null && security.isOptional()) {
            admit(ctx, hello);
        } else if (hello.credentials() == null) {
            rejectLogin(
                    ctx,
                    hello,
                    notAuthenticated("this node requires a user and password or a token, but the client sent neither"));
        } else {
            stage = Stage.AUTHENTICATING;
            Authenticator authenticator = security.authenticator();
            authenticator.check(
                    hello.credentials(),
                    ctx.channel(),
                    verdict -> ctx.executor()
                            .execute(() -> onAuthenticated(ctx, hello, authenticator.revalidate(verdict))));
        }
    }

    private void onAuthenticated(ChannelHandlerContext ctx, Handshake.Hello hello, Authenticator.Verdict verdict) {
        if (stage != Stage.AUTHENTICATING) {
            return;
        }
        switch (verdict) {
            case Authenticator.Verdict.Authenticated known -> {
                user = known.user();
                admit(ctx, hello);
            }
            case Authenticator.Verdict.Refused refused ->
                rejectLogin(
                        ctx,
                        hello,
                        refused.isPermanent()
                                ? notAuthenticated(refused.reason())
                                : new Handshake.Rejected(refused.reason()));
        }
    }

    private static Handshake.Rejected notAuthenticated(String reason) {
        return new Handshake.Rejected(reason, Handshake.Cause.NOT_AUTHENTICATED);
    }

    private void admit(ChannelHandlerContext ctx, Handshake.Hello hello) {
        Handshake.Rejected rejection = server.checkHandshake(hello);
        NodeId node = hello.node();
        IdentityClaim claim = hello.claim();
        if (rejection == null && node == null) {
            rejection = server.admitClient(ctx.channel());
        }
        if (rejection != null) {
            rejectHandshake(ctx, hello, rejection);
        } else if (node == null || claim == null) {
            completeHandshake(ctx, hello);
        } else {
            stage = Stage.AUTHENTICATING;
            server.identityCheck(
                    node, claim, verdict -> ctx.executor().execute(() -> onIdentityVerified(ctx, hello, verdict)));
        }
    }

    private void onIdentityVerified(
            ChannelHandlerContext ctx, Handshake.Hello hello, Handshake.@Nullable Rejected verdict) {
        if (stage != Stage.AUTHENTICATING) {
            return;
        }
        if (verdict == null) {
            completeHandshake(ctx, hello);
        } else {
            rejectHandshake(ctx, hello, verdict);
        }
    }

    private void completeHandshake(ChannelHandlerContext ctx, Handshake.Hello hello) {
        peer = hello.node();
        lastHello = hello;
        stage = Stage.ESTABLISHED;
        name = hello.name();
        recordIfInsecure(ctx.channel());
        Handshake.Welcome welcome = server.welcome(hello);
        send(welcome);
        if (peer != null && !Tls.isUsedBy(ctx.channel())) {
            server.audit().record(actor(ctx, hello).admittedWithoutCertificate());
        } else if (peer != null || user != null) {
            server.audit().record(actor(ctx, hello).loggedIn());
        }
        if (peer == null) {
            ClientCalls clientCalls = new ClientCalls(
                    server,
                    receiver,
                    ctx.channel(),
                    Objects.requireNonNull(outbox),
                    welcome.protocol(),
                    describeClient(ctx.channel()),
                    name,
                    (account, memory) -> topics.apply(
                            new TopicConnection.Client(ctx.channel().eventLoop(), account, memory, () -> user)));
            calls = clientCalls;
            server.allowLargeFrames(ctx.channel(), welcome.protocol(), MessageCodec.MAX_BODY_BYTES, clientCalls);
        } else {
            server.allowLargeFrames(ctx.channel(), welcome.protocol(), PeerMessage.MAX_BODY_BYTES, bytes -> true);
            server.opened(peer, this);
        }
        if (server.isDraining()) {
            // Draining has just started and may have missed this connection.
            sendShutdownNotice();
        }
    }

    private void recordIfInsecure(Channel accepted) {
        Security security = server.security();
        boolean lacksTls = !Tls.isUsedBy(accepted);
        boolean lacksLogin = peer == null && user == null;
        if (security != null && (lacksTls || lacksLogin)) {
            InsecureClients.Protocol protocol =
                    peer == null ? InsecureClients.Protocol.JAVA : InsecureClients.Protocol.NODE;
            Runnable onClosed = security.insecureClients()
                    .opened(new InsecureClients.Client(protocol, Addresses.host(accepted), name, lacksTls, lacksLogin));
            accepted.closeFuture().addListener(closed -> onClosed.run());
        }
    }

    private String describeClient(Channel client) {
        return Ascii.truncate(name, MAX_DESCRIBED_NAME_LENGTH, "...") + " at " + Addresses.text(client.remoteAddress())
                + (user == null ? "" : " as " + user.name());
    }

    /** Closes the connection after the remote side has rejected this node as belonging to another cluster. */
    private void onRejectedByPeer(ChannelHandlerContext ctx, Handshake.Rejected rejection) {
        server.countClusterMismatch();
        server.logRejection(
                "'" + name + "' from " + Addresses.host(ctx.channel()),
                "the remote side rejected this node: " + PrintableText.line(rejection.reason()),
                actor(ctx, lastHello).rejected("the remote side rejected this node"));
        abort(ctx, "the remote side rejected this node");
    }

    /**
     * Disconnects the peer if it belongs to another cluster or does not support its version. Called after either side
     * has learned its cluster id, and after an upgrade. Thread-safe.
     */
    void revalidatePeer() {
        Channel currentChannel = channel;
        if (currentChannel == null) {
            return;
        }
        currentChannel.eventLoop().execute(() -> {
            Handshake.Hello received = lastHello;
            if (stage != Stage.ESTABLISHED || peer == null || received == null) {
                return;
            }
            Handshake.Rejected rejection = server.checkHandshake(received);
            if (rejection != null
                    && (rejection.cause() == Handshake.Cause.OTHER_CLUSTER
                            || rejection.cause() == Handshake.Cause.OUTDATED_BUILD)) {
                rejectHandshake(currentChannel.pipeline().context(this), received, rejection);
            }
        });
    }

    /** Describes the remote side for the audit log. Until it has logged in, it is what its handshake claims. */
    private Actor actor(ChannelHandlerContext ctx, Handshake.@Nullable Hello hello) {
        String host = Addresses.host(ctx.channel());
        Security security = server.security();
        if (hello != null && hello.node() != null) {
            return new Actor(Actor.Protocol.CLUSTER, Actor.NODE, host);
        }
        return user != null || hello == null || security == null
                ? Actor.of(Actor.Protocol.CLUSTER, user, host)
                : Actor.claiming(Actor.Protocol.CLUSTER, hello.credentials(), security.users(), host);
    }

    private void rejectLogin(ChannelHandlerContext ctx, Handshake.Hello hello, Handshake.Rejected rejected) {
        rejectHandshake(ctx, hello, rejected, actor(ctx, hello).failedLogin(rejected.reason()));
    }

    private void rejectHandshake(ChannelHandlerContext ctx, Handshake.Hello hello, Handshake.Rejected rejected) {
        rejectHandshake(ctx, hello, rejected, actor(ctx, hello).rejected(rejected.reason()));
    }

    private void rejectHandshake(
            ChannelHandlerContext ctx, Handshake.Hello hello, Handshake.Rejected rejected, AuditEvent event) {
        if (rejected.cause() == Handshake.Cause.OTHER_CLUSTER) {
            server.countClusterMismatch();
        }
        String as = hello.credentials() instanceof WireCredentials.Password password
                ? " as user '" + PrintableText.line(password.user()) + "'"
                : "";
        String remote = (hello.node() == null ? "client '" : "node '") + hello.name() + "'" + as;
        server.logRejection(remote + " from " + Addresses.host(ctx.channel()), rejected.reason(), event);
        reject(ctx, rejected);
    }

    private void reject(ChannelHandlerContext ctx, Handshake.Rejected rejected) {
        stage = Stage.CLOSING;
        cancelHandshakeTimeout();
        send(rejected);
        // Close in a later task, so that the outbox is flushed first.
        ctx.executor().execute(ctx::close);
    }

    private void send(Message message) {
        if (outbox != null) {
            outbox.send(message);
        }
    }

    /**
     * Returns the connection's state, read on its event loop. Thread-safe once the connection is registered with the
     * server.
     */
    CompletableFuture<ConnectionSnapshot> snapshot() {
        return CompletableFuture.supplyAsync(
                this::currentState, Objects.requireNonNull(channel).eventLoop());
    }

    private ConnectionSnapshot currentState() {
        Channel currentChannel = channel;
        Outbox out = outbox;
        ConnectionSnapshot.Kind kind = stage != Stage.ESTABLISHED
                ? ConnectionSnapshot.Kind.UNIDENTIFIED
                : peer == null ? ConnectionSnapshot.Kind.CLIENT : ConnectionSnapshot.Kind.FROM_NODE;
        return new ConnectionSnapshot(
                kind,
                name,
                currentChannel == null ? "" : String.valueOf(currentChannel.remoteAddress()),
                currentChannel == null ? 0 : ageNanos() / 1_000_000,
                calls == null ? 0 : calls.inFlight(),
                out == null ? 0 : out.waitingBytes(),
                currentChannel == null || currentChannel.isWritable());
    }

    /** Sends a message to the peer that opened this connection. Returns false if it is closed. Thread-safe. */
    boolean sendToPeer(Message message) {
        Outbox out = outbox;
        Channel currentChannel = channel;
        if (out == null || currentChannel == null || !currentChannel.isActive()) {
            return false;
        }
        currentChannel.eventLoop().execute(() -> out.send(message));
        return true;
    }

    /**
     * Applies the reloaded users file: updates the user's permissions, or closes the connection if the user was removed
     * or the credentials changed. Thread-safe.
     */
    void revalidateUser() {
        Channel currentChannel = channel;
        Security security = server.security();
        if (currentChannel == null || security == null) {
            return;
        }
        currentChannel.eventLoop().execute(() -> {
            User before = user;
            if (before == null || stage != Stage.ESTABLISHED) {
                return;
            }
            User now = security.users().named(before.name());
            if (now != null && now.hasSameLogin(before)) {
                user = now;
            } else {
                String reason = "user '" + before.name() + "' "
                        + (now == null ? "has been removed" : "has a new password or token");
                ChannelHandlerContext ctx = currentChannel.pipeline().context(this);
                server.logRejection(
                        Addresses.host(ctx.channel()),
                        reason,
                        actor(ctx, lastHello).rejected(reason));
                reject(ctx, notAuthenticated(reason));
            }
        });
    }

    /** Applies backpressure: stops reading while the remote side is not consuming its replies. */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (calls == null) {
            ctx.channel().config().setAutoRead(ctx.channel().isWritable());
        } else {
            calls.updateAutoRead();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (TlsDetector.PLAIN_TEXT.equals(event)) {
            String reason = "this port requires TLS";
            server.logRejection(Addresses.host(ctx.channel()), reason);
            reject(ctx, new Handshake.Rejected(reason));
        } else if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            failed(ctx, TlsFailure.ofHandshake(handshake.cause()));
        } else if (event == TrustMonitor.Event.DISTRUSTED) {
            server.logRejection(Addresses.host(ctx.channel()), TrustMonitor.DISTRUSTED_REASON);
            if (isClient()) {
                send(new Handshake.GoAway());
            } else if (stage != Stage.ESTABLISHED) {
                abort(ctx, TrustMonitor.DISTRUSTED_REASON);
            }
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        Throwable reason = cause.getCause() instanceof MalformedException malformed ? malformed : cause;
        TlsFailure tls = TlsFailure.of(cause);
        if (stage == Stage.CLOSING) {
            LOG.debug("{}: {}", ctx.channel().remoteAddress(), reason.toString());
            ctx.close();
        } else if (reason instanceof MalformedException) {
            server.countMalformed();
            if (stage == Stage.AWAITING_HANDSHAKE) {
                server.logRejection(Addresses.host(ctx.channel()), String.valueOf(reason.getMessage()));
            }
            abort(ctx, reason.getMessage());
        } else if (tls != null) {
            failed(ctx, tls);
        } else if (reason instanceof IOException) {
            LOG.debug("{}: {}", ctx.channel().remoteAddress(), reason.toString());
            ctx.close();
        } else {
            LOG.error(
                    "a request from {} failed unexpectedly; closing its connection",
                    ctx.channel().remoteAddress(),
                    reason);
            stage = Stage.CLOSING;
            ctx.close();
        }
    }

    private void failed(ChannelHandlerContext ctx, TlsFailure tls) {
        if (stage != Stage.CLOSING) {
            server.logRejection(Addresses.host(ctx.channel()), tls.reason());
            abort(ctx, tls.reason());
        }
    }

    private void abort(ChannelHandlerContext ctx, @Nullable String reason) {
        stage = Stage.CLOSING;
        LOG.debug("closing {}: {}", ctx.channel().remoteAddress(), reason);
        ctx.close();
    }
}
