package io.murmur.node.loops;

import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandle;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.nio.NioIoHandle;
import io.netty.channel.unix.FileDescriptor;
import java.nio.channels.SelectableChannel;
import org.jspecify.annotations.Nullable;

/**
 * A channel's registration with a {@link MovableLoop}. It registers the socket with the loop's current carrier, and
 * repeats the channel's interest in events after each move. Confined to its loop.
 */
final class MovableRegistration implements IoRegistration {
    private final MovableLoop loop;
    private final IoHandle channel;
    private final IoHandle relay = new Relay();
    private IoRegistration current;
    private @Nullable IoOps interest;

    MovableRegistration(MovableLoop loop, IoHandle channel, IoEventLoop carrier) {
        this.loop = loop;
        this.channel = channel;
        this.current = registerWith(carrier);
    }

    /** On the carrier's own thread, a registration completes immediately. */
    private IoRegistration registerWith(IoEventLoop carrier) {
        return carrier.register(relay).resultNow();
    }

    /** Takes the socket away from its carrier. Returns false if the socket is closed, and so must not move. */
    boolean detach() {
        boolean isOpen = current.isValid();
        current.cancel();
        return isOpen;
    }

    /** Registers the socket with a new carrier. Closes the channel if that fails, because it would get no events. */
    void attachOrClose(IoEventLoop carrier) {
        try {
            current = registerWith(carrier);
            if (interest != null) {
                current.submit(interest);
            }
        } catch (RuntimeException e) {
            closeChannel();
            throw e;
        }
    }

    void closeChannel() {
        try {
            channel.close();
        } catch (Exception e) {
            throw new IllegalStateException("cannot close a channel", e);
        }
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals")
    public <T> T attachment() {
        return current.attachment();
    }

    @Override
    public long submit(IoOps ops) {
        interest = ops;
        return current.submit(ops);
    }

    @Override
    public boolean isValid() {
        return current.isValid();
    }

    @Override
    public boolean cancel() {
        current.cancel();
        boolean wasRegistered = loop.unregister(this);
        if (wasRegistered) {
            channel.unregistered();
        }
        return wasRegistered;
    }

    /** Receives the carrier's events, and passes them to the channel within its loop. Works with epoll and NIO. */
    private final class Relay implements EpollIoHandle, NioIoHandle {
        @Override
        public void handle(IoRegistration registration, IoEvent event) {
            loop.enter();
            try {
                channel.handle(MovableRegistration.this, event);
            } finally {
                loop.leave();
            }
        }

        /** Does nothing, because the loop closes its channels before a carrier stops. */
        @Override
        public void close() {}

        @Override
        public FileDescriptor fd() {
            return ((EpollIoHandle) channel).fd();
        }

        @Override
        public SelectableChannel selectableChannel() {
            return ((NioIoHandle) channel).selectableChannel();
        }
    }
}
