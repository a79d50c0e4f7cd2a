package io.murmur.redis.server;

import io.murmur.model.CacheSettings;
import io.murmur.redis.resp.CommandRefusal;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.ProtocolException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.RequestStream;
import io.murmur.redis.session.ClientLine;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.CommandCall;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.security.TlsEntrance;
import io.murmur.security.User;
import io.murmur.transport.Addresses;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.TlsFailure;
import io.murmur.transport.Transport;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client. Its answers leave in the order of its commands, many in one write. Commands may be under way at the same time as long as nobody could tell: a
 * command waits for all before it that have a key in common with it, unless they only read; and one without keys is alone. All of it on the connection's loop.
 *
 * <p>What it costs is bounded (invariant 9). No command begins while answers wait for the reader, while as many are under way as their own and their
 * answers' sizes allow, or while one before it has to be waited for; as long as none begins nothing is read, and TCP has the sender wait.
 *
 * <p>The exception is a client that has stopped reading. It may be sending a whole pipeline before it reads the first reply, so backpressure would
 * be a deadlock. Its requests are buffered, up to half of the limit of {@link ClientBuffers}.
 */
final class RespConnection extends ChannelInboundHandlerAdapter implements ClientSession.Line {

    private static final Logger LOG = LoggerFactory.getLogger(RespConnection.class);

    private static final int LAST_SECONDS = 5;

    /** What a browser sends whom a page has talked into speaking to this port. */
    private static final List<String> OF_BROWSERS = List.of("post", "host:");

    private final RespServer server;
    private final ClientSession session;
    private final RequestStream requests;
    private final Redirects.Way way;
    private final ReplyStream answers;
    private final ClientBuffers.Account buffers;
    private final OutputStall stall;
    private final Channel channel;
    private final long sinceNanos = System.nanoTime();
    private final ClientIdentity identity;
    private final CommandResolver resolver;
    private final CommandPipeline pipeline = new CommandPipeline();
    private final CommandClock commandClock;
    private @Nullable ResolvedCommand waiting;
    private @Nullable ScheduledFuture<?> deadline;
    /** The end of the last pause of this process after which the client was known to be there still. */
    private long lastPauseNanos;

    private boolean hasGivenUp;
    private String lastCommand = "NULL";
    /** When bytes came last. */
    private long heardNanos = sinceNanos;

    private boolean isPaused;
    private boolean isWorking;
    /** What has been read is still done, and nothing more is read. */
    private boolean isEnding;

    /** Nothing more begins. */
    private boolean isClosing;

    private boolean isClosed;

    /** Hears of requests that come in. */
    private final class RequestListener implements RequestStream.Listener {

        @Override
        public void goOn() {
            resume();
        }

        @Override
        public void tooSlow() {
            server.note(host() + ": a long request stopped on its way while others waited for room");
            channel.close();
        }

        /** A stranger's keys are not looked at: it will hear that it is one. */
        @Override
        public void expect(List<byte[]> keys) {
            if (server.security() == null || session.user() != null) {
                server.host().expect(session, keys);
            }
        }
    }

    RespConnection(RespServer server, long id, Channel channel) {
        this.server = server;
        this.channel = channel;
        this.session = new ClientSession(id, channel.eventLoop(), server.host().cache(), this);
        this.requests = new RequestStream(
                server.boundsOf(session), server.requestBytes(), channel.eventLoop(), new RequestListener());
        this.way = server.redirects().new Way();
        this.identity = new ClientIdentity(server, session, channel);
        this.resolver = new CommandResolver(server, session, way);
        this.commandClock = new CommandClock(server.statistics(), session);
        this.answers = new ReplyStream(server, channel);
        this.buffers = server.buffers().register(channel, requests::backlogBytes);
        this.stall = new OutputStall(channel, this::resume);
        session.recordWith(server.statistics()::newRecorder);
        session.tellWrites(server.tracking()::tracks);
    }

    ClientSession session() {
        return session;
    }

    // ---- how it begins and ends

    @Override
    public void channelActive(ChannelHandlerContext context) {
        switch (server.opened(this)) {
            case WELCOME -> identity.await();
            case ONE_TOO_MANY -> {
                refuse("ERR max number of clients reached");
                server.closed(this);
                // Frees the descriptor without waiting for the client to close its side.
                context.close();
            }
            // Without a word, as when the port is closed: clients take that for what it is and try another node.
            case STOPPING -> {
                isClosing = true;
                context.close();
            }
        }
    }

    private void refuse(String error) {
        answers.write(new Reply.Failed(error), 2);
        isClosing = true;
        flushAndClose();
    }

    @Override
    public void closeBehindAnswers() {
        isClosing = true;
    }

    /**
     * Ends it: what has been read is done and answered, and nothing more is read. So whatever was done is answered, and what a client sends again
     * because it has no answer was not done. After {@value #LAST_SECONDS} s no more begins. From any thread.
     */
    void end() {
        channel.eventLoop().execute(() -> {
            isEnding = true;
            channel.eventLoop().schedule(this::beginNoMore, LAST_SECONDS, TimeUnit.SECONDS);
            work();
        });
    }

    private void beginNoMore() {
        isClosing = true;
        waiting = null;
        closeIfDone();
    }

    /** Returns the way that the client finds to this node. */
    Redirects.Way way() {
        return way;
    }

    /** See {@link ClientIdentity#isYetToAsk}. From any thread. */
    boolean isYetToAsk(long nowNanos) {
        return identity.isYetToAsk(nowNanos);
    }

    /** Whether its last answer has left. From any thread. */
    boolean hasSaidAll() {
        return answers.haveAllLeft();
    }

    /** Ends it now. From any thread. */
    @Override
    public void kill() {
        channel.close();
    }

    private void closeIfDone() {
        if (isClosing && pipeline.isEmpty() && !isClosed) {
            flushAndClose();
        }
    }

    private void flushAndClose() {
        isClosed = true;
        identity.stop();
        answers.close();
        // Whoever does not read its last answer does not keep the connection.
        deadline = channel.eventLoop().schedule(() -> channel.close(), LAST_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Ends the connection when the client has closed its side. One that does so right behind its last command, as {@code nc -N} does, still reads: all is
     * done and answered. One that has waited for a while has given up: nothing more begins.
     */
    private void endBehindLastCommand() {
        if (answers.haveAllLeft() || server.pauses().areLongEnough(System.nanoTime() - heardNanos)) {
            channel.close();
        } else {
            isEnding = true;
            work();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        isClosing = true;
        isClosed = true;
        waiting = null;
        if (deadline != null) {
            deadline.cancel(false);
        }
        identity.stop();
        stall.reset();
        answers.discard();
        requests.close(pipeline.unansweredRoomBytes());
        session.end();
        server.host().channels().removeAll(session);
        server.closed(this);
    }

    // ---- what comes

    @Override
    public void channelRead(ChannelHandlerContext context, Object read) {
        ByteBuf bytes = (ByteBuf) read;
        server.statistics().read(bytes.readableBytes());
        heardNanos = System.nanoTime();
        if (isClosing) {
            bytes.release();
            return;
        }
        requests.add(bytes, stall.isStalled());
        work();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        answers.flush();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        stall.reset();
        if (channel.isWritable()) {
            // Deferred, because this event can fire between two push messages that must precede the next reply.
            channel.eventLoop().execute(this::resume);
        }
    }

    private void resume() {
        work();
        answers.flushSoon();
    }

    /** Begins what may begin. */
    private void work() {
        if (isWorking) {
            return;
        }
        isWorking = true;
        commandClock.beginTurn();
        try {
            while (!isClosing && hasRoom()) {
                ResolvedCommand next = waiting == null ? next() : waiting;
                if (next == null) {
                    break;
                }
                waiting = null;
                if (hasGivenUp(commandClock.lastNanos())) {
                    isClosing = true;
                    break;
                }
                if (pipeline.mustWait(next)) {
                    waiting = next;
                    break;
                }
                run(next);
            }
        } catch (ProtocolException e) {
            server.statistics().malformed();
            LOG.debug("{}: {}", address(), e.getMessage());
            answered(e.reply());
            isClosing = true;
        } finally {
            commandClock.endRow();
            isWorking = false;
        }
        if (stall.isTimedOut() && isBacklogFull() && !isClosing) {
            rejectPipeline();
        }
        requests.release(isClosing);
        buffers.update();
        if (isEnding && waiting == null && pipeline.isEmpty() && hasRoom()) {
            // What is left is not whole, or there is none.
            isClosing = true;
        }
        boolean isBusy = requests.isWaitingForRoom() || (requests.hasMore() && (waiting != null || !hasRoom()));
        boolean isStuck = isEnding || isClosing || (stall.isStalled() ? isBacklogFull() : isBusy);
        if (channel.config().isAutoRead() == isStuck && !isClosed) {
            channel.config().setAutoRead(!isStuck);
        }
        closeIfDone();
    }

    private long maxBacklogBytes() {
        return server.buffers().maxBytes() / 2;
    }

    private boolean isBacklogFull() {
        return requests.backlogBytes() >= maxBacklogBytes();
    }

    private void rejectPipeline() {
        String reason = "pipeline too long: " + maxBacklogBytes()
                + " bytes of commands are waiting for the client to read its replies";
        server.note(host() + ": " + reason);
        answered(Reply.error("ERR " + reason + "; this and all later commands were not run; send shorter pipelines"));
        isClosing = true;
    }

    @Override
    public boolean hasGivenUp(long nowNanos) {
        long pauseNanos = server.pauses().lastEnd(nowNanos);
        if (pauseNanos != lastPauseNanos && !hasGivenUp) {
            lastPauseNanos = pauseNanos;
            hasGivenUp = isClosed || server.pauses().hasLeft(channel, pauseNanos);
            if (hasGivenUp) {
                server.note(host() + ": it has left while this node stood still; what it had asked for is not begun");
            }
        }
        return hasGivenUp;
    }

    private boolean hasRoom() {
        return pipeline.hasRoom() && !isPaused && channel.isWritable();
    }

    /** Null when more has to come first. What is none is answered. */
    private @Nullable ResolvedCommand next() throws ProtocolException {
        while (requests.hasMore()) {
            CommandRequest request = requests.next();
            if (request == null) {
                return null;
            }
            try {
                return resolver.resolve(request);
            } catch (CommandRefusal e) {
                if (OF_BROWSERS.contains(request.name())) {
                    server.note(host() + ": it speaks HTTP");
                    isClosing = true;
                    return null;
                }
                requests.refused(request);
                session.transaction().spoil();
                answered(e.reply());
                if (!hasRoom()) {
                    return null;
                }
            }
        }
        return null;
    }

    private void run(ResolvedCommand next) {
        long nowNanos = commandClock.begins(next);
        boolean isHeard = session.takesNextAnswer() || next.isReplyOn();
        PendingCommand begun = new PendingCommand(next, isHeard, nowNanos, this::done);
        lastCommand = next.command().name();
        identity.asks(lastCommand);
        pipeline.begin(begun, next);
        server.tracking().beforeCommand(session, next);
        CommandCall call = new CommandCall(next, session, begun);
        call.begins(nowNanos);
        call.goOn(() -> session.transaction().run(next, call, server.queueRoom()));
        call.hasBegun();
        begun.handlerReturned();
    }

    // ---- what leaves

    /** Of what never began. */
    private void answered(Reply reply) {
        PendingCommand refused =
                new PendingCommand(null, session.takesNextAnswer(), commandClock.lastNanos(), this::ended);
        refused.complete(reply);
        pipeline.addRefused(refused);
        commandClock.ended(refused, reply);
        pipeline.writeAnswered(refused, reply, answers, session);
    }

    private void done(PendingCommand command, Reply answer) {
        server.tracking().answerAfterNotices(session, () -> ended(command, answer));
    }

    private void ended(PendingCommand command, Reply answer) {
        Reply reply = resolver.told(command, answer);
        command.complete(reply);
        pipeline.ended(command);
        requests.answered(command.roomBytes(), System.nanoTime() - command.beganNanos());
        if (isClosed) {
            return;
        }
        commandClock.ended(command, reply);
        pipeline.writeAnswered(command, reply, answers, session);
        if (!isWorking) {
            if (requests.hasMore() || waiting != null || isClosing || isEnding) {
                work();
            }
            answers.flushSoon();
        }
    }

    @Override
    public void push(Reply message) {
        if (!isClosed && channel.isActive()) {
            answers.push(message, session.protocol());
        }
    }

    @Override
    public void afterAnswers(Runnable task) {
        pipeline.runAfter(task, session);
    }

    @Override
    public void pauseUntil(CompletableFuture<?> ready) {
        if (!ready.isDone() && !isPaused) {
            isPaused = true;
            ready.thenRunAsync(
                    () -> {
                        isPaused = false;
                        resume();
                    },
                    channel.eventLoop());
        }
    }

    // ---- who it is

    /** Goes by what the file of users says now: by other rights, or not at all. From any thread. */
    void reviewUser() {
        channel.eventLoop().execute(() -> {
            if (!identity.isStillGood()) {
                beginNoMore();
            }
        });
    }

    @Override
    public boolean isOpen() {
        return !isClosed;
    }

    @Override
    public boolean hasEnded() {
        return isClosed || isEnding || Transport.hasLeft(channel, System.nanoTime());
    }

    /** It has said who it is, or is a stranger from here on. */
    @Override
    public void known(@Nullable User user) {
        identity.is(user);
        requests.goBy(server.boundsOf(session));
    }

    /** Without the port, which is another with each attempt. */
    @Override
    public String host() {
        return Addresses.host(channel);
    }

    @Override
    public String address() {
        return Addresses.text(channel.remoteAddress());
    }

    @Override
    public String localAddress() {
        return Addresses.text(channel.localAddress());
    }

    @Override
    public ResolvedCommand resolve(CommandRequest request, CacheSettings cache) {
        return resolver.resolve(request, cache);
    }

    /** How it stands. On its loop. */
    @Override
    public ClientLine seen() {
        long now = System.nanoTime();
        long outWaiting = channel.unsafe().outboundBuffer() == null
                ? 0
                : channel.unsafe().outboundBuffer().totalPendingWriteBytes();
        return ClientLine.of(
                session,
                TimeUnit.NANOSECONDS.toSeconds(now - sinceNanos),
                TimeUnit.NANOSECONDS.toSeconds(now - commandClock.lastNanos()),
                requests.unreadBytes(),
                pipeline.unansweredBytes(),
                outWaiting,
                new ClientLine.Traffic(requests.bytes(), answers.bytes(), pipeline.commands()),
                lastCommand);
    }

    // ---- what goes wrong

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (TlsEntrance.PLAIN_TEXT.equals(event)) {
            server.note(host() + ": it does not speak TLS");
            refuse("ERR this port speaks TLS and nothing else");
        } else if (event instanceof ChannelInputShutdownEvent) {
            endBehindLastCommand();
        } else if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            server.note(
                    host() + ": " + TlsFailure.ofHandshake(handshake.cause()).reason());
            context.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("{}: {}", address(), cause.toString());
        } else {
            LOG.error("the connection of {} failed unexpectedly; it is closed", address(), cause);
        }
        isClosing = true;
        context.close();
    }
}
