package io.murmur.scenarios.redis;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.nio.charset.StandardCharsets;

/** Passes a command to the server only after the previous reply, as if the client had waited for that reply. */
final class CommandPacer extends ChannelDuplexHandler {

    private String input = "";
    private boolean isAwaitingReply;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf packet = (ByteBuf) message;
        input += packet.toString(StandardCharsets.US_ASCII);
        packet.release();
        passNext(context);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        context.write(message, promise);
        isAwaitingReply = false;
        context.executor().execute(() -> passNext(context));
    }

    private void passNext(ChannelHandlerContext context) {
        RedisReply command = isAwaitingReply
                ? null
                : RedisReply.parse(
                        input.substring(0, input.lastIndexOf('\n') + 1).lines().iterator());
        if (command != null) {
            String encoded = ClientConnection.encode(
                    command.items().stream().map(RedisReply::toString).toList());
            input = input.substring(encoded.length());
            isAwaitingReply = true;
            context.fireChannelRead(Unpooled.copiedBuffer(encoded, StandardCharsets.US_ASCII))
                    .fireChannelReadComplete();
        }
    }
}
