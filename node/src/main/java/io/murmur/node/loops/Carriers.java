package io.murmur.node.loops;

import static com.google.common.base.Preconditions.checkArgument;

import io.murmur.transport.Transport;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.util.concurrent.Future;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads of an {@link ElasticLoopGroup}. A <i>carrier</i> is an ordinary Netty event loop that runs {@link
 * MovableLoop}s. This class measures their CPU time, and moves the loops as {@link ThreadDemand} decides. Thread-safe.
 */
final class Carriers {
    private final EventLoopGroup group;
    private final List<IoEventLoop> carriers = new ArrayList<>();
    private final List<MovableLoop> loops = new ArrayList<>();
    private final List<CpuMeter> meters = new CopyOnWriteArrayList<>();
    private final AtomicInteger runningLoops;
    private final int minThreads;
    private final ThreadDemand demand;
    private volatile int active;
    private long measuredNanos = System.nanoTime();

    Carriers(int loopCount, int minThreads, int maxThreads, ThreadFactory threads) {
        checkArgument(
                1 <= minThreads && minThreads <= maxThreads && maxThreads <= loopCount,
                "cannot run %s event loops on %s to %s threads",
                loopCount,
                minThreads,
                maxThreads);
        this.group = Transport.loops(maxThreads, task -> {
            Thread thread = threads.newThread(task);
            meters.add(new CpuMeter(thread.threadId()));
            return thread;
        });
        group.forEach(carrier -> carriers.add((IoEventLoop) carrier));
        this.runningLoops = new AtomicInteger(loopCount);
        this.minThreads = minThreads;
        this.active = minThreads;
        this.demand = new ThreadDemand(minThreads, maxThreads);
    }

    /** Creates the next loop. Create all loops before calling {@link #start}. */
    MovableLoop newLoop(EventLoopGroup parent) {
        MovableLoop loop = new MovableLoop(parent, this, carriers.get(loops.size() % active));
        loops.add(loop);
        return loop;
    }

    /** Starts adapting the number of threads to the load, unless that number is fixed. */
    void start() {
        if (minThreads < carriers.size()) {
            long millis = ThreadDemand.INTERVAL.toMillis();
            carriers.getFirst().scheduleWithFixedDelay(this::adapt, millis, millis, TimeUnit.MILLISECONDS);
        }
    }

    private void adapt() {
        long now = System.nanoTime();
        double elapsedNanos = (double) (now - measuredNanos);
        measuredNanos = now;
        double busiest = 0;
        double total = 0;
        for (CpuMeter meter : meters) {
            double cores = meter.takeNanos() / elapsedNanos;
            busiest = Math.max(busiest, cores);
            total += cores;
        }
        use(demand.next(active, busiest, total));
    }

    int active() {
        return active;
    }

    /** Spreads the loops evenly over the first {@code threads} carriers. */
    private void use(int threads) {
        if (threads != active) {
            active = threads;
            for (int index = 0; index < loops.size(); index++) {
                loops.get(index).moveTo(carriers.get(index % threads));
            }
        }
    }

    /** Stops the threads after the last loop, so that no loop moves to a thread that has ended. */
    void onLoopStopped() {
        if (runningLoops.decrementAndGet() == 0) {
            group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    Future<?> terminationFuture() {
        return group.terminationFuture();
    }

    /** Measures the CPU time of one thread. */
    private static final class CpuMeter {
        private final long threadId;
        private long takenNanos;

        CpuMeter(long threadId) {
            this.threadId = threadId;
        }

        /** Returns the CPU time since the previous call. */
        long takeNanos() {
            long before = takenNanos;
            takenNanos = Math.max(before, ManagementFactory.getThreadMXBean().getThreadCpuTime(threadId));
            return takenNanos - before;
        }
    }
}
