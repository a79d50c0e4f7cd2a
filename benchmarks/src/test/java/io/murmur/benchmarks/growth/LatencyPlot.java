package io.murmur.benchmarks.growth;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Draws the 99th percentile of the latency over time, on a logarithmic scale from 1 ms to 10 s. */
final class LatencyPlot {

    private static final int POINTS = 180;
    private static final int LEFT = 80;
    private static final int WIDTH = 720;
    private static final int TOP = 30;
    private static final int DECADES = 4;
    private static final int DECADE_HEIGHT = 55;
    private static final int BOTTOM = TOP + DECADES * DECADE_HEIGHT;

    private final List<Period> periods = new ArrayList<>();

    private record Period(String label, double fromSeconds, double toSeconds) {}

    /** Shades and labels a period. */
    void mark(String label, double fromSeconds, double toSeconds) {
        periods.add(new Period(label, fromSeconds, toSeconds));
    }

    String toSvg(Traffic traffic) {
        double seconds = traffic.seconds();
        double scale = WIDTH / seconds;
        StringBuilder svg = new StringBuilder("""
                <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 830 285" font-family="sans-serif" font-size="12">
                <rect width="830" height="285" fill="white"/>
                """);
        add(svg, "<text x='%d' y='18'>99th percentile of each %.0f s</text>", LEFT, seconds / POINTS);
        for (Period period : periods) {
            double x = LEFT + period.fromSeconds * scale;
            add(
                    svg,
                    "<rect x='%.0f' y='%d' width='%.0f' height='%d' fill='#eee'/>",
                    x,
                    TOP,
                    (period.toSeconds - period.fromSeconds) * scale,
                    BOTTOM - TOP);
            add(svg, "<text x='%.0f' y='%d'>%s</text>", x + 4, TOP + 14, period.label);
        }
        for (int decade = 0; decade <= DECADES; decade++) {
            int y = BOTTOM - decade * DECADE_HEIGHT;
            add(svg, "<path d='M%d %dh%d' stroke='#ccc'/>", LEFT, y, WIDTH);
            add(svg, "<text x='%d' y='%d' text-anchor='end'>%,.0f ms</text>", LEFT - 6, y + 4, Math.pow(10, decade));
        }
        for (int minute = 0; minute * 60 <= seconds; minute += 5) {
            add(
                    svg,
                    "<text x='%.0f' y='%d' text-anchor='middle'>%d min</text>",
                    LEFT + minute * 60 * scale,
                    BOTTOM + 20,
                    minute);
        }
        svg.append("<polyline fill='none' stroke='#06c' stroke-width='1.5' points='");
        for (int point = 0; point < POINTS; point++) {
            double millis = traffic.p99Millis(point * seconds / POINTS, (point + 1) * seconds / POINTS);
            add(
                    svg,
                    "%.0f,%.0f",
                    LEFT + (point + 0.5) * WIDTH / POINTS,
                    BOTTOM - DECADE_HEIGHT * Math.log10(Math.max(1, millis)));
        }
        return svg.append("'/>\n</svg>\n").toString();
    }

    private static void add(StringBuilder svg, String format, Object... arguments) {
        svg.append(String.format(Locale.ROOT, format, arguments)).append('\n');
    }
}
