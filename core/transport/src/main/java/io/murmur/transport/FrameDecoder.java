package io.murmur.transport;

import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.MessageCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decoder of bytes into messages. Holds at most one long frame of at most {@code maxBodyBytes} and a short one, and checks the claimed length before it
 * waits for that many bytes (invariant 9). For a long one it asks for {@link Room} first, and then copies it once, into an array of its own; short
 * ones may come between its parts. A malformed frame throws {@link MalformedException} through the pipeline; whoever handles it closes the
 * connection. Nothing behind a broken frame can be trusted, so nothing behind it is read, be it there already.
 */
public final class FrameDecoder extends ByteToMessageDecoder {

    /** Where long frames are held. */
    public interface Room {

        /** Returns whether a frame of so many bytes may be held; if not, nothing is read until {@link FrameDecoder#readOn}, and then the same is asked again. */
        boolean take(int bytes);
    }

    /** What TLS begins with, and how it refuses what is no TLS: records in any version's format (RFC 8446, section 5.1). */
    private static final int TLS_HANDSHAKE = 0x1603;

    private static final int TLS_ALERT = 0x1503;

    private final MessageCodec codec;
    private final int maxBodyBytes;
    private final Room room;
    private byte[] scratch = new byte[1024];
    private boolean broken;
    private boolean isWaitingForRoom;

    /** Of the long frame under way: its body, as far as it has come, and its checksum. */
    private byte @Nullable [] body;

    private int filled;
    private int checksum;
    /** What is still to come of the part under way. */
    private int partBytes;

    public FrameDecoder(MessageCodec codec, int maxBodyBytes) {
        this(codec, maxBodyBytes, bytes -> true);
    }

    public FrameDecoder(MessageCodec codec, int maxBodyBytes, Room room) {
        this.room = room;
        this.codec = codec;
        this.maxBodyBytes = maxBodyBytes;
    }

    /** There may be room now for the frame that waits for it. All of it, and more behind it, may have come before. On the channel's loop. */
    public static void readOn(Channel channel) {
        ChannelHandlerContext context = channel.pipeline().context(FrameDecoder.class);
        if (context == null) {
            return;
        }
        FrameDecoder decoder = (FrameDecoder) context.handler();
        try {
            decoder.channelRead(context, Unpooled.EMPTY_BUFFER);
            decoder.channelReadComplete(context);
        } catch (Exception e) {
            context.fireExceptionCaught(e);
        }
    }

    /** The decoder of Netty would read on until it has a message, though the channel is not to be read from. */
    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
        if (isWaitingForRoom) {
            discardSomeReadBytes();
            ctx.fireChannelReadComplete();
        } else {
            super.channelReadComplete(ctx);
        }
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (broken) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (partBytes > 0) {
            fill(in, out);
            return;
        }
        if (in.readableBytes() < Integer.BYTES) {
            return;
        }
        int length = in.getInt(in.readerIndex());
        if (body != null && length < 0) {
            in.skipBytes(Integer.BYTES);
            beginPart(body, length);
            fill(in, out);
            return;
        }
        if (length < 1 || length > maxBodyBytes) {
            refuse(
                    length >>> 16 == TLS_HANDSHAKE || length >>> 16 == TLS_ALERT
                            ? "it speaks TLS, and this side does not"
                            : "a frame of " + length + " bytes where 1 to " + maxBodyBytes + " are allowed");
        }
        if (in.readableBytes() < MessageCodec.HEADER_BYTES) {
            return;
        }
        if (length > MessageCodec.MAX_BODY_IN_ONE_BYTES) {
            beginLong(in, length);
        } else if (in.readableBytes() >= MessageCodec.HEADER_BYTES + length) {
            in.skipBytes(Integer.BYTES);
            int checksumOfShort = in.readInt();
            if (scratch.length < length) {
                scratch = new byte[length];
            }
            in.readBytes(scratch, 0, length);
            read(checksumOfShort, scratch, length, out);
        }
    }

    private void refuse(String reason) {
        broken = true;
        throw new MalformedException(reason);
    }

    private void beginLong(ByteBuf in, int length) {
        if (body != null) {
            refuse("a long frame within another");
        }
        isWaitingForRoom = !room.take(length);
        if (!isWaitingForRoom) {
            in.skipBytes(Integer.BYTES);
            checksum = in.readInt();
            body = new byte[length];
            filled = 0;
        }
    }

    private void beginPart(byte[] frame, int negative) {
        // Of the least number there is no positive one.
        if (negative < filled - frame.length) {
            refuse("a part of " + -(long) negative + " bytes where " + (frame.length - filled) + " are missing");
        }
        partBytes = -negative;
    }

    private void fill(ByteBuf in, List<Object> out) {
        byte[] frame = Objects.requireNonNull(body);
        int count = Math.min(in.readableBytes(), partBytes);
        in.readBytes(frame, filled, count);
        filled += count;
        partBytes -= count;
        if (filled == frame.length) {
            body = null;
            read(checksum, frame, frame.length, out);
        }
    }

    private void read(int claimed, byte[] frame, int length, List<Object> out) {
        broken = true;
        out.add(codec.read(claimed, frame, 0, length));
        broken = false;
    }
}
