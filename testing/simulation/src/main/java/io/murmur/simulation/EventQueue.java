package io.murmur.simulation;

import io.murmur.spi.Timers;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The event queue that drives simulated time. Events run in time order, and ties run in scheduling order, so a run
 * depends only on its seed.
 */
final class EventQueue implements EventScheduler {

    private final PriorityQueue<Event> events = new PriorityQueue<>(1024);
    private final TraceDigest digest;
    private long nowNanos;
    private long sequence;

    EventQueue(TraceDigest digest) {
        this.digest = digest;
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    /** Returns the number of events scheduled so far. */
    long events() {
        return sequence;
    }

    @Override
    public Timers.Timer at(long nanos, Runnable task) {
        return at(nanos, this, task);
    }

    /** Schedules an event on behalf of another scheduler; see {@link #cancelAll}. */
    Timers.Timer at(long nanos, EventScheduler owner, Runnable task) {
        Event event = new Event(Math.max(nanos, nowNanos), sequence++, owner, task);
        events.add(event);
        return event;
    }

    /** Cancels the pending events of a scheduler. */
    void cancelAll(EventScheduler owner) {
        for (Event event : events) {
            if (event.owner.equals(owner)) {
                event.cancel();
            }
        }
    }

    /**
     * Runs the next event if it is due by {@code untilNanos}, and otherwise advances the time to {@code untilNanos}.
     * Returns whether an event ran.
     */
    boolean step(long untilNanos) {
        Event next = next(untilNanos);
        if (next == null) {
            nowNanos = Math.max(nowNanos, untilNanos);
            return false;
        }
        nowNanos = next.atNanos;
        digest.add(next.atNanos);
        digest.add(next.sequence);
        next.run();
        return true;
    }

    private @Nullable Event next(long untilNanos) {
        while (true) {
            Event first = events.peek();
            if (first == null || first.atNanos > untilNanos) {
                return null;
            }
            events.remove();
            if (first.task != null) {
                return first;
            }
        }
    }

    private static final class Event implements Comparable<Event>, Timers.Timer {
        private final long atNanos;
        private final long sequence;
        private final EventScheduler owner;
        /** Null after cancellation, so that the task can be garbage collected before it is due. */
        private @Nullable Runnable task;

        Event(long atNanos, long sequence, EventScheduler owner, Runnable task) {
            this.atNanos = atNanos;
            this.sequence = sequence;
            this.owner = owner;
            this.task = task;
        }

        void run() {
            if (task != null) {
                task.run();
            }
        }

        @Override
        public void cancel() {
            task = null;
        }

        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(atNanos, other.atNanos);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }
}
