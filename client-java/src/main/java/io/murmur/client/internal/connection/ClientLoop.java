package io.murmur.client.internal.connection;

import static io.murmur.model.Checks.checkArgument;
import static io.murmur.model.Checks.checkState;

import io.murmur.transport.Transport;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;

/** The event loop of a client: either its own, or one loop of the application's group. Thread-safe. */
public final class ClientLoop {

    private final EventLoop loop;
    private final EventExecutor[] group;
    private final boolean isShared;

    /** The threads that this client has started. */
    private final List<Thread> threads;

    private ClientLoop(EventLoopGroup loops, boolean isShared, List<Thread> threads) {
        this.threads = threads;
        this.loop = loops.next();
        this.group = StreamSupport.stream(loops.spliterator(), false).toArray(EventExecutor[]::new);
        this.isShared = isShared;
    }

    public static ClientLoop create() {
        ThreadFactory factory = new DefaultThreadFactory("murmur-client", true);
        List<Thread> threads = new CopyOnWriteArrayList<>();
        EventLoopGroup loops = Transport.loops(1, task -> {
            Thread thread = factory.newThread(task);
            threads.add(thread);
            return thread;
        });
        return new ClientLoop(loops, false, threads);
    }

    public static ClientLoop of(EventLoopGroup shared) {
        return new ClientLoop(shared, true, List.of());
    }

    EventLoop eventLoop() {
        return loop;
    }

    /** Returns whether the current thread is any loop of the group. */
    boolean inGroup() {
        for (EventExecutor member : group) {
            if (member.inEventLoop()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the type of socket channel that the loop supports. Blocks briefly if the loop is shared. */
    public Class<? extends Channel> channelType() {
        if (!isShared) {
            return Transport.channel();
        }
        checkState(!inGroup(), "build() blocks, so it must not be called on the shared event loop group");
        checkArgument(!loop.isShuttingDown(), "the event loop group has been shut down");
        return Transport.channel(loop);
    }

    /** Shuts the loop down after its queued tasks, unless it is shared. */
    public void release() {
        if (!isShared) {
            loop.shutdownGracefully(0, 2, TimeUnit.SECONDS);
        }
    }

    /** Waits until the loop's thread has ended, unless it is shared. Preserves the interrupt status. */
    public void awaitRelease() {
        boolean isInterrupted = false;
        for (Thread thread : threads) {
            while (thread.isAlive()) {
                try {
                    thread.join();
                } catch (InterruptedException e) {
                    isInterrupted = true;
                }
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
