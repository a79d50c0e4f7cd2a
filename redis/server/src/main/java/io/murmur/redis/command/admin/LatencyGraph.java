package io.murmur.redis.command.admin;

import io.murmur.redis.monitor.LatencyMonitor.Series;
import io.murmur.redis.monitor.LatencyMonitor.Spike;
import java.util.List;

/**
 * Draws the ASCII chart of LATENCY GRAPH: one column per spike, four lines high, with its age printed vertically below.
 */
final class LatencyGraph {

    private static final int MAX_COLUMNS = 80;
    private static final int LINES = 4;

    /** Characters for the top of a column, lowest first. They divide each line into three levels. */
    private static final String COLUMN_TOPS = "_o#";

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
                drawing.append(symbol(height(spike), line));
            }
            drawing.append('\n');
        }
        drawing.append(" ".repeat(spikes.size())).append('\n');
        List<String> ages = spikes.stream()
                .map(spike -> age(nowSeconds - spike.unixSeconds()))
                .toList();
        int longest = ages.stream().mapToInt(String::length).max().orElse(0);
        for (int index = 0; index < longest; index++) {
            for (String age : ages) {
                drawing.append(index < age.length() ? age.charAt(index) : ' ');
            }
            drawing.append('\n');
        }
    }

    private int height(Spike spike) {
        int steps = LINES * COLUMN_TOPS.length();
        return (int) Math.min(steps - 1, (spike.millis() - low) * steps / Math.max(1, high - low));
    }

    private static char symbol(int height, int line) {
        int end = height / COLUMN_TOPS.length();
        return line > end ? ' ' : line < end ? '|' : COLUMN_TOPS.charAt(height % COLUMN_TOPS.length());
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
