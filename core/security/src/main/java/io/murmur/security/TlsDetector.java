package io.murmur.security;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import java.util.function.Function;

/**
 * Detects from the first byte whether an inbound connection uses TLS. If so, it replaces itself with a TLS handler.
 * Otherwise it removes itself if security is optional, or else fires {@link #PLAIN_TEXT} once and discards all input.
 */
public final class TlsDetector extends ByteToMessageDecoder {

    /** The user event fired when the client does not use the required TLS. Subsequent writes are sent unencrypted. */
    public static final Object PLAIN_TEXT = new Object() {
        @Override
        public String toString() {
            return "plain text on a TLS port";
        }
    };

    /** The content type of a TLS handshake record (RFC 8446, section 5.1). */
    private static final int HANDSHAKE = 22;

    private final Function<Channel, SslHandler> handlers;
    private final boolean allowsPlainText;
    private boolean isRejected;

    TlsDetector(Function<Channel, SslHandler> handlers, boolean allowsPlainText) {
        this.handlers = handlers;
        this.allowsPlainText = allowsPlainText;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (isRejected) {
            in.skipBytes(in.readableBytes());
        } else if (in.getUnsignedByte(in.readerIndex()) == HANDSHAKE) {
            ctx.pipeline().replace(this, null, handlers.apply(ctx.channel()));
        } else if (allowsPlainText) {
            ctx.pipeline().remove(this);
        } else {
            isRejected = true;
            in.skipBytes(in.readableBytes());
            ctx.fireUserEventTriggered(PLAIN_TEXT);
        }
    }
}
