package io.murmur.redis.monitor;

import io.murmur.redis.monitor.SlowLog.Entry;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the slowest entries of a {@link SlowLog} and its totals by command for the last 60 to 65 minutes, so that many
 * slightly slow requests cannot hide a rare, very slow one. Redis commands neither read nor reset it. Thread-safe.
 */
public final class SlowSummary {

    /** The number of slowest requests that are kept for each period, and reported. */
    public static final int MAX_SLOWEST = 20;

    private static final long PERIOD_MILLIS = 300_000;
    private static final int FULL_PERIODS = 12;
    private static final Comparator<Entry> FASTEST_FIRST =
            Comparator.comparingLong(entry -> entry.times().nanos());

    /** The slow requests of one command. */
    public record Total(String command, long count, long totalMicros, long maxMicros) {

        private Total plus(Total other) {
            return new Total(
                    command,
                    count + other.count,
                    totalMicros + other.totalMicros,
                    Math.max(maxMicros, other.maxMicros));
        }

        /** Adds up the totals of each command. The command with the most time comes first. */
        public static List<Total> sum(Stream<Total> parts) {
            return parts.collect(Collectors.toMap(Total::command, part -> part, Total::plus)).values().stream()
                    .sorted(Comparator.comparingLong(Total::totalMicros).reversed())
                    .toList();
        }
    }

    private record Period(Queue<Entry> slowest, Map<String, Total> totals) {}

    private final NavigableMap<Long, Period> periods = new TreeMap<>();

    synchronized void add(Entry entry) {
        Period period = periodsAt(entry.unixMillis())
                .computeIfAbsent(
                        entry.unixMillis() / PERIOD_MILLIS,
                        number -> new Period(new PriorityQueue<>(FASTEST_FIRST), new HashMap<>()));
        String command = entry.request().command();
        long micros = entry.times().nanos() / 1000;
        period.totals.merge(command, new Total(command, 1, micros, micros), Total::plus);
        period.slowest.add(entry);
        if (period.slowest.size() > MAX_SLOWEST) {
            period.slowest.remove();
        }
    }

    /** Drops the expired periods, and returns the others. */
    private Map<Long, Period> periodsAt(long unixMillis) {
        while (!periods.isEmpty() && periods.firstKey() < unixMillis / PERIOD_MILLIS - FULL_PERIODS) {
            periods.pollFirstEntry();
        }
        return periods;
    }

    /** Returns the slowest requests at the current time {@code unixMillis}, the slowest first. */
    public synchronized List<Entry> slowest(long unixMillis) {
        return periodsAt(unixMillis).values().stream()
                .flatMap(period -> period.slowest.stream())
                .sorted(FASTEST_FIRST.reversed())
                .limit(MAX_SLOWEST)
                .toList();
    }

    /** Returns the total of each command at the current time {@code unixMillis}. */
    public synchronized List<Total> totals(long unixMillis) {
        return Total.sum(periodsAt(unixMillis).values().stream().flatMap(period -> period.totals.values().stream()));
    }
}
