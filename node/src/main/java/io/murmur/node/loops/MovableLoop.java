package io.murmur.node.loops;

import io.murmur.transport.SharedLoop;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoRegistration;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.util.concurrent.AbstractScheduledEventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.internal.PlatformDependent;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * An event loop without a thread of its own. Its tasks, timers and I/O events run on one of the {@link Carriers}, which
 * can change between two tasks.
 *
 * <p>{@link #inEventLoop} is true only while this loop runs, and not while another loop uses the same thread. Code thus
 * behaves the same wherever the loops are.
 */
final class MovableLoop extends AbstractScheduledEventExecutor implements IoEventLoop, SharedLoop {
    private static final long NO_DEADLINE = -1;

    private final EventLoopGroup parent;
    private final Carriers carriers;
    private final Queue<Runnable> tasks = PlatformDependent.newMpscQueue();

    /** Whether {@link #runTasks} is queued or running, or the loop is moving. At most one carrier thus has the loop. */
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    private final Runnable runTasks = this::runTasks;
    private volatile IoEventLoop carrier;
    private volatile boolean isShuttingDown;

    /** The thread that is running this loop. It need not be volatile, because a thread only looks for its own write. */
    private @Nullable Thread runner;

    private final Set<MovableRegistration> registrations = new HashSet<>();
    private IoEventLoop destination;
    private boolean isStopped;

    /** The carrier's timer for this loop's earliest timer. */
    private @Nullable ScheduledFuture<?> alarm;

    private long alarmNanos = Long.MAX_VALUE;

    MovableLoop(EventLoopGroup parent, Carriers carriers, IoEventLoop carrier) {
        super(parent);
        this.parent = parent;
        this.carriers = carriers;
        this.carrier = carrier;
        this.destination = carrier;
    }

    // ---- running

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean inEventLoop(Thread thread) {
        return runner == thread;
    }

    @Override
    public void execute(Runnable task) {
        if (isShutdown()) {
            throw new RejectedExecutionException("the event loop has shut down");
        }
        tasks.add(task);
        scheduleTasks();
    }

    @Override
    public void executeWhenIdle(Runnable task) {
        if (carriers.active() > 1) {
            // Other threads could keep this one from ever becoming idle.
            execute(task);
            return;
        }
        IoEventLoop current = carrier;
        ((SingleThreadEventLoop) current).executeAfterEventLoopIteration(() -> {
            // In this order, the checks exclude a loop that has left, or has yet to arrive.
            if (current.equals(carrier) && !isScheduled.get()) {
                enter();
                safeExecute(task);
                leave();
            } else {
                tasks.add(task);
                scheduleTasks();
            }
        });
    }

    private void scheduleTasks() {
        if (!isScheduled.get() && isScheduled.compareAndSet(false, true)) {
            carrier.execute(runTasks);
        }
    }

    /** Runs the tasks that are queued now. Those that they add wait for the carrier's other loops. */
    private void runTasks() {
        enter();
        for (int left = tasks.size(); left > 0; left--) {
            safeExecute(tasks.remove());
        }
        leave();
        if (!destination.equals(carrier)) {
            move();
            return;
        }
        isScheduled.set(false);
        if (!tasks.isEmpty()) {
            scheduleTasks();
        }
    }

    /** Lets the calling thread, which must be the carrier's, run this loop's code until {@link #leave}. */
    void enter() {
        runner = Thread.currentThread();
    }

    /** Ends what {@link #enter} has started, and makes the carrier call back in time for any new timer. */
    void leave() {
        long deadlineNanos = nextScheduledTaskDeadlineNanos();
        if (deadlineNanos != NO_DEADLINE && deadlineNanos < alarmNanos) {
            if (alarm != null) {
                alarm.cancel(false);
            }
            alarmNanos = deadlineNanos;
            long delayNanos = deadlineNanos - ticker().nanoTime();
            // The loop may have another carrier by then, so the alarm only queues a task.
            alarm = carrier.schedule(() -> execute(this::queueDueTimers), delayNanos, TimeUnit.NANOSECONDS);
        }
        runner = null;
    }

    private void queueDueTimers() {
        alarm = null;
        alarmNanos = Long.MAX_VALUE;
        fetchFromScheduledTaskQueue(tasks);
    }

    // ---- moving

    /** Returns the carrier that runs this loop now. Thread-safe. */
    IoEventLoop carrier() {
        return carrier;
    }

    /** Moves this loop to a carrier, after the tasks that are queued now. Thread-safe. */
    void moveTo(IoEventLoop target) {
        execute(() -> destination = isStopped ? carrier : target);
    }

    private void move() {
        registrations.removeIf(registration -> !registration.detach());
        carrier = destination;
        carrier.execute(this::arrive);
    }

    private void arrive() {
        enter();
        for (MovableRegistration registration : List.copyOf(registrations)) {
            safeExecute(() -> registration.attachOrClose(carrier));
        }
        leave();
        runTasks();
    }

    // ---- channels

    @Override
    public Future<IoRegistration> register(IoHandle handle) {
        Promise<IoRegistration> promise = newPromise();
        if (inEventLoop()) {
            register(handle, promise);
        } else {
            execute(() -> register(handle, promise));
        }
        return promise;
    }

    private void register(IoHandle handle, Promise<IoRegistration> promise) {
        MovableRegistration registration;
        try {
            if (isStopped) {
                throw new RejectedExecutionException("the event loop is shutting down");
            }
            registration = new MovableRegistration(this, handle, carrier);
        } catch (RuntimeException e) {
            promise.setFailure(e);
            return;
        }
        registrations.add(registration);
        handle.registered();
        promise.setSuccess(registration);
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(ChannelPromise promise) {
        promise.channel().unsafe().register(this, promise);
        return promise;
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(Channel channel) {
        return register(new DefaultChannelPromise(channel, this));
    }

    @Override
    @SuppressWarnings("deprecation")
    public ChannelFuture register(Channel channel, ChannelPromise promise) {
        channel.unsafe().register(this, promise);
        return promise;
    }

    /** Forgets a cancelled registration. Returns false if it was forgotten before. */
    boolean unregister(MovableRegistration registration) {
        return registrations.remove(registration);
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> handleType) {
        return carrier.isCompatible(handleType);
    }

    @Override
    public boolean isIoType(Class<? extends IoHandler> handlerType) {
        return carrier.isIoType(handlerType);
    }

    @Override
    public IoEventLoop next() {
        return this;
    }

    @Override
    public EventLoopGroup parent() {
        return parent;
    }

    // ---- shutting down

    /**
     * Closes the channels and cancels the timers: immediately if called on this loop, and otherwise before any task
     * that the caller submits later. Tasks keep running until all loops of the group are shut down.
     */
    @Override
    public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        isShuttingDown = true;
        if (inEventLoop()) {
            stop();
        } else {
            try {
                execute(this::stop);
            } catch (RejectedExecutionException ignored) {
                // The carriers stop only after this loop has.
            }
        }
        return terminationFuture();
    }

    private void stop() {
        if (!isStopped) {
            isStopped = true;
            destination = carrier;
            List.copyOf(registrations).forEach(registration -> safeExecute(registration::closeChannel));
            cancelScheduledTasks();
            carriers.onLoopStopped();
        }
    }

    @Override
    @SuppressWarnings("deprecation")
    public void shutdown() {
        shutdownGracefully();
    }

    @Override
    public boolean isShuttingDown() {
        return isShuttingDown;
    }

    @Override
    public boolean isShutdown() {
        return carrier.isShutdown();
    }

    @Override
    public boolean isTerminated() {
        return terminationFuture().isDone();
    }

    @Override
    public Future<?> terminationFuture() {
        return carriers.terminationFuture();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return terminationFuture().await(timeout, unit);
    }
}
