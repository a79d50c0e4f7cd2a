package io.murmur.node.net;

import io.murmur.cluster.message.PeerReply;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.engine.Receiver;
import io.murmur.model.NodeId;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Credentials;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.IdentityClaim;
import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.security.Authenticator;
import io.murmur.security.Security;
import io.murmur.security.TlsEntrance;
import io.murmur.security.User;
import io.murmur.transport.Addresses;
import io.murmur.transport.Outbox;
import io.murmur.transport.TlsFailure;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One accepted connection, of a client or of another node. It greets first, and soon; what it sends is bounded in size by the frame
 * decoder and in number here; whoever does not read its replies is not read from; and anything that breaks the rules costs this
 * connection and nobody else anything (invariant 9).
 */
final class ServerConnection extends ChannelInboundHandlerAdapter {

    private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);
    private static final long GREETING_SECONDS = 5;

    private final Server server;
    private final Receiver receiver;
    private volatile @Nullable Channel channel;
    private @Nullable Outbox outbox;
    private @Nullable ScheduledFuture<?> greetingTimeout;
    private volatile @Nullable NodeId peer;

    /** How a node has greeted last. */
    private Handshake.@Nullable Hello greeting;

    private @Nullable User user;
    private volatile Stage stage = Stage.UNKNOWN;
    private String name = "";
    private long sinceNanos;

    /** Those of a client that has been let in; null before, and for a node. */
    private @Nullable ClientCalls calls;

    /** Those of a node that has been let in; null before, and for a client. */
    private @Nullable PeerReads reads;

    private enum Stage {
        /** It has yet to greet, and before that to agree on TLS where security is on. */
        UNKNOWN,
        /** Its credentials, or its claim to be a node, are being checked. */
        CHECKED,
        WELCOME,
        /** It is being closed. What came along with the cause of that is not obeyed. */
        ENDED
    }

    ServerConnection(Server server, Receiver receiver) {
        this.server = server;
        this.receiver = receiver;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        channel = ctx.channel();
        sinceNanos = System.nanoTime();
        outbox = server.outbox(ctx.channel());
        greetingTimeout =
                ctx.executor().scheduleWithFixedDelay(() -> checkHandshakeTimeout(ctx), 1, 1, TimeUnit.SECONDS);
        server.opened(this);
    }

    /** Closes a connection without a handshake. It gets less time when the port is full, because a node may be waiting. */
    private void checkHandshakeTimeout(ChannelHandlerContext ctx) {
        long seconds = server.isFull() ? 1 : GREETING_SECONDS;
        if (System.nanoTime() - sinceNanos >= TimeUnit.SECONDS.toNanos(seconds)) {
            server.refused(Addresses.host(ctx.channel()), "it did not greet within " + seconds + " s");
            ctx.close();
        }
    }

    /** Tells a client that has been let in to send no more, and to hang up when it has its answers. On any thread. */
    void sayFarewell() {
        Channel to = channel;
        if (to != null) {
            to.eventLoop().execute(() -> {
                Outbox out = outbox;
                if (stage == Stage.WELCOME && peer == null && out != null) {
                    out.send(new Handshake.Farewell());
                }
            });
        }
    }

    /** Whether it is that of a client that has been let in. From any thread. */
    boolean isClients() {
        return stage == Stage.WELCOME && peer == null;
    }

    /** None before it is open. */
    Stream<Channel> channel() {
        return Stream.ofNullable(channel);
    }

    /** Closes it and waits until it is closed. From a thread that is no loop's. */
    void close() {
        Channel open = channel;
        if (open != null) {
            open.close().awaitUninterruptibly();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        cancelGreetingTimeout();
        server.closed(this);
        if (calls != null) {
            calls.close();
        }
        stage = Stage.ENDED;
        NodeId node = peer;
        if (node != null) {
            server.closed(node, this);
        }
    }

    private void cancelGreetingTimeout() {
        if (greetingTimeout != null) {
            greetingTimeout.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object read) {
        NodeId node = peer;
        ClientCalls ofClient = calls;
        if (read instanceof ClientRequest request && stage == Stage.WELCOME && ofClient != null) {
            ofClient.take(request, user);
            return;
        }
        if (reads != null && node != null && stage == Stage.WELCOME) {
            if (read instanceof PeerReply reply) {
                receiver.receive(node, reply);
                return;
            }
            if (read instanceof PeerRequest request && server.hasRing()) {
                reads.take(request);
                return;
            }
            reads.endRow();
        }
        switch ((Message) read) {
            case Message ignored when stage == Stage.ENDED -> LOG.trace("behind the end: {}", ignored);
            case Message first when stage == Stage.UNKNOWN -> greet(ctx, first);
            case Message unexpected when stage == Stage.CHECKED -> breakOff(ctx, "it did not wait to be let in");
            case ClientRequest unexpected -> breakOff(ctx, "a node sent a client's request");
            case ClientReply unexpected -> breakOff(ctx, "it sent a client's reply");
            case Handshake.Hello again
            when node != null && node.equals(again.node()) -> {
                greeting = again;
                reviewPeer();
            }
            case Handshake.Rejected refusal -> refusedBy(ctx, refusal);
            case Handshake unexpected -> breakOff(ctx, "it greeted twice");
            // A member that has a ring asks one that has none yet: lost, like any message may be.
            case Message.Request early when node != null && !server.hasRing() -> LOG.debug("without a ring: {}", early);
            case Message fromPeer when node != null -> receiver.receive(node, fromPeer);
            case Message unexpected ->
                breakOff(ctx, "it sent an unexpected " + unexpected.getClass().getSimpleName());
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (calls != null) {
            calls.endRow(user);
        }
        if (reads != null) {
            reads.endRow();
        }
        ctx.fireChannelReadComplete();
    }

    private void greet(ChannelHandlerContext ctx, Message message) {
        if (!(message instanceof Handshake.Hello said)) {
            breakOff(ctx, "it did not greet first");
            return;
        }
        cancelGreetingTimeout();
        Handshake.Hello hello = new Handshake.Hello(
                said.protocol(),
                printable(said.cluster()),
                said.node(),
                printable(said.name()),
                said.credentials(),
                said.claim());
        Security security = server.security();
        String objection = server.objectionToProtocol(hello);
        if (objection != null) {
            refuse(ctx, hello, new Handshake.Rejected(objection));
        } else if (security == null) {
            letIn(ctx, hello);
        } else if (hello.node() != null) {
            objection = security.objectionToPeer(ctx.channel());
            if (objection == null) {
                letIn(ctx, hello);
            } else {
                refuse(ctx, hello, new Handshake.Rejected(objection));
            }
        } else if (hello.credentials() == null) {
            refuse(
                    ctx,
                    hello,
                    notAuthenticated("this node asks for a user and password or a token, and there is none"));
        } else {
            stage = Stage.CHECKED;
            security.authenticator()
                    .check(
                            hello.credentials(),
                            Addresses.host(ctx.channel()),
                            verdict -> ctx.executor().execute(() -> checked(ctx, hello, verdict)));
        }
    }

    private void checked(ChannelHandlerContext ctx, Handshake.Hello hello, Authenticator.Verdict verdict) {
        if (stage != Stage.CHECKED) {
            return;
        }
        switch (verdict) {
            case Authenticator.Verdict.Known known -> {
                user = known.user();
                letIn(ctx, hello);
                // The file may have changed since.
                reviewUser();
            }
            case Authenticator.Verdict.Refused refused ->
                refuse(
                        ctx,
                        hello,
                        refused.lasts()
                                ? notAuthenticated(refused.reason())
                                : new Handshake.Rejected(refused.reason()));
        }
    }

    private static Handshake.Rejected notAuthenticated(String reason) {
        return new Handshake.Rejected(reason, Handshake.Cause.NOT_AUTHENTICATED);
    }

    private void letIn(ChannelHandlerContext ctx, Handshake.Hello hello) {
        Handshake.Rejected objection = server.objection(hello);
        NodeId node = hello.node();
        IdentityClaim claim = hello.claim();
        if (objection == null && node == null) {
            objection = server.admitClient(ctx.channel());
        }
        if (objection != null) {
            refuse(ctx, hello, objection);
        } else if (node == null || claim == null) {
            welcome(ctx, hello);
        } else {
            stage = Stage.CHECKED;
            server.judge(node, claim, verdict -> ctx.executor().execute(() -> judged(ctx, hello, verdict)));
        }
    }

    private void judged(ChannelHandlerContext ctx, Handshake.Hello hello, Handshake.@Nullable Rejected verdict) {
        if (stage != Stage.CHECKED) {
            return;
        }
        if (verdict == null) {
            welcome(ctx, hello);
        } else {
            refuse(ctx, hello, verdict);
        }
    }

    private void welcome(ChannelHandlerContext ctx, Handshake.Hello hello) {
        peer = hello.node();
        greeting = hello;
        stage = Stage.WELCOME;
        name = hello.name();
        send(server.welcome());
        if (peer == null) {
            ClientCalls ofClient = new ClientCalls(server, receiver, ctx.channel(), Objects.requireNonNull(outbox));
            calls = ofClient;
            server.letIn(ctx.channel(), ofClient::hasRoom);
        } else {
            reads = new PeerReads(receiver, peer);
            server.letIn(ctx.channel(), bytes -> true);
            server.opened(peer, this);
        }
        if (server.isDraining()) {
            // It began to just now, and may have passed this one by.
            sayFarewell();
        }
    }

    /** Whoever greeted does not want to speak with this node: it is of another cluster. */
    private void refusedBy(ChannelHandlerContext ctx, Handshake.Rejected refusal) {
        server.countStranger();
        server.refused(
                "'" + name + "' of " + Addresses.host(ctx.channel()),
                "it does not want to be let in: " + printable(refusal.reason()));
        breakOff(ctx, "it refused this node");
    }

    /** Goes by what this node, or the other side, knows by now of the cluster that it belongs to. From any thread. */
    void reviewPeer() {
        Channel own = channel;
        if (own == null) {
            return;
        }
        own.eventLoop().execute(() -> {
            Handshake.Hello said = greeting;
            if (stage != Stage.WELCOME || peer == null || said == null) {
                return;
            }
            Handshake.Rejected objection = server.objection(said);
            if (objection != null && objection.cause() == Handshake.Cause.OTHER_CLUSTER) {
                refuse(own.pipeline().context(this), said, objection);
            }
        });
    }

    private void refuse(ChannelHandlerContext ctx, Handshake.Hello hello, Handshake.Rejected rejected) {
        if (rejected.cause() == Handshake.Cause.OTHER_CLUSTER) {
            server.countStranger();
        }
        String as = hello.credentials() instanceof Credentials.Password password
                ? " as user '" + printable(password.user()) + "'"
                : "";
        String who = (hello.node() == null ? "client '" : "node '") + hello.name() + "'" + as;
        server.refused(who + " of " + Addresses.host(ctx.channel()), rejected.reason());
        reject(ctx, rejected);
    }

    private void reject(ChannelHandlerContext ctx, Handshake.Rejected rejected) {
        stage = Stage.ENDED;
        cancelGreetingTimeout();
        send(rejected);
        // After the outbox has been flushed, which is a task of this loop as well.
        ctx.executor().execute(ctx::close);
    }

    private void send(Message message) {
        if (outbox != null) {
            outbox.send(message);
        }
    }

    /** What a stranger says of itself goes into log lines and must not make further ones. */
    private static String printable(String text) {
        return text.replaceAll("[\\p{Cc}\\u2028\\u2029]", "?");
    }

    /** How it stands, which its loop tells. From any thread, once the server knows it. */
    CompletableFuture<OpenConnection> seen() {
        return CompletableFuture.supplyAsync(
                this::asItStands, Objects.requireNonNull(channel).eventLoop());
    }

    private OpenConnection asItStands() {
        Channel to = channel;
        Outbox out = outbox;
        OpenConnection.Kind kind = stage != Stage.WELCOME
                ? OpenConnection.Kind.STRANGER
                : peer == null ? OpenConnection.Kind.CLIENT : OpenConnection.Kind.FROM_NODE;
        return new OpenConnection(
                kind,
                name,
                to == null ? "" : String.valueOf(to.remoteAddress()),
                to == null ? 0 : (System.nanoTime() - sinceNanos) / 1_000_000,
                calls == null ? 0 : calls.inFlight(),
                out == null ? 0 : out.waitingBytes(),
                to == null || to.isWritable());
    }

    /** Sends to the peer that opened this; false when the connection is gone. From any thread. */
    boolean answer(Message message) {
        Outbox out = outbox;
        Channel to = channel;
        if (out == null || to == null || !to.isActive()) {
            return false;
        }
        to.eventLoop().execute(() -> out.send(message));
        return true;
    }

    /** Goes by what the file of users says now: by other rights, or not at all. From any thread. */
    void reviewUser() {
        Channel own = channel;
        Security security = server.security();
        if (own == null || security == null) {
            return;
        }
        own.eventLoop().execute(() -> {
            User before = user;
            if (before == null || stage != Stage.WELCOME) {
                return;
            }
            User now = security.users().named(before.name());
            if (now != null && now.secret().equals(before.secret())) {
                user = now;
            } else {
                String why =
                        "user '" + before.name() + "' " + (now == null ? "is no user any more" : "has a new secret");
                ChannelHandlerContext ctx = own.pipeline().context(this);
                server.refused(Addresses.host(ctx.channel()), why);
                reject(ctx, notAuthenticated(why));
            }
        });
    }

    /** Back pressure: who does not read is not read from. */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (calls == null) {
            ctx.channel().config().setAutoRead(ctx.channel().isWritable());
        } else {
            calls.readIfMay();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (TlsEntrance.PLAIN_TEXT.equals(event)) {
            String why = "this port speaks TLS and nothing else";
            server.refused(Addresses.host(ctx.channel()), why);
            reject(ctx, new Handshake.Rejected(why));
        } else if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            failed(ctx, TlsFailure.ofHandshake(handshake.cause()));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        Throwable reason = cause.getCause() instanceof MalformedException malformed ? malformed : cause;
        TlsFailure tls = TlsFailure.of(cause);
        if (stage == Stage.ENDED) {
            LOG.debug("{}: {}", ctx.channel().remoteAddress(), reason.toString());
            ctx.close();
        } else if (reason instanceof MalformedException) {
            server.countMalformed();
            if (stage == Stage.UNKNOWN) {
                server.refused(Addresses.host(ctx.channel()), String.valueOf(reason.getMessage()));
            }
            breakOff(ctx, reason.getMessage());
        } else if (tls != null) {
            failed(ctx, tls);
        } else if (reason instanceof IOException) {
            LOG.debug("{}: {}", ctx.channel().remoteAddress(), reason.toString());
            ctx.close();
        } else {
            LOG.error(
                    "a request of {} failed unexpectedly; closing its connection",
                    ctx.channel().remoteAddress(),
                    reason);
            stage = Stage.ENDED;
            ctx.close();
        }
    }

    private void failed(ChannelHandlerContext ctx, TlsFailure tls) {
        if (stage != Stage.ENDED) {
            server.refused(Addresses.host(ctx.channel()), tls.reason());
            breakOff(ctx, tls.reason());
        }
    }

    private void breakOff(ChannelHandlerContext ctx, @Nullable String reason) {
        stage = Stage.ENDED;
        LOG.debug("closing {}: {}", ctx.channel().remoteAddress(), reason);
        ctx.close();
    }
}
