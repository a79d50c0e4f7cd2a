package io.murmur.transport;

import io.murmur.protocol.Message;
import io.murmur.protocol.wire.MessageCodec;
import io.murmur.protocol.wire.WireWriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Queue of what is to be written to one connection. Messages that are ready together leave in one write: they gather in one buffer, which is
 * flushed once, after the event loop has handled everything that was ready (flush consolidation).
 *
 * <p>Long messages leave part by part, the next one when the socket has taken the one before: what is short leaves between ({@link LongMessages}).
 *
 * <p>Bounded: {@link #send} refuses while more than {@code maxWaitingBytes} wait for the socket. Long messages have a bound of their own, so that
 * short ones are still taken beside them. On the channel's event loop alone.
 *
 * <p>When the connection breaks, {@link #mayHaveLeft} tells what the other side cannot have seen from what it may have seen.
 */
public final class Outbox {

    private static final int FIRST_BYTES = 4 << 10;

    /** A buffer this large is handed to the channel at once, though flushed later with the rest. */
    private static final int FULL_BYTES = 64 << 10;

    /** So many bytes of long messages may wait at least when another comes: two with the longest values. */
    private static final long LONG_BYTES = 17 << 20;

    private final Channel channel;
    private final MessageCodec codec;
    private final WireWriter writer;
    private final long maxWaitingBytes;
    private @Nullable ByteBuf gathering;
    private boolean flushIsDue;
    private final Runnable flush = this::flush;

    /** Writes are numbered from 1: those given to the channel, and those that the socket has taken to the last byte. */
    private long delivered;

    private long taken;
    private long lastWrite;

    private final LongMessages longMessages = new LongMessages();

    /** Of the part of a long message that the socket has not taken to the last byte. */
    private int partBytes;

    /** Whether the channel counts that part itself. */
    private boolean isPartCounted;

    private final ChannelFutureListener onTaken = write -> {
        if (write.isSuccess()) {
            taken++;
        }
    };

    /**
     * @param writer scratch space, shared by all outboxes of an event loop
     */
    public Outbox(Channel channel, MessageCodec codec, WireWriter writer, long maxWaitingBytes) {
        this.channel = channel;
        this.codec = codec;
        this.writer = writer;
        this.maxWaitingBytes = maxWaitingBytes;
    }

    /** Sends soon; false when the connection is closed or too much is waiting, and then the message is dropped. */
    public boolean send(Message message) {
        if (!channel.isActive() || shortBytes() > maxWaitingBytes) {
            return false;
        }
        writer.clear();
        codec.write(message, writer);
        boolean waits = LongMessages.isLong(writer) || longMessages.holdsBack(message);
        if (waits && longBytes() > Math.max(LONG_BYTES, maxWaitingBytes)) {
            writer.clear();
            return false;
        }
        if (waits) {
            // Nobody knows in which write it will begin to leave, unless it does so now.
            lastWrite = longBytes() == 0 ? delivered + 1 : 0;
            longMessages.add(message, writer);
            // The writer is not to keep long values until the next message comes.
            writer.clear();
            leaveOn();
        } else {
            lastWrite = delivered + 1;
            gather(writer.array(), 0, writer.size());
        }
        flushSoon();
        return true;
    }

    /** Returns whether a message would have to wait for a long one that has one of its keys. */
    boolean holdsBack(Message message) {
        return longMessages.holdsBack(message);
    }

    private void flushSoon() {
        if (!flushIsDue) {
            flushIsDue = true;
            channel.eventLoop().execute(flush);
        }
    }

    private void gather(byte[] bytes, int from, int length) {
        ByteBuf buffer = gathering;
        if (buffer == null) {
            buffer = channel.alloc().directBuffer(Math.max(FIRST_BYTES, length));
            gathering = buffer;
        }
        buffer.writeBytes(bytes, from, length);
        if (buffer.readableBytes() >= FULL_BYTES) {
            handOver();
        }
    }

    /** The number of the write in which the message sent last leaves, or begins to; 0 when nobody knows yet. */
    public long lastWrite() {
        return lastWrite;
    }

    /**
     * Whether any byte of this write may have left. False is certain: the socket takes writes in order, so that at most the one behind
     * the last that it took whole can have left in part.
     */
    public boolean mayHaveLeft(long write) {
        return write <= delivered && write <= taken + 1;
    }

    /** Bytes that wait for the socket. */
    public long waitingBytes() {
        return shortBytes() + longBytes();
    }

    /** Returns the bytes of long messages that wait for the socket. */
    public long longBytes() {
        return partBytes + longMessages.bytes();
    }

    private long shortBytes() {
        ByteBuf buffer = gathering;
        ChannelOutboundBuffer outbound = channel.unsafe().outboundBuffer();
        return (buffer == null ? 0 : buffer.readableBytes())
                + (outbound == null ? 0 : outbound.totalPendingWriteBytes())
                - (isPartCounted ? partBytes : 0);
    }

    private void flush() {
        flushIsDue = false;
        handOver();
        channel.flush();
    }

    private void handOver() {
        ByteBuf buffer = gathering;
        if (buffer != null) {
            gathering = null;
            handOver(buffer);
        }
    }

    /** Hands over the next part of a long message, unless the socket has yet to take the one before. */
    private void leaveOn() {
        while (partBytes == 0) {
            LongMessages.Piece piece = longMessages.next();
            if (piece == null) {
                return;
            }
            if (piece.length() < FULL_BYTES) {
                gather(piece.bytes(), piece.from(), piece.length());
            } else {
                handOver();
                Object write = LongWrite.of(channel, piece.bytes(), piece.from(), piece.length());
                partBytes = piece.length();
                isPartCounted = !(write instanceof LongWrite);
                handOver(write).addListener(this::partTaken);
            }
        }
    }

    private void partTaken(Future<? super Void> write) {
        partBytes = 0;
        if (write.isSuccess()) {
            leaveOn();
            flushSoon();
        } else {
            longMessages.clear();
        }
    }

    private ChannelFuture handOver(Object write) {
        delivered++;
        return channel.write(write).addListener(onTaken);
    }
}
