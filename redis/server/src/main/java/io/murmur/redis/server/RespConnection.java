package io.murmur.redis.server;

import io.murmur.model.CacheSettings;
import io.murmur.model.Units;
import io.murmur.model.sketch.HotKeySketch;
import io.murmur.protocol.MemoryQuota;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.CommandException;
import io.murmur.redis.resp.CommandRequest;
import io.murmur.redis.resp.ProtocolException;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.RequestStream;
import io.murmur.redis.session.AccessDenial;
import io.murmur.redis.session.ClientInfo;
import io.murmur.redis.session.ClientSession;
import io.murmur.redis.session.Command;
import io.murmur.redis.session.CommandOrder;
import io.murmur.redis.session.CommandRetry;
import io.murmur.redis.session.ResolvedCommand;
import io.murmur.redis.session.ServerMode;
import io.murmur.redis.session.SessionEnvironment;
import io.murmur.security.FairQueue;
import io.murmur.security.TlsDetector;
import io.murmur.security.User;
import io.murmur.spi.Requester;
import io.murmur.transport.Addresses;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.TlsFailure;
import io.murmur.transport.Transport;
import io.murmur.transport.TrustMonitor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one Redis client. Replies are sent in request order, many per write. The {@link CommandScheduler}
 * decides when each command runs. Confined to the connection's event loop.
 *
 * <p>Memory use is bounded (invariant 9). No command starts while the output buffer is full, the pipeline is at its
 * limit, or an exclusive command is in flight. The connection then stops reading, so TCP applies backpressure.
 *
 * <p>The exception is a client that has stopped reading. It may be sending a whole pipeline before it reads the first
 * reply, so backpressure would cause a deadlock. Its requests are buffered, up to half of the limit of
 * {@link ClientBuffers}.
 */
final class RespConnection extends ChannelInboundHandlerAdapter implements ClientSession.Connection {

    private static final Logger LOG = LoggerFactory.getLogger(RespConnection.class);

    private static final int CLOSE_TIMEOUT_SECONDS = 5;

    /** A client that closes after a command has waited this long may have timed out. Leaves a margin for delays. */
    private static final long MAX_PATIENT_WAIT_NANOS = Requester.MIN_CLIENT_TIMEOUT_NANOS * 2 / 3;

    /** The input that a busy connection still reads. Input in the socket is lost if the client closes it. */
    private static final int READ_AHEAD_BYTES = 32 << 10;

    /** Command names that reveal an HTTP request, as in a cross-protocol attack through a browser. */
    private static final List<String> HTTP_MARKERS = List.of("post", "host:");

    private static final Reply CUT_OFF = Reply.error(
            "TIMEOUT the node was cut off while the command was waiting; this and all later commands were not run");

    private static final Reply AFTER_FAILED_WRITE = Reply.error(
            "TIMEOUT an earlier write of the pipeline has failed; this and all later commands were not run");

    /** The stages of closing. A connection never returns to an earlier one. */
    private enum State {
        SERVING,
        /** No further command starts. Running commands still get their replies. */
        CLOSING,
        /** No further reply is written. The socket may stay open until the client has read the earlier ones. */
        CLOSED
    }

    private final RespServer server;
    private final MemoryQuota.Account stateMemory;
    private final ClientSession session;
    private final RequestStream requests;
    private final Redirects.ClientRouting routing;
    private final ReplyStream replies;
    private final OutputStall stall;
    private final Channel channel;
    private final String address;
    private final ServerMode mode;
    private final LongSupplier nanoTime;
    private final SessionEnvironment environment;
    private final long openedNanos;
    private final ConnectionAuth auth;
    private final CommandResolver resolver;
    private final CommandPipeline pipeline;
    private final CommandScheduler scheduler;
    private final CommandTimer commandTimer;
    private final HotKeySketch hotKeys;
    private final SlowCommands slowCommands;
    private final BiConsumer<PendingCommand, Reply> onReply = this::onReply;
    private @Nullable ResolvedCommand waiting;
    private @Nullable ScheduledFuture<?> deadline;
    /** The end time of the last process pause after which the client was checked for a disconnect. */
    private long lastPauseNanos;

    private boolean isAbandoned;
    private String lastCommand = "NULL";
    /** The value of {@link ReplyStream#bytes} at the start of the last command outside a transaction. */
    private long replyBytesBeforeMulti;

    /** The time at which input was last received or reading last resumed, from {@link #nanoTime}. */
    private long quietSinceNanos;

    /** The time since which the next command has been unable to start, or null. */
    private @Nullable Long busySinceNanos;

    /** The time since which some command has always been waiting to start, or null. */
    private @Nullable Long backlogSinceNanos;

    /** The time at which backpressure last stopped the reading. */
    private long readingStoppedNanos;

    /** Whether the client has closed its side right after its last command, so that it has not given up. */
    private volatile boolean hasFinishedSending;

    /** Whether that client had waited for long, so that it has given up after all if it reads no replies. */
    private boolean mustReadReplies;

    private boolean isPaused;
    private boolean isProcessing;

    /** Whether the socket is being read, so that further input may follow immediately. */
    private boolean isReading;

    /** Whether the socket has closed. The commands that were received may still be running. */
    private boolean isDisconnected;

    private volatile boolean isKilled;
    /** Whether reading has stopped, unless {@link #isFinishingTransaction}. Received requests still run. */
    private volatile boolean isDraining;

    private boolean isLeaving;

    private volatile boolean isInputShutDown;
    private volatile State state = State.SERVING;

    /** Handles flow-control events and prefetch hints from the request stream. */
    private final class RequestListener implements RequestStream.Listener {

        @Override
        public void onGranted() {
            slowCommands.setWaitingForMemory(false);
            resume();
        }

        @Override
        public void onReceiveTimeout() {
            server.logProblem(
                    host() + ": disconnected: its large request stalled while other clients waited for memory");
            kill();
        }

        /** Prefetches keys, unless their commands will be rejected or queued. */
        @Override
        public void prefetch(List<byte[]> keys) {
            if (!server.needsLogin(session) && !session.transaction().isOpen()) {
                server.host().prefetch(session, keys);
            }
        }
    }

    private final class ReplyListener implements ReplyStream.Listener {
        @Override
        public void onOutputChanged() {
            stall.reset();
        }

        @Override
        public void onQueueEmpty() {
            resume();
        }
    }

    RespConnection(RespServer server, long id, Channel channel, ServerMode mode, SessionEnvironment environment) {
        this.server = server;
        this.channel = channel;
        this.address = Addresses.text(channel.remoteAddress());
        this.mode = mode;
        this.environment = environment;
        this.nanoTime = environment::nanoTime;
        this.openedNanos = nanoTime.getAsLong();
        this.quietSinceNanos = nanoTime.getAsLong();
        this.hotKeys = server.host().hotKeysOfThisLoop();
        this.stateMemory = server.buffers().state().newAccount();
        this.session = new ClientSession(id, channel.eventLoop(), server.host().cache(), this);
        session.setDefaultLevels(server.host().levels());
        session.setDefaultOrder(
                mode.isCluster() ? CommandOrder.SLOT : server.host().order());
        this.requests = new RequestStream(
                server.boundsOf(session), server.requestBytes(), channel.eventLoop(), new RequestListener());
        this.routing = server.redirects().new ClientRouting(isExternal());
        this.pipeline = new CommandPipeline(server.replyBudget().maxBytes(), server.pipelineBudget());
        this.auth = new ConnectionAuth(server, session, channel);
        this.resolver = new CommandResolver(server, session, routing);
        this.scheduler = new CommandScheduler(server, session, nanoTime, this::processRequests);
        this.slowCommands = new SlowCommands(server.statistics().observer().slowLog(), session, nanoTime);
        this.commandTimer = new CommandTimer(server.statistics(), session, slowCommands, nanoTime);
        this.replies = new ReplyStream(server, channel, nanoTime, requests::backlogBytes, new ReplyListener());
        this.stall = new OutputStall(channel, replies::isOutputFull, this::resume);
        session.setRecorderFactory(server.statistics()::newRecorder);
        session.setTrackedCaches(server.tracking()::tracks);
    }

    ClientSession session() {
        return session;
    }

    // ---- lifecycle

    @Override
    public void channelActive(ChannelHandlerContext context) {
        switch (server.opened(this)) {
            case ACCEPTED -> auth.startTimeout();
            case LIMIT_REACHED -> {
                reject("ERR max number of clients reached");
                server.closed(this);
                // Frees the descriptor without waiting for the client to close its side.
                context.close();
            }
            // Close without an error reply, so that the client treats it as a closed port and tries another node.
            case STOPPING -> {
                closeAfterReplies();
                context.close();
            }
        }
    }

    private void reject(String error) {
        replies.writeError(error);
        flushAndClose();
    }

    @Override
    public void closeAfterReplies() {
        if (state == State.SERVING) {
            state = State.CLOSING;
        }
    }

    /**
     * Closes the connection gracefully: stops reading, and completes the requests already received. Every executed
     * command gets its reply, so the client can safely retry the others. No command starts after
     * {@value #CLOSE_TIMEOUT_SECONDS} s. Thread-safe.
     */
    void closeGracefully() {
        channel.eventLoop().execute(() -> {
            isDraining = true;
            channel.eventLoop().schedule(this::stopStartingCommands, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            processRequests();
        });
    }

    /**
     * Closes the connection like {@link #closeGracefully}, but between transactions: a client that reconnects would
     * send the rest of one without its {@code WATCH} or {@code MULTI}. Thread-safe.
     */
    void closeBetweenTransactions() {
        channel.eventLoop().execute(() -> isLeaving = true);
        closeGracefully();
    }

    private boolean isFinishingTransaction() {
        return isLeaving && !isInputShutDown && session.transaction().isInProgress();
    }

    private void stopStartingCommands() {
        closeAfterReplies();
        waiting = null;
        scheduler.stop();
        closeIfDone();
    }

    /** Returns the state that decides whether this client can be redirected. */
    Redirects.ClientRouting routing() {
        return routing;
    }

    /**
     * Returns whether the client is new and has sent only its handshake; see
     * {@link ConnectionAuth#isAwaitingFirstCommand}. Thread-safe.
     */
    boolean isAwaitingFirstCommand(long nowNanos) {
        return auth.isAwaitingFirstCommand(nowNanos);
    }

    /** Returns whether the final reply before closing has been sent. Thread-safe. */
    boolean isDrained() {
        return replies.isDrained();
    }

    /** Closes the connection immediately. Thread-safe. */
    @Override
    public void kill() {
        isKilled = true;
        channel.close().addListener(closed -> {
            if (isDisconnected && state != State.CLOSED) {
                release();
            }
        });
    }

    /** Applies Redis' {@code timeout}, which exempts subscribers, monitors and blocked clients. */
    void closeIfIdle() {
        if (FairQueue.isWaiting(channel)) {
            quietSinceNanos = nanoTime.getAsLong();
            return;
        }
        long timeoutNanos = TimeUnit.SECONDS.toNanos(session.cache().idleSeconds());
        boolean isExempt =
                mode == ServerMode.SENTINEL || session.subscriptions().isSubscribed() || session.isMonitor();
        boolean isBusy = !pipeline.isEmpty() || waiting != null || requests.isWaitingForMemory() || isPaused;
        long idleNanos = nanoTime.getAsLong() - Math.max(quietSinceNanos, commandTimer.lastNanos());
        if (timeoutNanos > 0
                && !isExempt
                && !isBusy
                && idleNanos > timeoutNanos
                && Transport.nanosSinceDataSent(channel) > timeoutNanos) {
            kill();
        }
    }

    private void closeIfDone() {
        if (state == State.CLOSING && pipeline.isEmpty()) {
            flushAndClose();
        }
    }

    private void flushAndClose() {
        if (isDisconnected) {
            release();
            return;
        }
        if (isLeaving) {
            server.tracking().invalidateBeforeClose(session);
        }
        state = State.CLOSED;
        server.stopped(this);
        auth.stop();
        session.stopTracking();
        replies.close();
        // Force the close if the client does not read its last replies in time.
        deadline = channel.eventLoop().schedule(() -> channel.close(), CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Handles the end of the client's input. If it closely follows the last command, as with {@code nc -N}, or if
     * replies are off, all commands still run. After a longer wait the client has presumably timed out, so the
     * connection is closed.
     */
    private void onInputShutdown() {
        long nowNanos = nanoTime.getAsLong();
        hasFinishedSending = !mayHaveTimedOut(nowNanos);
        mustReadReplies = backlogSinceNanos != null && nowNanos - backlogSinceNanos > MAX_PATIENT_WAIT_NANOS;
        isInputShutDown = true;
        if (replies.isDrained() || (hasBeenQuiet() && !isFireAndForget())) {
            kill();
        } else {
            isDraining = true;
            processRequests();
        }
    }

    private boolean mayHaveTimedOut(long nowNanos) {
        // The end of the input makes epoll read what backpressure has left in the socket, which may be old.
        boolean hasOldInput = !channel.config().isAutoRead() && nowNanos - readingStoppedNanos > MAX_PATIENT_WAIT_NANOS;
        return hasBeenQuiet()
                || hasOldInput
                || pipeline.longestWaitNanos(nowNanos) > MAX_PATIENT_WAIT_NANOS
                || (busySinceNanos != null && nowNanos - busySinceNanos > MAX_PATIENT_WAIT_NANOS)
                || isAbandoned(nowNanos);
    }

    /**
     * Discards the replies. The commands of a client that {@linkplain #isFireAndForget does not want them} still run,
     * until one blocks. After a reset, they run only until the client could have timed out.
     */
    @Override
    public void channelInactive(ChannelHandlerContext context) {
        hasFinishedSending = hasFinishedSending && !mustReadReplies;
        boolean mayContinue = state != State.CLOSED
                && !isKilled
                && !session.isBlocked()
                && (isFireAndForget() || (!stall.isStalled() && (isInputShutDown || !hasBeenQuiet())));
        isDisconnected = true;
        isInputShutDown = true;
        isReading = false;
        auth.stop();
        stall.reset();
        replies.discard();
        if (mayContinue && (!pipeline.isEmpty() || waiting != null || requests.hasMore())) {
            if (!isFireAndForget()) {
                long leftNanos = quietSinceNanos + Requester.MIN_CLIENT_TIMEOUT_NANOS - nanoTime.getAsLong();
                deadline = channel.eventLoop().schedule(this::release, leftNanos, TimeUnit.NANOSECONDS);
            }
            isDraining = true;
            processRequests();
        } else {
            release();
        }
    }

    private boolean hasBeenQuiet() {
        return server.pauseDetector().exceedsThreshold(nanoTime.getAsLong() - quietSinceNanos);
    }

    /** Drops the commands that have not started, and releases the session. */
    private void release() {
        state = State.CLOSED;
        waiting = null;
        if (deadline != null) {
            deadline.cancel(false);
        }
        requests.close(pipeline.reservedBytes());
        pipeline.close();
        session.release();
        server.host().channels().removeAll(session);
        stateMemory.close();
        scheduler.stop();
        server.closed(this);
    }

    // ---- requests

    @Override
    public void channelRead(ChannelHandlerContext context, Object read) {
        ByteBuf bytes = (ByteBuf) read;
        server.statistics().read(bytes.readableBytes());
        quietSinceNanos = nanoTime.getAsLong();
        if (state != State.SERVING) {
            bytes.release();
            return;
        }
        isReading = true;
        requests.add(bytes, stall.isStalled());
        slowCommands.resetArrival();
        processRequests();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        isReading = false;
        if (!scheduler.failedWrites().isEmpty()) {
            processRequests();
        }
        // Commands must start before those that arrive later on other connections.
        scheduler.startQueued();
        if (!canFlushWithExec()) {
            replies.flush();
        }
    }

    /** Returns whether the only new replies are those of a block whose {@code EXEC} is running. They share its write. */
    private boolean canFlushWithExec() {
        return lastCommand.equals("exec") && !pipeline.isEmpty() && replies.hasFlushed(replyBytesBeforeMulti);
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
        slowCommands.resetArrival();
        processRequests();
        replies.scheduleFlush();
    }

    /** Starts as many commands as the pipeline allows, and updates backpressure. */
    private void processRequests() {
        if (isProcessing) {
            return;
        }
        isProcessing = true;
        commandTimer.startIteration();
        try {
            while (state == State.SERVING && hasCapacity()) {
                boolean isNew = waiting == null;
                ResolvedCommand next = waiting == null ? next() : waiting;
                if (next == null) {
                    onInputConsumed();
                    break;
                }
                waiting = null;
                if (!next.disablesReplies() && isAbandoned(commandTimer.lastNanos())) {
                    closeAfterReplies();
                    break;
                }
                int slot = scheduler.slotOf(next);
                CompletableFuture<?> earlierWrites =
                        isNew ? scheduler.awaitOtherConnections(next, quietSinceNanos) : null;
                if (earlierWrites != null) {
                    pauseUntil(earlierWrites);
                }
                if (isPaused || scheduler.mustWait(next, slot)) {
                    waiting = next;
                    break;
                }
                if ((hasGivenUpDuringWait() && !next.disablesReplies())
                        || (isDisconnected
                                && !isFireAndForget()
                                && next.command().has(Command.Flag.BLOCKING))
                        || (isLeaving && session.transaction().isStartedBy(next.command()))) {
                    closeAfterReplies();
                    break;
                }
                if (backlogSinceNanos != null && mayWrite(next) && mayHaveMissedDisconnect(backlogSinceNanos)) {
                    rejectRequest(CUT_OFF);
                    closeAfterReplies();
                    break;
                }
                run(next, slot);
            }
        } catch (ProtocolException e) {
            server.statistics().malformed();
            LOG.debug("{}: {}", address(), e.getMessage());
            rejectRequest(e.reply());
            closeAfterReplies();
        } finally {
            commandTimer.endBatch();
            isProcessing = false;
        }
        if (stall.isTimedOut() && isBacklogFull() && state == State.SERVING) {
            rejectPipeline();
        }
        requests.release(state != State.SERVING);
        slowCommands.setWaitingForMemory(requests.isWaitingForMemory());
        replies.buffers().update();
        boolean isInputDone = isDraining && !isFinishingTransaction();
        if (isInputDone && waiting == null && pipeline.isEmpty() && hasCapacity()) {
            // Any remaining input is an incomplete request.
            closeAfterReplies();
        }
        boolean isBusy = requests.isWaitingForMemory() || (requests.hasMore() && (waiting != null || !hasCapacity()));
        if (!isBusy && waiting == null) {
            backlogSinceNanos = null;
        } else if (busySinceNanos == null) {
            busySinceNanos = nanoTime.getAsLong();
            backlogSinceNanos = backlogSinceNanos == null ? busySinceNanos : backlogSinceNanos;
        }
        boolean hasEnoughInput = requests.isWaitingForMemory()
                || (isBusy && (replies.isOutputFull() || requests.unreadBytes() >= READ_AHEAD_BYTES));
        boolean shouldStopReading =
                isInputDone || state != State.SERVING || (stall.isStalled() ? isBacklogFull() : hasEnoughInput);
        if (channel.config().isAutoRead() == shouldStopReading && state != State.CLOSED) {
            channel.config().setAutoRead(!shouldStopReading);
            if (shouldStopReading) {
                readingStoppedNanos = nanoTime.getAsLong();
            } else {
                // A half-close may have been waiting unread, so the time under backpressure does not make it late.
                quietSinceNanos = nanoTime.getAsLong();
            }
        }
        if (!isReading) {
            scheduler.startQueued();
        }
        closeIfDone();
    }

    /**
     * Ends the rejections that follow {@link FailedWrites}. If the pipeline continues beyond the received input, its end is
     * unknown, so the connection closes as if the server had crashed.
     */
    private void onInputConsumed() {
        if (scheduler.failedWrites().isEmpty() || isReading || !hasCapacity()) {
            return;
        }
        if (!(session.transaction().isOpen() && session.transaction().isAborted())) {
            // Otherwise EXEC is still to come, and is a failed write too.
            scheduler.failedWrites().clear();
        }
        if (session.order() == CommandOrder.FULL && requests.hasStartOfRequest()) {
            rejectRequest(AFTER_FAILED_WRITE);
            closeAfterReplies();
        } else if (session.order() == CommandOrder.FULL && !channel.config().isAutoRead()) {
            closeAfterReplies();
        }
    }

    private boolean mayWrite(ResolvedCommand next) {
        return !next.command().isReadOnly()
                || next.command().isScript()
                || session.transaction().isOpen();
    }

    /** Returns whether the client has disconnected during a long wait of the command that is about to start. */
    private boolean hasGivenUpDuringWait() {
        Long sinceNanos = busySinceNanos;
        if (sinceNanos == null) {
            return false;
        }
        busySinceNanos = null;
        return nanoTime.getAsLong() - sinceNanos > Requester.MIN_CLIENT_TIMEOUT_NANOS
                && !isFireAndForget()
                && server.pauseDetector().hasDisconnected(channel, nanoTime.getAsLong());
    }

    @Override
    public boolean mayHaveMissedDisconnect(long sinceNanos) {
        return !isFireAndForget() && server.host().wasIsolatedSince(sinceNanos + Requester.MIN_CLIENT_TIMEOUT_NANOS);
    }

    private long maxBacklogBytes() {
        return server.buffers().maxBytes() / 2;
    }

    private boolean isBacklogFull() {
        return requests.backlogBytes() >= maxBacklogBytes();
    }

    private void rejectPipeline() {
        String reason = "pipeline too long: " + Units.bytes(maxBacklogBytes())
                + " of commands are waiting for the client to read its replies";
        server.logProblem(host() + ": " + reason);
        rejectRequest(
                Reply.error("ERR " + reason + "; this and all later commands were not run; send shorter pipelines"));
        closeAfterReplies();
    }

    @Override
    public boolean isAbandoned(long nowNanos) {
        long pauseNanos = server.pauseDetector().lastPauseEnd(nowNanos);
        if (isFireAndForget()) {
            return false;
        }
        if (pauseNanos != lastPauseNanos && !isAbandoned) {
            lastPauseNanos = pauseNanos;
            isAbandoned = state == State.CLOSED || server.pauseDetector().hasDisconnected(channel, pauseNanos);
            if (isAbandoned) {
                server.logProblem(host() + ": client disconnected while this node was paused; dropping its commands");
            }
        }
        return isAbandoned;
    }

    private boolean hasCapacity() {
        return pipeline.hasCapacity() && !isPaused && replies.hasCapacity();
    }

    /**
     * Returns the next valid command, or null if more input or pipeline capacity is needed. Invalid requests receive an
     * error reply.
     */
    private @Nullable ResolvedCommand next() throws ProtocolException {
        while (requests.hasMore()) {
            CommandRequest request = requests.next();
            if (request == null) {
                return null;
            }
            try {
                return resolver.resolve(request);
            } catch (CommandException e) {
                if (HTTP_MARKERS.contains(request.name())) {
                    server.logProblem(host() + ": disconnected: received an HTTP request; use the HTTP port instead");
                    closeAfterReplies();
                    return null;
                }

                requests.release(request);
                session.transaction().onRejected(request, e.reply());
                if (e.reply() instanceof Reply.Failed failed && failed.text().startsWith("LOADING ")) {
                    // The node may become ready before the end of the pipeline.
                    scheduler.failedWrites().add(CommandScheduler.ANY_SLOT, failed);
                }
                rejectRequest(e.reply());
                if (!hasCapacity()) {
                    return null;
                }
            }
        }
        return null;
    }

    private void run(ResolvedCommand next, int slot) {
        long nowNanos = commandTimer.onStarted(next);
        boolean isReplyWanted = session.shouldReplyToNext() || next.enablesReplies();
        PendingCommand pending = new PendingCommand(next, isReplyWanted, nowNanos, onReply);
        slowCommands.onAdded(pending);
        lastCommand = next.command().name();
        replyBytesBeforeMulti = session.transaction().isOpen() ? replyBytesBeforeMulti : replies.bytes();
        auth.onCommand(next.command());
        pipeline.add(pending, next);
        if (pending.isBlocking()) {
            // It could keep other large requests waiting forever, so it counts as state of the connection instead.
            requests.release(next.request());
        } else {
            requests.onStarted(pending.reservedBytes());
        }
        server.tracking().beforeCommand(session, next);
        scheduler.add(pending, slot, requests.hasMore(), nowNanos);
        pending.handlerReturned();
    }

    // ---- replies

    /** Sends the error for a request that was rejected before it started, in request order. */
    private void rejectRequest(Reply reply) {
        PendingCommand rejected =
                new PendingCommand(null, session.shouldReplyToNext(), commandTimer.lastNanos(), this::complete);
        rejected.complete(reply);
        pipeline.addRejected(rejected);
        commandTimer.onCompleted(rejected, reply);
        pipeline.writeCompleted(rejected, reply, replies, session);
    }

    private void onReply(PendingCommand command, Reply result) {
        if (session.hasNewWrites()) {
            server.tracking().replyAfterInvalidations(session, () -> complete(command, result));
        } else {
            complete(command, result);
        }
    }

    private void complete(PendingCommand command, Reply result) {
        if (command.isExclusive()) {
            replies.budget().releaseReservation();
        }
        Reply reply = resolver.finalReply(command, result);
        if (CommandRetry.shouldRetry(session, reply, command.startNanos()) && command.isRepeatable()) {
            if (command.queue() != null) {
                command.queue().discardSnapshot();
            }
            CommandRetry.schedule(session, command, () -> retry(command, reply), () -> complete(command, reply));
            return;
        }
        if (!isLeaving && ClusterErrors.isClusterFault(reply) && server.host().shouldShedClients()) {
            // The client cannot be redirected, but asks Sentinel or its load balancer again when it reconnects.
            closeBetweenTransactions();
        }
        command.complete(reply);
        pipeline.onCompleted();
        scheduler.onCompleted(command, result);
        if (command.reservedBytes() > 0) {
            requests.onCompleted(command.reservedBytes(), nanoTime.getAsLong() - command.startNanos());
        }
        if (state == State.CLOSED) {
            commandTimer.onCompletedAfterClose(command);
            scheduler.startQueued();
            return;
        }
        commandTimer.onCompleted(command, reply);
        pipeline.adaptWindow(commandTimer.lastNanos() - command.startNanos());
        pipeline.writeCompleted(command, reply, replies, session);
        if (!isProcessing) {
            if (requests.hasMore()
                    || waiting != null
                    || state != State.SERVING
                    || isDraining
                    || !scheduler.failedWrites().isEmpty()) {
                processRequests();
            } else {
                scheduler.startQueued();
            }
            replies.scheduleFlush();
        }
    }

    /** Runs a command again that has lacked memory, unless its reply would still be rejected. */
    private void retry(PendingCommand command, Reply error) {
        if (server.replyBudget().hasCapacity()) {
            scheduler.run(command, null, nanoTime.getAsLong());
        } else {
            complete(command, error);
        }
    }

    @Override
    public void push(Reply message) {
        if (state != State.CLOSED && channel.isActive()) {
            replies.push(message, session.protocol());
        }
    }

    @Override
    public void setBlocked(boolean isBlocked) {
        server.setBlocked(this, isBlocked);
    }

    @Override
    public HotKeySketch hotKeys() {
        return hotKeys;
    }

    @Override
    public SessionEnvironment environment() {
        return environment;
    }

    @Override
    public long writeTimeoutNanos() {
        return server.host().writeTimeoutNanos();
    }

    @Override
    public boolean tryReserveReply(long bytes) {
        return replies.budget().tryReserve(bytes);
    }

    @Override
    public MemoryQuota.Account stateMemory() {
        return stateMemory;
    }

    @Override
    public MemoryQuota workingMemory() {
        return server.host().workingMemory();
    }

    @Override
    public void afterReplies(Runnable task) {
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

    // ---- client identity and state

    /**
     * Applies a change of the users: updates the permissions, or disconnects the client if its credentials are no longer
     * valid. Thread-safe.
     */
    void revalidateUser() {
        channel.eventLoop().execute(() -> {
            if (!auth.revalidate()) {
                // Running commands complete, but blocked ones time out, and the client receives no more messages.
                isDraining = true;
                session.release();
                server.host().channels().removeAll(session);
                stopStartingCommands();
            } else {
                scheduler.recheckPermissions();
                waiting = waiting == null ? null : waiting.recheckPermissions(session, AccessDenial::error);
            }
        });
    }

    @Override
    public boolean isOpen() {
        return state != State.CLOSED;
    }

    @Override
    public boolean isInputClosed() {
        return isDraining || !isClientConnected();
    }

    @Override
    public boolean isClientConnected() {
        return state != State.CLOSED && !isInputShutDown && !environment.hasPeerClosed(channel, nanoTime.getAsLong());
    }

    @Override
    public boolean isFireAndForget() {
        return (hasFinishedSending || session.areRepliesOff()) && state != State.CLOSED && !isKilled;
    }

    /** Sets or clears the authenticated user, and adjusts the request size limits. */
    @Override
    public void setUser(@Nullable User user) {
        auth.setUser(user);
        requests.setBounds(server.boundsOf(session));
    }

    @Override
    public boolean isExternal() {
        return server.host().isExternalClient(channel.remoteAddress());
    }

    @Override
    public ServerMode mode() {
        return mode;
    }

    @Override
    public int localPort() {
        return server.port(mode);
    }

    @Override
    public @Nullable BitSet masterSlots() {
        return mode == ServerMode.CLUSTER
                ? server.host().masterSlots().get(session.cache().replicas()).localSlots()
                : null;
    }

    /** Returns the client's host without the port, which differs on every connection attempt. */
    @Override
    public String host() {
        return Addresses.host(channel);
    }

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public ResolvedCommand resolve(CommandRequest request, CacheSettings selected) {
        return resolver.resolve(request, selected);
    }

    @Override
    public boolean isPermitted(CommandRequest request, CacheSettings selected) {
        return resolver.isPermitted(request, selected);
    }

    @Override
    public CacheSettings cacheOf(CacheSettings selected, byte[] key) {
        return server.host().cacheOf(selected, key);
    }

    @Override
    public @Nullable AccessDenial denial(CommandRequest request, CacheSettings cache) {
        return resolver.denial(request, cache);
    }

    @Override
    public CommandException deny(AccessDenial denial, boolean isFromScript) {
        server.audit().recordDenial(session, denial, isFromScript);
        return new CommandException(isFromScript ? denial.errorInScript() : denial.error());
    }

    @Override
    public ClientInfo info() {
        long now = nanoTime.getAsLong();
        return ClientInfo.of(
                session,
                TimeUnit.NANOSECONDS.toSeconds(now - openedNanos),
                TimeUnit.NANOSECONDS.toSeconds(now - commandTimer.lastNanos()),
                requests.unreadBytes(),
                pipeline.inFlightBytes(),
                replies.unsentBytes(),
                new ClientInfo.Traffic(requests.bytes(), replies.bytes(), pipeline.commands()),
                lastCommand);
    }

    // ---- errors and channel events

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (TlsDetector.PLAIN_TEXT.equals(event)) {
            server.logRejection(session, "rejected a plaintext connection; enable TLS in the client");
            reject("ERR this port requires TLS");
        } else if (event == TrustMonitor.Event.DISTRUSTED) {
            server.logRejection(session, "disconnected: " + TrustMonitor.DISTRUSTED_REASON);
            closeGracefully();
        } else if (event instanceof ChannelInputShutdownEvent) {
            onInputShutdown();
        } else if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            server.logRejection(
                    session, TlsFailure.ofHandshake(handshake.cause()).reason());
            context.close();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("{}: {}", address(), cause.toString());
        } else {
            LOG.error("closing the connection from {} after an unexpected error", address(), cause);
        }
        if (!(cause instanceof IOException)) {
            closeAfterReplies();
            kill();
        }
        context.close();
    }
}
