package io.murmur.node;

import com.google.common.util.concurrent.Runnables;
import io.murmur.cluster.Loop;
import io.murmur.cluster.Timers;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.internal.DefaultPriorityQueue;
import io.netty.util.internal.PriorityQueueNode;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a Netty event loop to the engine's loop and timer interfaces.
 *
 * <p>Each request sets a timer and cancels it soon afterwards, for which Netty allocates several objects. The timers
 * therefore share one deadline queue, and only the earliest deadline is scheduled with Netty.
 */
final class NettyLoop implements Loop, Timers {

    private final EventLoop loop;
    private final DefaultPriorityQueue<QueuedTimer> queue =
            new DefaultPriorityQueue<>((one, other) -> Long.signum(one.dueNanos - other.dueNanos), 0);

    /** The task that runs the timers that are due at {@link #alarmNanos}, or null if none is scheduled. */
    private @Nullable ScheduledFuture<?> alarm;

    private long alarmNanos;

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
    public void afterCurrentTask(Runnable task) {
        loop.execute(task);
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        return after(delay.toNanos(), task);
    }

    @Override
    public Timer after(long delayNanos, Runnable task) {
        if (delayNanos <= 0 || !loop.inEventLoop()) {
            ScheduledFuture<?> scheduled = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
            return () -> scheduled.cancel(false);
        }
        QueuedTimer timer = new QueuedTimer(task, System.nanoTime() + delayNanos);
        queue.add(timer);
        wakeUpBy(timer.dueNanos);
        return timer;
    }

    private void wakeUpBy(long dueNanos) {
        if (alarm == null || dueNanos - alarmNanos < 0) {
            if (alarm != null) {
                alarm.cancel(false);
            }
            alarmNanos = dueNanos;
            alarm = loop.schedule(this::runDueTimers, dueNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    private void runDueTimers() {
        long now = System.nanoTime();
        try {
            while (!queue.isEmpty() && queue.element().dueNanos - now <= 0) {
                queue.remove().task.run();
            }
        } finally {
            alarm = null;
            if (!queue.isEmpty()) {
                wakeUpBy(queue.element().dueNanos);
            }
        }
    }

    private final class QueuedTimer implements Timer, PriorityQueueNode {
        private final long dueNanos;
        private Runnable task;
        private int index = INDEX_NOT_IN_QUEUE;

        QueuedTimer(Runnable task, long dueNanos) {
            this.task = task;
            this.dueNanos = dueNanos;
        }

        @Override
        public void cancel() {
            task = Runnables.doNothing();
            if (loop.inEventLoop()) {
                queue.removeTyped(this);
            }
        }

        @Override
        public int priorityQueueIndex(DefaultPriorityQueue<?> owner) {
            return index;
        }

        @Override
        public void priorityQueueIndex(DefaultPriorityQueue<?> owner, int newIndex) {
            index = newIndex;
        }
    }
}
