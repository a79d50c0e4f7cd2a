package io.murmur.redis.monitor;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Records latency spikes for the {@code LATENCY} commands. Like Redis, it retains 160 samples per event type, at most
 * one per second. Thread-safe.
 */
public final class LatencyMonitor {

    private static final int MAX_SPIKES = 160;

    /** The highest latency within one second. */
    public record Spike(long unixSeconds, long millis) {}

    /**
     * The history of one event type.
     *
     * @param spikes the recent spikes, oldest first; never empty
     * @param worstMillis the all-time maximum
     */
    public record Series(List<Spike> spikes, long worstMillis) {

        public Spike last() {
            return spikes.get(spikes.size() - 1);
        }
    }

    private static final class Events {
        private final Deque<Spike> spikes = new ArrayDeque<>();
        private long worstMillis;
    }

    private final Map<String, Events> events = new TreeMap<>();

    synchronized void add(String event, long unixSeconds, long millis) {
        Events history = events.computeIfAbsent(event, first -> new Events());
        history.worstMillis = Math.max(history.worstMillis, millis);
        Spike last = history.spikes.peekLast();
        if (last != null && last.unixSeconds() == unixSeconds) {
            if (last.millis() >= millis) {
                return;
            }
            history.spikes.removeLast();
        }
        history.spikes.addLast(new Spike(unixSeconds, millis));
        if (history.spikes.size() > MAX_SPIKES) {
            history.spikes.removeFirst();
        }
    }

    /** Returns the history of each event type that has occurred. */
    public synchronized Map<String, Series> series() {
        Map<String, Series> all = new TreeMap<>();
        events.forEach(
                (event, history) -> all.put(event, new Series(List.copyOf(history.spikes), history.worstMillis)));
        return all;
    }

    /** Deletes the history of an event type, and returns whether there was one. */
    public synchronized boolean reset(String event) {
        return events.remove(event) != null;
    }
}
