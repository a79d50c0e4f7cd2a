package io.murmur.security;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Executor;

/**
 * Runs the computations of one connection's TLS handshake in a {@link FairQueue}, so that unauthenticated clients cannot
 * stall the event loops. Only the first waits for its turn, so handshakes that have started finish before new ones.
 *
 * <p>The connection is not read while it waits, because {@link SslHandler} would buffer any amount of input.
 */
final class TlsHandshakeExecutor extends ChannelOutboundHandlerAdapter implements Executor {

    private final FairQueue queue;
    private final Channel channel;
    private boolean hasStarted;
    private volatile boolean isQueued;

    /** Creates the executor, and adds it to the channel's pipeline. */
    TlsHandshakeExecutor(FairQueue queue, Channel channel) {
        this.queue = queue;
        this.channel = channel;
        channel.pipeline().addFirst(this);
    }

    @Override
    public void execute(Runnable computation) {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null && tls.handshakeFuture().isDone()) {
            // Key updates and session tickets are cheap, and a client can send any number of them.
            computation.run();
            return;
        }
        isQueued = true;
        channel.config().setAutoRead(false);
        FairQueue.Task task = new FairQueue.Task() {
            @Override
            public boolean tryFinish() {
                return !channel.isActive();
            }

            @Override
            public void run() {
                if (channel.isActive()) {
                    isQueued = false;
                    channel.config().setAutoRead(true);
                    computation.run();
                }
            }
        };
        queue.add(channel, task, hasStarted);
        hasStarted = true;
    }

    /** Drops the reads that {@link SslHandler} requests during a handshake, even with auto-read off. */
    @Override
    public void read(ChannelHandlerContext context) {
        if (!isQueued) {
            context.read();
        }
    }
}
