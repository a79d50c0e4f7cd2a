package io.murmur.redis.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractEventExecutorGroup;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Event loops that a few connections of one client share. A loop reads what comes over its connections in the order in which it came; two loops
 * keep no order between them. Spring writes over one connection and reads over another, and expects what one Redis does: that the read finds
 * what was sent before it. Clients with many connections are still spread over all loops.
 */
final class ClientLoops extends AbstractEventExecutorGroup implements EventLoopGroup {

    /** Connections from one address that share a loop: more than Spring and Lettuce have for their commands, fewer than a pool. */
    static final int TOGETHER = 4;

    private final EventLoopGroup loops;
    /** Where the next connection of an address goes. */
    private final Map<InetAddress, Place> places = new HashMap<>();

    ClientLoops(EventLoopGroup loops) {
        this.loops = loops;
    }

    /** A loop, and the open connections of one address that came to it together. */
    private static final class Place {
        private final EventLoop loop;
        private int connections;

        private Place(EventLoop loop) {
            this.loop = loop;
        }
    }

    @Override
    public ChannelFuture register(Channel channel) {
        if (!(channel.remoteAddress() instanceof InetSocketAddress remote)) {
            return loops.register(channel);
        }
        InetAddress client = remote.getAddress();
        Place place = enter(client);
        channel.closeFuture().addListener(closed -> leave(client, place));
        return place.loop.register(channel);
    }

    private synchronized Place enter(InetAddress client) {
        Place place = places.get(client);
        if (place == null || place.connections == TOGETHER) {
            place = new Place(loops.next());
            places.put(client, place);
        }
        place.connections++;
        return place;
    }

    private synchronized void leave(InetAddress client, Place place) {
        place.connections--;
        if (place.connections == 0) {
            places.remove(client, place);
        }
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        return loops.register(promise);
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        return loops.register(channel, promise);
    }

    @Override
    public EventLoop next() {
        return loops.next();
    }

    @Override
    public Iterator<EventExecutor> iterator() {
        return loops.iterator();
    }

    @Override
    public boolean isShuttingDown() {
        return loops.isShuttingDown();
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, @Nullable TimeUnit unit) {
        return loops.shutdownGracefully(quietPeriod, timeout, unit);
    }

    @Override
    public Future<?> terminationFuture() {
        return loops.terminationFuture();
    }

    @Override
    @SuppressWarnings("deprecation")
    public void shutdown() {
        loops.shutdown();
    }

    @Override
    public boolean isShutdown() {
        return loops.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return loops.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return loops.awaitTermination(timeout, unit);
    }
}
