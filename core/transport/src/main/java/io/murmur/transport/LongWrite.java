package io.murmur.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.FileRegion;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AbstractReferenceCounted;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * A long array on its way into a socket. Netty would copy all of it into direct memory as soon as it is written, and keep the copy until the
 * other side has read it; this copies one part at a time, when the socket has room. So a value that is in memory anyway costs nothing
 * more while many wait for it.
 */
public final class LongWrite extends AbstractReferenceCounted implements FileRegion {

    /** Shorter ones are gathered with what leaves beside them. */
    private static final int MIN_BYTES = 64 << 10;

    private static final int PART_BYTES = 256 << 10;

    private final byte[] bytes;
    private final int from;
    private final int length;
    private int transferred;

    LongWrite(byte[] bytes, int from, int length) {
        this.bytes = bytes;
        this.from = from;
        this.length = length;
    }

    /** Returns what to write into a channel for these bytes, which must not be changed any more. */
    static Object of(Channel channel, byte[] bytes, int from, int length) {
        // TLS takes buffers only, and encrypts part by part.
        boolean isPlainSocket =
                channel instanceof SocketChannel && channel.pipeline().get(SslHandler.class) == null;
        return isPlainSocket && length >= MIN_BYTES
                ? new LongWrite(bytes, from, length)
                : Unpooled.wrappedBuffer(bytes, from, length);
    }

    /** Returns what to write into a channel for a buffer, which is taken over. */
    public static Object of(Channel channel, ByteBuf buffer) {
        boolean isWholeArray = buffer.hasArray() && buffer.readableBytes() == buffer.array().length;
        return isWholeArray && buffer.readableBytes() >= MIN_BYTES
                ? of(channel, buffer.array(), 0, buffer.array().length)
                : buffer;
    }

    /** Returns the array if this writes all of it, or else null. */
    byte @Nullable [] wholeArray() {
        return length == bytes.length ? bytes : null;
    }

    @Override
    public long transferTo(WritableByteChannel target, long position) throws IOException {
        int done = Math.toIntExact(position);
        int written = target.write(ByteBuffer.wrap(bytes, from + done, Math.min(PART_BYTES, length - done)));
        transferred += Math.max(0, written);
        return written;
    }

    @Override
    public long position() {
        return 0;
    }

    @Override
    public long transferred() {
        return transferred;
    }

    @Override
    @Deprecated
    public long transfered() {
        return transferred;
    }

    @Override
    public long count() {
        return length;
    }

    @Override
    protected void deallocate() {}

    @Override
    public FileRegion retain() {
        super.retain();
        return this;
    }

    @Override
    public FileRegion retain(int increment) {
        super.retain(increment);
        return this;
    }

    @Override
    public FileRegion touch() {
        return this;
    }

    @Override
    public FileRegion touch(Object hint) {
        return this;
    }
}
