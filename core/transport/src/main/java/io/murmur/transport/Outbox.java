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
 * The bounded outbound queue of one connection. Messages sent in the same event-loop iteration are combined in one
 * buffer and flushed together (flush consolidation).
 *
 * <p>Large messages are written one chunk at a time, with small messages in between ({@link LargeMessageQueue}).
 *
 * <p>{@link #send} rejects messages while more than {@code maxWaitingBytes} are unsent. Large messages have a separate
 * limit, so they cannot crowd out small ones. After a disconnect, {@link #mayHaveBeenSent} identifies the writes that
 * were certainly not sent.
 *
 * <p>Confined to the channel's event loop.
 */
public final class Outbox {

    private static final int INITIAL_BUFFER_BYTES = 4 << 10;

    /** A buffer of this size is written to the channel immediately, but still flushed later. */
    private static final int FULL_BUFFER_BYTES = 64 << 10;

    /** The minimum queue limit for large messages, enough for two values of the maximum size. */
    private static final long LARGE_QUEUE_BYTES = 17 << 20;

    private final Channel channel;
    private final MessageCodec codec;
    private final WireWriter writer;
    private final long maxWaitingBytes;
    private final long maxLargeBytes;
    private final boolean hasSeveralSenders;
    private @Nullable ByteBuf pendingBuffer;
    private boolean isFlushScheduled;
    private boolean isHeld;
    private final Runnable flush = this::flush;

    /** The number of writes passed to the channel. Writes are numbered from 1. */
    private long submittedWrites;

    private long completedWrites;
    private long lastWrite;
    private int lastMessageBytes;

    private final LargeMessageQueue largeMessages = new LargeMessageQueue();

    /** The size of the chunk that is being written to the socket, or 0. */
    private int chunkBytes;

    /** Whether the channel's pending byte count includes the current chunk. */
    private boolean isChunkCounted;

    private final ChannelFutureListener onWriteComplete = write -> {
        if (write.isSuccess()) {
            completedWrites++;
        }
    };

    /**
     * Creates the outbox of a channel.
     *
     * @param writer the encoding buffer shared by all outboxes of an event loop
     */
    public Outbox(Channel channel, MessageCodec codec, WireWriter writer, long maxWaitingBytes) {
        this(channel, codec, writer, maxWaitingBytes, 1);
    }

    /** Creates an outbox with the capacity for several senders, whose messages share a flush. */
    Outbox(Channel channel, MessageCodec codec, WireWriter writer, long maxWaitingBytes, int senders) {
        this.channel = channel;
        this.codec = codec;
        this.writer = writer;
        this.hasSeveralSenders = senders > 1;
        this.maxWaitingBytes = senders * maxWaitingBytes;
        this.maxLargeBytes = senders * Math.max(LARGE_QUEUE_BYTES, maxWaitingBytes);
    }

    /**
     * Queues a message for the next flush. Returns false and drops it if the connection is closed or the queue is full.
     */
    public boolean send(Message message) {
        if (!channel.isActive() || smallMessageBytes() > maxWaitingBytes) {
            return false;
        }
        writer.clear();
        codec.write(message, writer);
        lastMessageBytes = writer.length();
        boolean waits = LargeMessageQueue.isLarge(writer) || largeMessages.wouldDelay(message);
        if (waits && largeMessageBytes() > maxLargeBytes) {
            writer.clear();
            return false;
        }
        if (waits) {
            // The write number is only known if the message starts to be sent immediately.
            lastWrite = largeMessageBytes() == 0 ? submittedWrites + 1 : 0;
            largeMessages.add(message, writer);
            // Release the writer's references to large values.
            writer.clear();
            writeNextChunk();
        } else {
            lastWrite = submittedWrites + 1;
            append(writer.array(), 0, writer.size());
        }
        scheduleFlush();
        return true;
    }

    int lastMessageBytes() {
        return lastMessageBytes;
    }

    /** Returns whether a message would be queued behind a large message with the same key. */
    boolean wouldDelay(Message message) {
        return largeMessages.wouldDelay(message);
    }

    private void scheduleFlush() {
        if (!isFlushScheduled) {
            isFlushScheduled = true;
            if (hasSeveralSenders) {
                SharedLoop.whenIdle(channel.eventLoop()).execute(flush);
            } else {
                channel.eventLoop().execute(flush);
            }
        }
    }

    private void append(byte[] bytes, int from, int length) {
        ByteBuf buffer = pendingBuffer;
        if (buffer == null) {
            buffer = channel.alloc().directBuffer(Math.max(INITIAL_BUFFER_BYTES, length));
            pendingBuffer = buffer;
        }
        buffer.writeBytes(bytes, from, length);
        if (buffer.readableBytes() >= FULL_BUFFER_BYTES) {
            writeToChannel();
        }
    }

    /**
     * Returns the sequence number of the socket write that carries the start of the last message, or 0 if it is not
     * known yet.
     */
    public long lastWrite() {
        return lastWrite;
    }

    /**
     * Returns whether any byte of a write may have been sent. False is definitive: writes complete in order, so only
     * the first incomplete one can be partly sent.
     */
    public boolean mayHaveBeenSent(long write) {
        return write <= submittedWrites && write <= completedWrites + 1;
    }

    /** Returns the number of bytes that have not yet been written to the socket. */
    public long waitingBytes() {
        return smallMessageBytes() + largeMessageBytes();
    }

    /** Returns the number of unsent bytes in large messages. */
    public long largeMessageBytes() {
        return chunkBytes + largeMessages.bytes();
    }

    private long smallMessageBytes() {
        ByteBuf buffer = pendingBuffer;
        ChannelOutboundBuffer outbound = channel.unsafe().outboundBuffer();
        return (buffer == null ? 0 : buffer.readableBytes())
                + (outbound == null ? 0 : outbound.totalPendingWriteBytes())
                - (isChunkCounted ? chunkBytes : 0);
    }

    /** Writes the queued small messages to the socket, unless they are {@linkplain #hold held}. */
    void flush() {
        isFlushScheduled = false;
        writeToChannel();
        if (!isHeld) {
            channel.flush();
        }
    }

    /** Keeps all further messages in the queue until {@link #release}. */
    void hold() {
        isHeld = true;
    }

    /** Sends the messages that {@link #hold} has delayed. */
    void release() {
        isHeld = false;
        flush();
    }

    private void writeToChannel() {
        ByteBuf buffer = pendingBuffer;
        if (buffer != null) {
            pendingBuffer = null;
            writeToChannel(buffer);
        }
    }

    /** Writes the next chunk of a large message, unless the previous chunk is still in flight. */
    private void writeNextChunk() {
        while (chunkBytes == 0) {
            LargeMessageQueue.Piece piece = largeMessages.next();
            if (piece == null) {
                return;
            }
            if (piece.length() < FULL_BUFFER_BYTES) {
                append(piece.bytes(), piece.from(), piece.length());
            } else {
                writeToChannel();
                Object write = LargeArrayWrite.of(channel, piece.bytes(), piece.from(), piece.length());
                chunkBytes = piece.length();
                isChunkCounted = !(write instanceof LargeArrayWrite);
                writeToChannel(write).addListener(this::onChunkWritten);
            }
        }
    }

    private void onChunkWritten(Future<? super Void> write) {
        chunkBytes = 0;
        if (write.isSuccess()) {
            writeNextChunk();
            scheduleFlush();
        } else {
            largeMessages.clear();
        }
    }

    private ChannelFuture writeToChannel(Object write) {
        submittedWrites++;
        return channel.write(write).addListener(onWriteComplete);
    }
}
