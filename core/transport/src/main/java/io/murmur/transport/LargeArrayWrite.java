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
 * Writes a large array to a socket one chunk at a time. Netty would otherwise copy the whole array into direct memory
 * until it is sent. With this class, many slow connections can send the same value without extra memory.
 */
public final class LargeArrayWrite extends AbstractReferenceCounted implements FileRegion {

    /** Smaller arrays use ordinary buffers, which Netty combines with adjacent writes. */
    private static final int MIN_BYTES = 64 << 10;

    private static final int CHUNK_BYTES = 256 << 10;

    private final byte[] bytes;
    private final int from;
    private final int length;
    private int transferred;

    LargeArrayWrite(byte[] bytes, int from, int length) {
        this.bytes = bytes;
        this.from = from;
        this.length = length;
    }

    /** Wraps a range of an array for writing to a channel. The array must not be modified afterwards. */
    static Object of(Channel channel, byte[] bytes, int from, int length) {
        // The TLS handler accepts only buffers, and already encrypts them incrementally.
        boolean isPlainSocket =
                channel instanceof SocketChannel && channel.pipeline().get(SslHandler.class) == null;
        return isPlainSocket && length >= MIN_BYTES
                ? new LargeArrayWrite(bytes, from, length)
                : Unpooled.wrappedBuffer(bytes, from, length);
    }

    /** Wraps a buffer for writing to a channel, and takes ownership of it. */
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
        int written = target.write(ByteBuffer.wrap(bytes, from + done, Math.min(CHUNK_BYTES, length - done)));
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
