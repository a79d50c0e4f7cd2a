package io.murmur.quorum;

import io.murmur.model.Clock;
import io.murmur.spi.Timers;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/** Virtual clocks and timers that a test advances manually. */
public final class ManualShardTime implements Timers {

    private static final long START_NANOS = 5_000_000_000L;

    private record ScheduledTask(long atNanos, long order, Runnable task) {}

    private final PriorityQueue<ScheduledTask> timers = new PriorityQueue<>(
            Comparator.comparingLong(ScheduledTask::atNanos).thenComparingLong(ScheduledTask::order));

    private final Queue<Runnable> deferred = new ArrayDeque<>();
    private long stepMillis;
    private long nanos = START_NANOS;
    private long timersSet;

    public long nanos() {
        return nanos;
    }

    /** Returns a deadline beyond the default timeouts. */
    public long inFiveSeconds() {
        return nanos + 5_000_000_000L;
    }

    /** Returns a clock whose wall time is {@code skewMillis} ahead. */
    public Clock clock(long skewMillis) {
        return new Clock() {
            @Override
            public long monotonicNanos() {
                return nanos;
            }

            @Override
            public long wallMillis() {
                return ShardTestBench.WALL_MILLIS + skewMillis + stepMillis + (nanos - START_NANOS) / 1_000_000;
            }
        };
    }

    /** Moves the wall time, but not the monotonic time or the timers. */
    void stepWallClock(Duration step) {
        stepMillis += step.toMillis();
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        ScheduledTask due = new ScheduledTask(nanos + delay.toNanos(), timersSet++, task);
        timers.add(due);
        return () -> timers.remove(due);
    }

    @Override
    public void afterCurrentTask(Runnable task) {
        deferred.add(task);
    }

    /** Runs the tasks that wait for the end of the current one, but no timers. */
    public void endTask() {
        while (!deferred.isEmpty()) {
            deferred.remove().run();
        }
    }

    public int pendingTimers() {
        return timers.size();
    }

    public void advance(Duration time) {
        endTask();
        long until = nanos + time.toNanos();
        while (!timers.isEmpty() && timers.peek().atNanos() <= until) {
            ScheduledTask due = timers.remove();
            nanos = Math.max(nanos, due.atNanos());
            due.task().run();
            endTask();
        }
        nanos = until;
    }

    /** Simulates one event-loop iteration: runs {@code work}, and then only the zero-delay timers that it scheduled. */
    public void runIteration(Runnable work) {
        long first = timersSet;
        work.run();
        endTask();
        timers.stream()
                .filter(due -> due.order() >= first && due.atNanos() == nanos)
                .sorted(timers.comparator())
                .toList()
                .forEach(due -> {
                    if (timers.remove(due)) {
                        due.task().run();
                        endTask();
                    }
                });
    }

    /** Simulates a process stall: advances the clock, but runs no timer until the next {@link #advance}. */
    public void freeze(Duration time) {
        nanos += time.toNanos();
    }
}
