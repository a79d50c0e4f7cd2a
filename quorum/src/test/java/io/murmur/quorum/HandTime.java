package io.murmur.quorum;

import io.murmur.cluster.Timers;
import io.murmur.model.Clock;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;

/** Time that passes when a test says so: clocks, and timers that run in their order. */
public final class HandTime implements Timers {

    private static final long START_NANOS = 5_000_000_000L;

    private record Due(long atNanos, long order, Runnable task) {}

    private final PriorityQueue<Due> timers =
            new PriorityQueue<>(Comparator.comparingLong(Due::atNanos).thenComparingLong(Due::order));

    private long stepMillis;
    private long nanos = START_NANOS;
    private long timersSet;

    public long nanos() {
        return nanos;
    }

    /** Later than any timeout. */
    public long inFiveSeconds() {
        return nanos + 5_000_000_000L;
    }

    /** Returns a clock whose wall time is ahead by this. */
    public Clock clock(long skewMillis) {
        return new Clock() {
            @Override
            public long monotonicNanos() {
                return nanos;
            }

            @Override
            public long wallMillis() {
                return Bench.WALL_MILLIS + skewMillis + stepMillis + (nanos - START_NANOS) / 1_000_000;
            }
        };
    }

    /** Moves the wall time, but not the monotonic time or the timers. */
    void stepWallClock(Duration step) {
        stepMillis += step.toMillis();
    }

    @Override
    public Timer after(Duration delay, Runnable task) {
        Due due = new Due(nanos + delay.toNanos(), timersSet++, task);
        timers.add(due);
        return () -> timers.remove(due);
    }

    public int timersWaiting() {
        return timers.size();
    }

    public void pass(Duration time) {
        long until = nanos + time.toNanos();
        while (!timers.isEmpty() && timers.peek().atNanos() <= until) {
            Due due = timers.remove();
            nanos = Math.max(nanos, due.atNanos());
            due.task().run();
        }
        nanos = until;
    }

    /** Does some work, and then what that has put off to the end of the turn; no other timer runs. */
    public void inOneTurn(Runnable work) {
        long first = timersSet;
        work.run();
        timers.stream()
                .filter(due -> due.order() >= first && due.atNanos() == nanos)
                .sorted(timers.comparator())
                .toList()
                .forEach(due -> {
                    if (timers.remove(due)) {
                        due.task().run();
                    }
                });
    }

    /** Stands still, as a frozen process does: no timer runs before the next {@link #pass}. */
    public void freeze(Duration time) {
        nanos += time.toNanos();
    }
}
