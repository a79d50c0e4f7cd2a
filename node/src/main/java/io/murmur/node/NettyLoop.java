package io.murmur.node;

import io.murmur.cluster.Loop;
import io.murmur.cluster.Timers;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Netty event loop as the parts of a node see it.
 *
 * <p>Each call sets timers and cancels them a moment later, which in Netty's heap of tasks is dear. So new timers wait in a list until the first of them is due,
 * {@link #YOUNG_NANOS} at most, and only those that are still wanted then go to Netty.
 */
final class NettyLoop implements Loop, Timers {

    private static final long YOUNG_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final EventLoop loop;
    private final List<LazyTimer> young = new ArrayList<>();

    /** Hands the young timers to Netty; null while there are none. */
    private @Nullable ScheduledFuture<?> handOver;

    private long handOverNanos;

    NettyLoop(EventLoop loop) {
        this.loop = loop;
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(task);
    }

    @Override
    public boolean isCurrent() {
        return loop.inEventLoop();
    }

    @Override
    public Timers timers() {
        return this;
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        long delayNanos = Math.max(0, delay.toNanos());
        long now = System.nanoTime();
        LazyTimer timer = new LazyTimer(task, now + delayNanos);
        if (delayNanos == 0 || !loop.inEventLoop()) {
            timer.schedule(now);
            return timer;
        }
        young.add(timer);
        long waitNanos = Math.min(delayNanos, YOUNG_NANOS);
        if (handOver == null || now + waitNanos - handOverNanos < 0) {
            if (handOver != null) {
                handOver.cancel(false);
            }
            handOverNanos = now + waitNanos;
            handOver = loop.schedule(this::handOver, waitNanos, TimeUnit.NANOSECONDS);
        }
        return timer;
    }

    private void handOver() {
        handOver = null;
        long now = System.nanoTime();
        for (LazyTimer timer : young) {
            timer.schedule(now);
        }
        young.clear();
    }

    private final class LazyTimer implements Timer {
        private final long dueNanos;
        private @Nullable Runnable task;
        private @Nullable ScheduledFuture<?> scheduled;

        LazyTimer(Runnable task, long dueNanos) {
            this.task = task;
            this.dueNanos = dueNanos;
        }

        void schedule(long nowNanos) {
            if (task != null) {
                scheduled = loop.schedule(task, Math.max(0, dueNanos - nowNanos), TimeUnit.NANOSECONDS);
            }
        }

        @Override
        public void cancel() {
            task = null;
            if (scheduled != null) {
                scheduled.cancel(false);
            }
        }
    }
}
