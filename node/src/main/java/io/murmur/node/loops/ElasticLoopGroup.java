package io.murmur.node.loops;

import com.google.common.collect.Iterables;
import io.netty.channel.EventLoop;
import io.netty.channel.MultithreadEventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/**
 * A fixed number of event loops on a varying number of threads. Each loop keeps its channels and runs one task at a
 * time, in order. Loops on the same thread hand tasks to each other without a wake-up, and one poll collects the events
 * of all their sockets, so their batches are larger.
 *
 * <p>A task must never wait for another loop of its group. Shutting down ignores the quiet period and the timeout.
 * Needs Netty 4.2. Thread-safe.
 */
public final class ElasticLoopGroup extends MultithreadEventLoopGroup {
    private final Carriers carriers;

    /**
     * Creates the loops on {@code minThreads} threads. More threads are added under load, up to {@code maxThreads}.
     *
     * @throws IllegalArgumentException unless {@code 1 <= minThreads <= maxThreads <= loops}
     */
    public ElasticLoopGroup(int loops, int minThreads, int maxThreads, ThreadFactory threads) {
        carriers = new Carriers(loops, minThreads, maxThreads, threads);
        super(loops, threads);
        carriers.start();
    }

    @Override
    protected EventLoop newChild(Executor unused, Object... args) {
        return carriers.newLoop(this);
    }

    /** Returns the number of threads over which the loops are spread. */
    public int activeThreads() {
        return carriers.active();
    }

    /** Returns the event loop whose thread now runs one of this group's loops. */
    public EventLoop carrierOf(EventLoop loop) {
        return ((MovableLoop) loop).carrier();
    }

    /** Returns whether one of the loops is running the caller. */
    boolean inAnyLoop() {
        return Iterables.any(this, EventExecutor::inEventLoop);
    }
}
