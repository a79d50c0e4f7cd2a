package io.murmur.security;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.function.Supplier;

/**
 * Detects from the first byte whether an inbound connection uses TLS. If so, it replaces itself with a TLS handler.
 * Otherwise it fires {@link #PLAIN_TEXT} once and discards all input.
 */
public final class TlsDetector extends ByteToMessageDecoder {

    /** The user event fired when the client does not use TLS. Subsequent writes are sent unencrypted. */
    public static final Object PLAIN_TEXT = new Object() {
        @Override
        public String toString() {
            return "plain text on a TLS port";
        }
    };

    /** The content type of a TLS handshake record (RFC 8446, section 5.1). */
    private static final int HANDSHAKE = 22;

    private final Supplier<SslContext> contexts;
    private final TlsHandshakeExecutor handshakes;
    private boolean isPlainText;

    TlsDetector(Supplier<SslContext> contexts, TlsHandshakeExecutor handshakes) {
        this.contexts = contexts;
        this.handshakes = handshakes;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (isPlainText) {
            in.skipBytes(in.readableBytes());
        } else if (in.getUnsignedByte(in.readerIndex()) == HANDSHAKE) {
            ctx.pipeline()
                    .replace(this, null, contexts.get().newHandler(ctx.alloc(), handshakes.forChannel(ctx.channel())));
        } else {
            isPlainText = true;
            in.skipBytes(in.readableBytes());
            ctx.fireUserEventTriggered(PLAIN_TEXT);
        }
    }
}
