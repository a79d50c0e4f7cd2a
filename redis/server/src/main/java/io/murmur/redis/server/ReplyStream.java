package io.murmur.redis.server;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.RequestDecoder;
import io.murmur.transport.Addresses;
import io.murmur.transport.LargeArrayWrite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Writes replies to a client, coalescing those of one event-loop iteration into a single flush. Confined to the
 * connection's event loop.
 */
final class ReplyStream {

    /** The output buffer limit for pub/sub clients, as in Redis. */
    private static final long MAX_UNREAD_BYTES = 32 << 20;

    /** Push messages are flushed at this size, so that a burst is not held in memory once for each subscriber. */
    private static final int PUSH_FLUSH_BYTES = 8 << 10;

    /** How long an unread reply may cause the large replies of other clients to be rejected. */
    private static final int MAX_BLOCKING_SECONDS = 10;

    private final RespServer server;
    private final Channel channel;
    private final ReplyWriter writer;
    private boolean isFlushScheduled;
    private boolean isPushing;
    private boolean isClosed;
    private volatile boolean isDrained;
    private long bytesCounted;

    ReplyStream(RespServer server, Channel channel) {
        this.server = server;
        this.channel = channel;
        this.writer = new ReplyWriter(channel.alloc(), this::writeToChannel);
    }

    /** Returns the total number of reply bytes written. */
    long bytes() {
        return writer.bytes();
    }

    void write(Reply reply, int protocol) {
        writer.write(reply, protocol);
    }

    /** Sends a push message, or disconnects the client if its output buffer exceeds the limit. */
    void push(Reply message, int protocol) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        if (waiting != null && waiting.totalPendingWriteBytes() > MAX_UNREAD_BYTES) {
            server.logProblem("disconnecting a slow subscriber with more than " + MAX_UNREAD_BYTES + " unread bytes");
            channel.close();
            return;
        }
        isPushing = true;
        write(message, protocol);
        if (writer.bytes() - bytesCounted >= PUSH_FLUSH_BYTES) {
            flush();
        } else {
            scheduleFlush();
        }
        isPushing = false;
    }

    /** Schedules a flush after the tasks that are already queued on the event loop. */
    void scheduleFlush() {
        if (!isFlushScheduled && !isClosed) {
            isFlushScheduled = true;
            channel.eventLoop().execute(() -> {
                isFlushScheduled = false;
                flush();
            });
        }
    }

    void flush() {
        if (!isClosed && flushWriter()) {
            channel.flush();
        }
    }

    private boolean flushWriter() {
        boolean hasData = writer.flush();
        server.statistics().wrote(writer.bytes() - bytesCounted);
        bytesCounted = writer.bytes();
        return hasData;
    }

    /** Writes a buffer to the channel. A large reply counts towards the server's limit until the socket accepts it. */
    private void writeToChannel(ByteBuf buffer) {
        int bytes = buffer.readableBytes();
        ChannelFuture write = channel.write(LargeArrayWrite.of(channel, buffer));
        if (bytes > RequestDecoder.LARGE_VALUE_BYTES && !isPushing) {
            server.unreadReplyBytes().add(bytes);
            Future<?> check = channel.eventLoop()
                    .scheduleWithFixedDelay(
                            this::closeIfBlockingOthers, MAX_BLOCKING_SECONDS, MAX_BLOCKING_SECONDS, TimeUnit.SECONDS);
            write.addListener(future -> {
                check.cancel(false);
                server.unreadReplyBytes().add(-bytes);
            });
        }
    }

    private void closeIfBlockingOthers() {
        if (!server.acceptsLargeReplies()) {
            server.logProblem(Addresses.host(channel) + ": disconnected, because it has not read a large reply for "
                    + MAX_BLOCKING_SECONDS + " s and other clients need the memory");
            channel.close();
        }
    }

    /** Discards unsent replies after the client has disconnected. */
    void discard() {
        isClosed = true;
        writer.discard();
    }

    /** Flushes the pending replies and then closes the connection gracefully. */
    void close() {
        flushWriter();
        isClosed = true;
        // Input is discarded from now on. A client may not start to read until it has sent everything.
        // Resuming after the end of input would make Netty's epoll transport close the channel before the flush.
        if (!(channel instanceof DuplexChannel duplex && duplex.isInputShutdown())) {
            channel.config().setAutoRead(true);
        }
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> shutdownOutput());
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
