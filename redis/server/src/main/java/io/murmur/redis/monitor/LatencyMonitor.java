package io.murmur.redis.monitor;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Spikes of latency by kind of event: the worst of each second, as many as Redis keeps. From any thread. */
public final class LatencyMonitor {

    private static final int MAX_SPIKES = 160;

    /** The worst event of a second. */
    public record Spike(long unixSeconds, long millis) {}

    /**
     * What is known of a kind of event.
     *
     * @param spikes the eldest first; at least one
     * @param worstMillis of all there ever were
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
        Events known = events.computeIfAbsent(event, first -> new Events());
        known.worstMillis = Math.max(known.worstMillis, millis);
        Spike last = known.spikes.peekLast();
        if (last != null && last.unixSeconds() == unixSeconds) {
            if (last.millis() >= millis) {
                return;
            }
            known.spikes.removeLast();
        }
        known.spikes.addLast(new Spike(unixSeconds, millis));
        if (known.spikes.size() > MAX_SPIKES) {
            known.spikes.removeFirst();
        }
    }

    /** Returns what is known of each kind of event that there was. */
    public synchronized Map<String, Series> series() {
        Map<String, Series> all = new TreeMap<>();
        events.forEach((event, known) -> all.put(event, new Series(List.copyOf(known.spikes), known.worstMillis)));
        return all;
    }

    /** Forgets a kind of event, and returns whether there was any. */
    public synchronized boolean forget(String event) {
        return events.remove(event) != null;
    }
}
