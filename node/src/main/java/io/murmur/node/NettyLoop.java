package io.murmur.node;

import io.murmur.spi.Loop;
import io.murmur.spi.Timers;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a Netty event loop to the engine's loop and timer interfaces.
 *
 * <p>Most request timers are cancelled shortly after they are set, which is expensive in Netty's priority queue. New
 * timers therefore wait in a list, which is checked when the first one is due, or after {@link #MAX_BUFFER_NANOS}. Only
 * the timers that are about to run, or have stayed active for several checks, are scheduled with Netty.
 */
final class NettyLoop implements Loop, Timers {

    private static final long MAX_BUFFER_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long IMMINENT_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int MAX_CHECKS = 4;

    private final EventLoop loop;
    private final Supplier<Object> thread;
    private final List<LazyTimer> buffered = new ArrayList<>();

    /** The task that schedules the buffered timers with Netty, or null if the buffer is empty. */
    private @Nullable ScheduledFuture<?> flush;

    private long flushNanos;

    NettyLoop(EventLoop loop) {
        this(loop, () -> loop);
    }

    /** Creates the adapter of a loop that may share its {@linkplain #thread thread}. */
    NettyLoop(EventLoop loop, Supplier<Object> thread) {
        this.loop = loop;
        this.thread = thread;
    }

    @Override
    public Object thread() {
        return thread.get();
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
        return after(delay.toNanos(), task);
    }

    @Override
    public Timer after(long delayNanos, Runnable task) {
        long now = System.nanoTime();
        LazyTimer timer = new LazyTimer(task, now + delayNanos);
        if (delayNanos <= 0 || !loop.inEventLoop()) {
            timer.schedule(now);
            return timer;
        }
        buffered.add(timer);
        checkWithin(delayNanos, now);
        return timer;
    }

    /** Queues the task twice, so that it also follows the requests that other shards hand over in this iteration. */
    @Override
    public void afterCurrentTask(Runnable task) {
        loop.execute(() -> loop.execute(task));
    }

    private void checkWithin(long delayNanos, long now) {
        long waitNanos = Math.min(delayNanos, MAX_BUFFER_NANOS);
        if (flush == null || now + waitNanos - flushNanos < 0) {
            if (flush != null) {
                flush.cancel(false);
            }
            flushNanos = now + waitNanos;
            flush = loop.schedule(this::flush, waitNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void flush() {
        flush = null;
        long now = System.nanoTime();
        int kept = 0;
        long shortestNanos = Long.MAX_VALUE;
        for (LazyTimer timer : buffered) {
            long remainingNanos = timer.dueNanos - now;
            if (timer.task == null || remainingNanos < IMMINENT_NANOS || ++timer.checks == MAX_CHECKS) {
                timer.schedule(now);
            } else {
                buffered.set(kept++, timer);
                shortestNanos = Math.min(shortestNanos, remainingNanos);
            }
        }
        buffered.subList(kept, buffered.size()).clear();
        if (kept > 0) {
            checkWithin(shortestNanos, now);
        }
    }

    private final class LazyTimer implements Timer {
        private final long dueNanos;
        private @Nullable Runnable task;
        private @Nullable ScheduledFuture<?> scheduled;
        private int checks;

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
