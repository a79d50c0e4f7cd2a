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
 * Assigns small groups of connections from the same address to the same event loop. One loop reads requests in arrival
 * order, whereas different loops are not ordered. Spring writes on one connection and reads on another, and expects the
 * read to see the earlier write, as it does in Redis. Clients with many connections are still spread over all loops.
 */
final class ClientAffinityEventLoopGroup extends AbstractEventExecutorGroup implements EventLoopGroup {

    /**
     * Number of connections from one address that share an event loop: more than Spring and Lettuce use for commands,
     * but fewer than a pool.
     */
    static final int GROUP_SIZE = 4;

    private final EventLoopGroup loops;
    /** The group that the next connection from each address joins. */
    private final Map<InetAddress, Group> groups = new HashMap<>();

    ClientAffinityEventLoopGroup(EventLoopGroup loops) {
        this.loops = loops;
    }

    /** A group of connections from one address, and their event loop. */
    private static final class Group {
        private final EventLoop loop;
        private int connections;

        private Group(EventLoop loop) {
            this.loop = loop;
        }
    }

    @Override
    public ChannelFuture register(Channel channel) {
        if (!(channel.remoteAddress() instanceof InetSocketAddress remote)) {
            return loops.register(channel);
        }
        InetAddress client = remote.getAddress();
        Group group = enter(client);
        channel.closeFuture().addListener(closed -> leave(client, group));
        return group.loop.register(channel);
    }

    private synchronized Group enter(InetAddress client) {
        Group group = groups.get(client);
        if (group == null || group.connections == GROUP_SIZE) {
            group = new Group(loops.next());
            groups.put(client, group);
        }
        group.connections++;
        return group;
    }

    private synchronized void leave(InetAddress client, Group group) {
        group.connections--;
        if (group.connections == 0) {
            groups.remove(client, group);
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
