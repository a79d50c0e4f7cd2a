package io.murmur.redis.server;

import io.murmur.model.Units;
import io.murmur.redis.resp.ClusterErrors;
import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.RequestDecoder;
import io.murmur.spi.timing.WaitCause;
import io.murmur.spi.timing.WaitRecorder;
import io.murmur.transport.Addresses;
import io.murmur.transport.ClientBuffers;
import io.murmur.transport.LargeArrayWrite;
import io.murmur.transport.Transport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes replies to a client, coalescing those of one event-loop iteration into a single flush. Confined to the
 * connection's event loop.
 *
 * <p>A small reply is encoded immediately. A large one is queued, and encoded only as fast as the socket accepts it. Later
 * replies and push messages wait behind it.
 *
 * <p>Queued replies count towards the {@link ReplyBudget}, which makes other large reads wait. A slow client must
 * not block them, so its replies move to {@link ClientBuffers}, which disconnects the slowest clients when memory runs
 * out. Push messages, and replies that cannot wait for an exhausted budget, count there from the start.
 */
final class ReplyStream {

    /** The output buffer limit for pub/sub clients, as in Redis. */
    private static final long MAX_UNREAD_BYTES = 32 << 20;

    /** Push messages are flushed at this size, so that a burst is not held in memory once for each subscriber. */
    private static final int PUSH_FLUSH_BYTES = 8 << 10;

    /** Encoding pauses after this many bytes, until the socket has accepted them. */
    private static final int WINDOW_BYTES = 32 << 10;

    /** Encoding lets the event loop serve other clients after this many bytes. */
    private static final int YIELD_BYTES = 256 << 10;

    /** The interval at which a queue that has not emptied is checked, and the pages of its replies are retained. */
    private static final int CHECK_SECONDS = 5;

    /** How long replies may keep a contended budget if moving them to {@link ClientBuffers} would exceed that limit. */
    private static final int MAX_BLOCKING_SECONDS = 10;

    /** How long a streamed reply may make no progress. It keeps the obsolete pages of its collection on disk. */
    private static final int MAX_STALLED_SECONDS = 300;

    /** The pause before another attempt to read a part of a streamed reply. */
    private static final int RETRY_MILLIS = 50;

    /** Receives the events that determine whether the connection can start commands. */
    interface Listener {
        /** Called when {@link #isOutputFull} may have changed. */
        void onOutputChanged();

        /** Called when the queue has emptied after a pause. */
        void onQueueEmpty();
    }

    private final RespServer server;
    private final Channel channel;
    private final LongSupplier nanoTime;
    private final Listener listener;
    private final ReplyWriter writer;
    private final ClientBuffers.Account buffers;
    private final ReplyBudget.Share budget;
    private final Deque<QueuedReply> queue = new ArrayDeque<>(0);
    private final Runnable scheduledFlush = this::runScheduledFlush;
    private @Nullable ChannelFuture lastWrite;
    private @Nullable Future<?> checks;
    private boolean hasUnflushedWrites;
    private boolean isFlushScheduled;
    private boolean isWaitingForSocket;
    private boolean isClosing;
    private boolean isClosed;
    private volatile boolean isDrained;
    private long bytesCounted;

    /** The value of {@link #bytes} when the socket was last known to have accepted everything. */
    private long bytesAccepted;

    /** The total {@link QueuedReply#bufferedBytes} of the queue. */
    private long bufferedBytes;

    /** The size of the push messages in the queue. */
    private long pushBytes;

    /** When the queue was last empty, from {@link #nanoTime}. */
    private long queuedNanos;

    /** When encoding last started or resumed, from {@link #nanoTime}. */
    private long progressNanos;

    /** When the current wait for the socket began, from {@link #nanoTime}. */
    private long socketWaitNanos;

    /**
     * Creates the output of a connection.
     *
     * @param inputBytes returns the bytes of requests that the connection buffers because its client does not read
     */
    ReplyStream(RespServer server, Channel channel, LongSupplier nanoTime, LongSupplier inputBytes, Listener listener) {
        this.server = server;
        this.channel = channel;
        this.nanoTime = nanoTime;
        this.listener = listener;
        this.writer = new ReplyWriter(channel.alloc(), this::writeToChannel);
        this.buffers = server.buffers().register(channel, () -> inputBytes.getAsLong() + bufferedBytes);
        this.budget = server.replyBudget().new Share();
    }

    /** Returns the total number of reply bytes written. */
    long bytes() {
        return writer.bytes();
    }

    /** Returns whether the replies up to an earlier value of {@link #bytes} have been flushed. */
    boolean hasFlushed(long bytes) {
        return bytesCounted >= bytes;
    }

    /** Returns the size of the output that the socket has not accepted yet. */
    long unsentBytes() {
        return pendingWriteBytes()
                + queue.stream().mapToLong(QueuedReply::heapBytes).sum();
    }

    private long pendingWriteBytes() {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        return waiting == null ? 0 : waiting.totalPendingWriteBytes();
    }

    ClientBuffers.Account buffers() {
        return buffers;
    }

    ReplyBudget.Share budget() {
        return budget;
    }

    /** Returns whether another reply would be encoded without waiting. */
    boolean hasCapacity() {
        return isClosed || (queue.isEmpty() && channel.isWritable());
    }

    /** Returns whether the output waits for the client to read. */
    boolean isOutputFull() {
        return isWaitingForSocket || !channel.isWritable();
    }

    /** Sends a reply, and returns its approximate size in bytes. */
    long write(Reply reply, int protocol, PendingCommand command) {
        if (isClosed) {
            command.onReplySent(0);
            return 0;
        }
        long heapBytes = ReplyWriter.bytesOf(reply);
        if (queue.isEmpty() && heapBytes <= RequestDecoder.LARGE_VALUE_BYTES) {
            long before = writer.bytes();
            writer.write(reply, protocol);
            return writer.bytes() - before;
        }
        enqueue(QueuedReply.ofReply(reply, protocol, heapBytes, command));
        return heapBytes;
    }

    /** Sends an error to a client that has sent no command. */
    void writeError(String error) {
        writer.write(new Reply.Failed(error), 2);
    }

    /** Sends a push message, or disconnects the client if its output buffer exceeds the limit. */
    void push(Reply message, int protocol) {
        if (pendingWriteBytes() + pushBytes > MAX_UNREAD_BYTES) {
            server.logProblem("disconnecting a slow subscriber with more than " + MAX_UNREAD_BYTES + " unread bytes");
            channel.close();
            return;
        }
        long heapBytes = ReplyWriter.bytesOf(message);
        if (!queue.isEmpty() || heapBytes > RequestDecoder.LARGE_VALUE_BYTES) {
            enqueue(QueuedReply.ofPush(message, protocol, heapBytes));
            return;
        }
        writer.write(message, protocol);
        if (writer.bytes() - bytesCounted >= PUSH_FLUSH_BYTES) {
            flush();
        } else {
            scheduleFlush();
        }
    }

    // ---- large replies

    private void enqueue(QueuedReply reply) {
        if (isClosed) {
            return;
        }
        queue.add(reply);
        pushBytes += reply.isPush() ? reply.heapBytes() : 0;
        if (reply.isPush() || !server.replyBudget().hasCapacity()) {
            moveToBuffers(reply);
            buffers.updateNow();
        } else {
            budget.add(reply.budgetBytes());
        }
        if (queue.size() == 1 && !encodeQueue() && !isClosed) {
            queuedNanos = nanoTime.getAsLong();
            progressNanos = queuedNanos;
            checks = channel.eventLoop()
                    .scheduleWithFixedDelay(this::check, CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS);
        }
    }

    private void moveToBuffers(QueuedReply reply) {
        if (reply.bufferedBytes() == 0) {
            reply.largeStrings().forEach(buffers::share);
        }
        bufferedBytes += reply.moveToBuffers();
    }

    /** Encodes the queued replies. Returns true if none is left, or else arranges a call of {@link #resume}. */
    private boolean encodeQueue() {
        // The TLS handler encrypts a whole string in one step, which would copy it for each client.
        boolean shouldSlice = channel.pipeline().get(SslHandler.class) != null;
        long yieldAtBytes = writer.bytes() + YIELD_BYTES;
        while (!queue.isEmpty()) {
            QueuedReply first = queue.element();
            first.onFirstInQueue(nanoTime);
            if (writer.bytes() - bytesAccepted >= WINDOW_BYTES) {
                if (!flushWindow()) {
                    return false;
                }
            } else if (first.isEncoded()) {
                dequeue();
            } else if (writer.bytes() >= yieldAtBytes) {
                resumeLater();
                return false;
            } else {
                long before = first.budgetBytes();
                Reply.Parts parts = first.step(writer, shouldSlice);
                if (first.budgetBytes() != before) {
                    budget.add(first.budgetBytes() - before);
                }
                if (parts != null) {
                    flush();
                    readPart(first, parts);
                    return false;
                }
            }
        }
        flush();
        return true;
    }

    /** Flushes the output. Returns true if the socket has accepted it, or else resumes when it has. */
    private boolean flushWindow() {
        flush();
        bytesAccepted = writer.bytes();
        ChannelFuture write = Objects.requireNonNull(lastWrite);
        if (write.isSuccess()) {
            return true;
        }
        isWaitingForSocket = true;
        socketWaitNanos = nanoTime.getAsLong();
        listener.onOutputChanged();
        write.addListener(done -> {
            if (done.isSuccess()) {
                endSocketWait();
                listener.onOutputChanged();
                resumeLater();
            }
        });
        return false;
    }

    /** Ends a wait for the client to read, which does not make the reply's command slow. */
    private void endSocketWait() {
        if (isWaitingForSocket && !queue.isEmpty()) {
            queue.element().waits().addWait(WaitCause.BLOCKED, socketWaitNanos, nanoTime.getAsLong());
        }
        isWaitingForSocket = false;
    }

    private void dequeue() {
        QueuedReply sent = queue.remove();
        sent.onEnd(nanoTime.getAsLong());
        budget.add(-sent.budgetBytes());
        pushBytes -= sent.isPush() ? sent.heapBytes() : 0;
        if (sent.bufferedBytes() > 0) {
            bufferedBytes -= sent.bufferedBytes();
            buffers.updateNow();
            sent.largeStrings().forEach(buffers::unshare);
        }
    }

    /** Reads the next part of a streamed reply, and then resumes. A reply that has begun cannot become an error. */
    private void readPart(QueuedReply reply, Reply.Parts parts) {
        if (isClosed) {
            return;
        }
        parts.next(reply.waits(), part -> {
            budget.releaseReservation();
            if (ClusterErrors.isTransientWithoutEffect(part)) {
                channel.eventLoop()
                        .schedule(
                                reply.waits().afterWait(WaitCause.QUEUE, nanoTime, () -> readPart(reply, parts)),
                                RETRY_MILLIS,
                                TimeUnit.MILLISECONDS);
            } else if (part instanceof Reply.Failed failed) {
                disconnect("the rest of its reply cannot be read: " + failed.text());
            } else if (!isClosed) {
                long before = reply.budgetBytes();
                reply.addPart(part, writer);
                budget.add(reply.budgetBytes() - before);
                resumeLater();
            }
        });
    }

    /** Unlike {@code execute}, a scheduled task lets the event loop poll its sockets first. */
    private void resumeLater() {
        WaitRecorder waits =
                queue.isEmpty() ? WaitRecorder.NONE : queue.element().waits();
        channel.eventLoop().schedule(waits.afterWait(WaitCause.QUEUE, nanoTime, this::resume), 0, TimeUnit.NANOSECONDS);
    }

    private void resume() {
        progressNanos = nanoTime.getAsLong();
        if (!isClosed && encodeQueue()) {
            stopChecks();
            if (isClosing) {
                close();
            }
            listener.onQueueEmpty();
        }
    }

    private void check() {
        long pausedNanos = nanoTime.getAsLong() - progressNanos;
        long stalledSeconds =
                TimeUnit.NANOSECONDS.toSeconds(Math.min(pausedNanos, Transport.nanosSinceDataSent(channel)));
        List<Reply.Parts> streamed = queue.stream()
                .flatMap(reply -> reply.unfinishedParts().stream())
                .toList();
        if (stalledSeconds >= MAX_STALLED_SECONDS && !streamed.isEmpty()) {
            disconnect(
                    "its reply from a large collection has made no progress for " + Units.seconds(MAX_STALLED_SECONDS));
        } else {
            streamed.forEach(Reply.Parts::retain);
        }
        if (isWaitingForSocket && server.replyBudget().isContended()) {
            yieldBudget();
        }
    }

    /** Frees the budget for other clients. If that may disconnect a client, this one first gets more time to read. */
    private void yieldBudget() {
        long bytes = queue.stream().mapToLong(QueuedReply::budgetBytes).sum();
        if (server.buffers().usedBytes() + bytes <= server.buffers().maxBytes()
                || nanoTime.getAsLong() - queuedNanos >= TimeUnit.SECONDS.toNanos(MAX_BLOCKING_SECONDS)) {
            queue.forEach(this::moveToBuffers);
            budget.add(-bytes);
            buffers.updateNow();
        }
    }

    private void stopChecks() {
        if (checks != null) {
            checks.cancel(false);
            checks = null;
        }
    }

    private void disconnect(String reason) {
        if (!isClosed) {
            server.logProblem(Addresses.host(channel) + ": disconnected, because " + reason);
            flush();
            discard();
            channel.close();
        }
    }

    // ---- flushing and closing

    /** Schedules a flush after the tasks that are already queued on the event loop. */
    void scheduleFlush() {
        if (!isFlushScheduled && !isClosed) {
            isFlushScheduled = true;
            channel.eventLoop().execute(scheduledFlush);
        }
    }

    void flush() {
        if (!isClosed) {
            flushWriter();
            if (hasUnflushedWrites) {
                hasUnflushedWrites = false;
                channel.flush();
            }
        }
    }

    private void runScheduledFlush() {
        isFlushScheduled = false;
        flush();
    }

    private void flushWriter() {
        writer.flush();
        server.statistics().wrote(writer.bytes() - bytesCounted);
        bytesCounted = writer.bytes();
    }

    private void writeToChannel(ByteBuf buffer) {
        hasUnflushedWrites = true;
        lastWrite = channel.write(LargeArrayWrite.of(channel, buffer));
    }

    /** Discards unsent replies after the client has disconnected. */
    void discard() {
        isClosed = true;
        writer.discard();
        endSocketWait();
        queue.forEach(reply -> reply.onEnd(nanoTime.getAsLong()));
        queue.clear();
        budget.close();
        stopChecks();
    }

    /** Flushes the pending replies and then closes the connection gracefully. */
    void close() {
        isClosing = true;
        // Input is discarded from now on. A client may not start to read until it has sent everything.
        // Resuming after the end of input would make Netty's epoll transport close the channel before the flush.
        if (!(channel instanceof DuplexChannel duplex && duplex.isInputShutdown())) {
            channel.config().setAutoRead(true);
        }
        if (queue.isEmpty()) {
            flushWriter();
            isClosed = true;
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> shutdownOutput());
        }
    }

    /**
     * Shuts down output and continues reading until the client closes. A full close with unread input would send a TCP
     * reset, and the client could lose unread replies.
     */
    private void shutdownOutput() {
        isDrained = true;
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (!(channel instanceof DuplexChannel duplex) || !channel.isActive() || duplex.isInputShutdown()) {
            channel.close();
        } else if (tls == null) {
            duplex.shutdownOutput();
        } else {
            tls.closeOutbound().addListener(closed -> duplex.shutdownOutput());
        }
    }

    /** Returns whether the final reply before closing has been sent. Thread-safe. */
    boolean isDrained() {
        return isDrained;
    }
}
