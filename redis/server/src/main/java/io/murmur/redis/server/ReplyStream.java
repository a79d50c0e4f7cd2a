package io.murmur.redis.server;

import io.murmur.redis.resp.Reply;
import io.murmur.redis.resp.ReplyWriter;
import io.murmur.redis.resp.RequestDecoder;
import io.murmur.transport.Addresses;
import io.murmur.transport.LongWrite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Answers on their way to a client: what is answered in one turn of the loop leaves in one write. On the connection's loop. */
final class ReplyStream {

    /** Of messages of channels, as Redis has it. */
    private static final long MOST_UNREAD_BYTES = 32 << 20;

    /** Push messages are flushed at this size, so that a burst is not held in memory once for each subscriber. */
    private static final int PUSH_FLUSH_BYTES = 8 << 10;

    /** How long an unread reply may cause the long replies of other clients to be rejected. */
    private static final int MAX_BLOCKING_SECONDS = 10;

    private final RespServer server;
    private final Channel channel;
    private final ReplyWriter writer;
    private boolean isFlushDue;
    private boolean isPushing;
    private boolean isClosed;
    private volatile boolean haveAllLeft;
    private long bytesCounted;

    ReplyStream(RespServer server, Channel channel) {
        this.server = server;
        this.channel = channel;
        this.writer = new ReplyWriter(channel.alloc(), this::hand);
    }

    /** Returns how many bytes its answers have come to. */
    long bytes() {
        return writer.bytes();
    }

    void write(Reply reply, int protocol) {
        writer.write(reply, protocol);
    }

    /** Sends what was not asked for; a client that does not read it is not waited for. */
    void push(Reply message, int protocol) {
        ChannelOutboundBuffer waiting = channel.unsafe().outboundBuffer();
        if (waiting != null && waiting.totalPendingWriteBytes() > MOST_UNREAD_BYTES) {
            server.note("a client that listens has " + MOST_UNREAD_BYTES + " bytes unread; it is closed");
            channel.close();
            return;
        }
        isPushing = true;
        write(message, protocol);
        if (writer.bytes() - bytesCounted >= PUSH_FLUSH_BYTES) {
            flush();
        } else {
            flushSoon();
        }
        isPushing = false;
    }

    /** Sends what has been written, behind whatever else the loop has to do now. */
    void flushSoon() {
        if (!isFlushDue && !isClosed) {
            isFlushDue = true;
            channel.eventLoop().execute(() -> {
                isFlushDue = false;
                flush();
            });
        }
    }

    void flush() {
        if (!isClosed && handOn()) {
            channel.flush();
        }
    }

    private boolean handOn() {
        boolean isAny = writer.handOn();
        server.statistics().wrote(writer.bytes() - bytesCounted);
        bytesCounted = writer.bytes();
        return isAny;
    }

    /** Long strings come alone, and count until the socket has taken them. */
    private void hand(ByteBuf buffer) {
        int bytes = buffer.readableBytes();
        ChannelFuture write = channel.write(LongWrite.of(channel, buffer));
        if (bytes > RequestDecoder.FIRST_PART && !isPushing) {
            server.answerBytes().add(bytes);
            Future<?> check = channel.eventLoop()
                    .scheduleWithFixedDelay(
                            this::closeIfBlockingOthers, MAX_BLOCKING_SECONDS, MAX_BLOCKING_SECONDS, TimeUnit.SECONDS);
            write.addListener(taken -> {
                check.cancel(false);
                server.answerBytes().add(-bytes);
            });
        }
    }

    private void closeIfBlockingOthers() {
        if (!server.acceptsLongReplies()) {
            server.note(Addresses.host(channel) + ": disconnected, because it has not read a long reply for "
                    + MAX_BLOCKING_SECONDS + " s and other clients need the memory");
            channel.close();
        }
    }

    /** Forgets what has not been sent, since the client has gone. */
    void discard() {
        isClosed = true;
        writer.discard();
    }

    /** Sends what has been written, and ends the connection once the client has it. */
    void close() {
        handOn();
        isClosed = true;
        // Input is discarded from now on. A client may not start to read until it has sent everything.
        channel.config().setAutoRead(true);
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> hangUp());
    }

    /**
     * Closes this side, and reads until the other has closed as well. Were all closed while anything that has come is unread, TCP would reset
     * the connection, and the other side lose answers that it has not read yet.
     */
    private void hangUp() {
        haveAllLeft = true;
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (!(channel instanceof DuplexChannel duplex) || !channel.isActive() || duplex.isInputShutdown()) {
            channel.close();
        } else if (tls == null) {
            duplex.shutdownOutput();
        } else {
            tls.closeOutbound().addListener(told -> duplex.shutdownOutput());
        }
    }

    /** Returns whether the last answer has left. From any thread. */
    boolean haveAllLeft() {
        return haveAllLeft;
    }
}
