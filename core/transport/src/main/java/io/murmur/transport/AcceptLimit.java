package io.murmur.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;

/**
 * Limits the file descriptors that the connections of a listening port can use. At the limit, new connections wait in
 * the kernel's backlog, where they need no descriptor. Install it as the handler of the server channel. Several ports
 * can share one limit if they use the same event loop.
 */
@ChannelHandler.Sharable
public final class AcceptLimit extends ChannelInboundHandlerAdapter {

    /** Connections accepted beyond a port's capacity, so that surplus clients can be sent an error. */
    public static final int SPARE_CONNECTIONS = 8;

    private static final long RECHECK_MILLIS = 10;

    private final IntSupplier capacity;
    private final List<Channel> ports = new ArrayList<>();
    private int open;
    private boolean isRecheckScheduled;
    private volatile boolean isFull;

    /**
     * Creates the connection limit.
     *
     * @param capacity returns how many connections the port serves; called on the accepting thread, and polled
     *     while the port is full
     */
    public AcceptLimit(IntSupplier capacity) {
        this.capacity = capacity;
    }

    /** Returns whether the port has stopped accepting connections. Thread-safe. */
    public boolean isFull() {
        return isFull;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        ports.add(context.channel());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        Channel port = context.channel();
        count(port, 1);
        ((Channel) accepted).closeFuture().addListener(closed -> {
            if (port.isOpen()) {
                port.eventLoop().execute(() -> count(port, -1));
            }
        });
        context.fireChannelRead(accepted);
    }

    private void count(Channel source, int change) {
        open += change;
        isFull = open - SPARE_CONNECTIONS >= capacity.getAsInt();
        if (isFull && !isRecheckScheduled && source.isOpen()) {
            isRecheckScheduled = true;
            source.eventLoop()
                    .schedule(
                            () -> {
                                isRecheckScheduled = false;
                                count(source, 0);
                            },
                            RECHECK_MILLIS,
                            TimeUnit.MILLISECONDS);
        }
        for (Channel port : ports) {
            if (port.isOpen()) {
                port.config().setAutoRead(!isFull);
            }
        }
    }
}
