package io.murmur.redis.command.admin;

import io.murmur.redis.monitor.LatencyMonitor.Series;
import io.murmur.redis.monitor.LatencyMonitor.Spike;
import java.util.List;

/** Drawing of spikes as Redis has it: a column for each, four lines high, with its age written downwards below. */
final class LatencyGraph {

    private static final int MAX_COLUMNS = 80;
    private static final int LINES = 4;

    /** Ends of a column, the lower ones first: each line is divided by them. */
    private static final String ENDS = "_o#";

    private final long low;
    private final long high;
    private final long nowSeconds;
    private final StringBuilder drawing = new StringBuilder();

    private LatencyGraph(List<Spike> spikes, long nowSeconds) {
        this.low = spikes.stream().mapToLong(Spike::millis).min().orElse(0);
        this.high = spikes.stream().mapToLong(Spike::millis).max().orElse(0);
        this.nowSeconds = nowSeconds;
    }

    static String of(String event, Series series, long nowSeconds) {
        List<Spike> spikes = series.spikes();
        LatencyGraph graph = new LatencyGraph(spikes, nowSeconds);
        graph.drawing
                .append(event)
                .append(" - high ")
                .append(graph.high)
                .append(" ms, low ")
                .append(graph.low)
                .append(" ms (all time high ")
                .append(series.worstMillis())
                .append(" ms)\n")
                .append("-".repeat(MAX_COLUMNS))
                .append('\n');
        for (int from = 0; from < spikes.size(); from += MAX_COLUMNS) {
            graph.drawing.append(from == 0 ? "" : "\n");
            graph.draw(spikes.subList(from, Math.min(spikes.size(), from + MAX_COLUMNS)));
        }
        return graph.drawing.toString();
    }

    private void draw(List<Spike> spikes) {
        for (int line = LINES - 1; line >= 0; line--) {
            for (Spike spike : spikes) {
                drawing.append(sign(height(spike), line));
            }
            drawing.append('\n');
        }
        drawing.append(" ".repeat(spikes.size())).append('\n');
        List<String> ages = spikes.stream()
                .map(spike -> age(nowSeconds - spike.unixSeconds()))
                .toList();
        int longest = ages.stream().mapToInt(String::length).max().orElse(0);
        for (int place = 0; place < longest; place++) {
            for (String age : ages) {
                drawing.append(place < age.length() ? age.charAt(place) : ' ');
            }
            drawing.append('\n');
        }
    }

    private int height(Spike spike) {
        int steps = LINES * ENDS.length();
        return (int) Math.min(steps - 1, (spike.millis() - low) * steps / Math.max(1, high - low));
    }

    private static char sign(int height, int line) {
        int end = height / ENDS.length();
        return line > end ? ' ' : line < end ? '|' : ENDS.charAt(height % ENDS.length());
    }

    private static String age(long seconds) {
        if (seconds < 60) {
            return seconds + "s";
        }
        if (seconds < 3600) {
            return seconds / 60 + "m";
        }
        return seconds < 86400 ? seconds / 3600 + "h" : seconds / 86400 + "d";
    }
}
