package io.murmur.scenarios.redis;

import io.murmur.model.Clock;
import io.murmur.spi.Loop;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.concurrent.Ticker;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Presents a shard's simulated thread as a Netty event loop. It ends only with its process. */
final class SimulatedEventLoop extends AbstractScheduledEventExecutor implements EventLoop {

    private final int index;
    private final Loop loop;
    private final Ticker ticker;

    SimulatedEventLoop(int index, Loop loop, Clock clock) {
        this.index = index;
        this.loop = loop;
        this.ticker = new SimulatedTicker(clock);
    }

    private record SimulatedTicker(Clock clock) implements Ticker {
        @Override
        public long initialNanoTime() {
            return 0;
        }

        @Override
        public long nanoTime() {
            return clock.monotonicNanos();
        }

        @Override
        public void sleep(long delay, TimeUnit unit) {
            throw new UnsupportedOperationException("a simulated thread cannot sleep");
        }
    }

    @Override
    public Ticker ticker() {
        return ticker;
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(task);
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return loop.isCurrent();
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return runWhenDue(super.schedule(task, delay, unit));
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        return runWhenDue(super.schedule(task, delay, unit));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long first, long period, TimeUnit unit) {
        return runWhenDue(super.scheduleAtFixedRate(task, first, period, unit));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
        return runWhenDue(super.scheduleWithFixedDelay(task, first, delay, unit));
    }

    private <V> ScheduledFuture<V> runWhenDue(ScheduledFuture<V> future) {
        loop.timers().after(Duration.ofNanos(future.getDelay(TimeUnit.NANOSECONDS)), () -> {
            // A task that schedules itself without a delay must let the time advance.
            Queue<Runnable> due = new ArrayDeque<>();
            fetchFromScheduledTaskQueue(due);
            due.forEach(Runnable::run);
            if (!future.isDone()) {
                runWhenDue(future);
            } else if (!future.isSuccess() && !future.isCancelled()) {
                throw new IllegalStateException("a scheduled task has failed", future.cause());
            }
        });
        return future;
    }

    @Override
    public EventLoopGroup parent() {
        return this;
    }

    @Override
    public EventLoop next() {
        return this;
    }

    @Override
    public ChannelFuture register(Channel channel) {
        return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    public ChannelFuture register(ChannelPromise promise) {
        promise.channel().unsafe().register(this, promise);
        return promise;
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        return register(promise);
    }

    @Override
    public boolean isShuttingDown() {
        return false;
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return false;
    }

    @Override
    public Future<?> terminationFuture() {
        return newPromise();
    }

    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        return terminationFuture();
    }

    @Override
    @SuppressWarnings("deprecation")
    public void shutdown() {}

    /** Uses no identity hash, so that maps of event loops have the same order in each run. */
    @Override
    public int hashCode() {
        return index;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other;
    }
}
