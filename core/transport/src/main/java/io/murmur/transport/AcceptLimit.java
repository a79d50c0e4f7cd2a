package io.murmur.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.IntSupplier;

/**
 * Limits the file descriptors that the connections of one listening port can use. At the limit, new connections wait in
 * the kernel's backlog, where they need no descriptor. Install it as the handler of the server channel.
 */
public final class AcceptLimit extends ChannelInboundHandlerAdapter {

    /** Connections accepted beyond a port's capacity, so that surplus clients can be sent an error. */
    public static final int SPARE_CONNECTIONS = 8;

    private final IntSupplier capacity;
    private int open;
    private volatile boolean isFull;

    /**
     * Creates the connection limit of one port.
     *
     * @param capacity returns how many connections the port serves; called on the accepting thread
     */
    public AcceptLimit(IntSupplier capacity) {
        this.capacity = capacity;
    }

    /** Returns whether the port has stopped accepting connections. Thread-safe. */
    public boolean isFull() {
        return isFull;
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

    private void count(Channel port, int change) {
        open += change;
        isFull = open - SPARE_CONNECTIONS >= capacity.getAsInt();
        if (port.isOpen()) {
            port.config().setAutoRead(!isFull);
        }
    }
}
