package io.murmur.benchmarks.failover;

import java.util.List;
import java.util.Locale;
import java.util.function.IntUnaryOperator;

/** Draws the requests served and the writes lost in each second as SVG, with one panel for each timeline. */
final class FailoverPlot {

    private static final int LEFT = 58;
    private static final int WIDTH = 756;
    private static final int LEGEND_HEIGHT = 34;
    private static final int PANEL_HEIGHT = 196;

    /** The distances from the top of a panel to the full rate and to zero. */
    private static final int TOP = 52;

    private static final int BOTTOM = 172;

    /** The plot has its own background, so it is readable even if the page's theme differs from the system's. */
    private static final String HEAD = """
            <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 830 %d" font-family="Helvetica, Arial, sans-serif" font-size="13">
            <style>
            text { fill: #1f2328 } .paper { fill: #fff } .outage { fill: #8c959f; opacity: .2 } .grid { stroke: #8c959f; opacity: .5 }
            .served { fill: #6aa5e3 } .failed { fill: #f0b94a } .lost { fill: #c21f2b } .title { font-size: 16px; font-weight: bold }
            @media (prefers-color-scheme: dark) {
              text { fill: #e6edf3 } .paper { fill: #0d1117 } .served { fill: #2f6cb3 } .failed { fill: #d9a53a } .lost { fill: #ff7b72 }
            }
            </style>
            <rect class='paper' width='100%%' height='100%%' rx='6'/>""";

    private final StringBuilder svg = new StringBuilder();
    private final List<Outage> outages;
    private final int rate;
    private final int seconds;

    private FailoverPlot(List<Outage> outages, int rate, int seconds) {
        this.outages = outages;
        this.rate = rate;
        this.seconds = seconds;
    }

    /** Draws timelines of equal length, in which all clients together have sent {@code rate} requests per second. */
    static String draw(List<Timeline> timelines, List<Outage> outages, int rate) {
        FailoverPlot plot = new FailoverPlot(outages, rate, timelines.getFirst().seconds());
        plot.add(HEAD, LEGEND_HEIGHT + timelines.size() * PANEL_HEIGHT + 4);
        plot.add("<text x='%d' y='24'>Requests per second:</text>", LEFT);
        plot.legend(200, "served", "served");
        plot.legend(280, "failed", "failed, or no reply within 1 s");
        plot.legend(485, "lost", "writes that were acknowledged and then lost");
        for (int panel = 0; panel < timelines.size(); panel++) {
            plot.add("<g transform='translate(0 %d)'>", LEGEND_HEIGHT + panel * PANEL_HEIGHT);
            plot.panel(timelines.get(panel));
            plot.add("</g>");
        }
        return plot.svg + "</svg>\n";
    }

    private void legend(int x, String style, String label) {
        add("<rect class='%s' x='%d' y='13' width='13' height='13'/>", style, x);
        add("<text x='%d' y='24'>%s</text>", x + 18, label);
    }

    private void panel(Timeline timeline) {
        Counts all = timeline.ofAllZones(0, seconds);
        add("<text class='title' x='%d' y='22'>%s</text>", LEFT, timeline.name());
        add(
                "<text class='title %s' x='%d' y='22' text-anchor='end'>%,d of %,d acknowledged writes lost</text>",
                all.lost() > 0 ? "lost" : "", LEFT + WIDTH, all.lost(), all.acknowledged());
        for (Outage outage : outages) {
            double from = x(outage.from());
            double to = x(outage.to());
            add("<path class='outage' d='M%.1f %dH%.1fV%dH%.1fZ'/>", from, TOP - 21, to, BOTTOM + 4, from);
            add("<text x='%.1f' y='%d' text-anchor='middle'>%s</text>", (from + to) / 2, TOP - 6, outage.title());
        }
        area("failed", second -> rate);
        area("served", second -> timeline.ofAllZones(second, second + 1).served());
        area("lost", second -> timeline.ofAllZones(second, second + 1).lost());
        for (int third = 0; third <= 3; third++) {
            int value = rate * third / 3;
            add("<path class='grid' d='M%d %.1fh%d'/>", LEFT, y(value), WIDTH);
            add("<text x='%d' y='%.1f' text-anchor='end'>%,d</text>", LEFT - 6, y(value) + 4, value);
        }
        for (int second = 0; second < seconds; second += 10) {
            add("<text x='%.1f' y='%d' text-anchor='middle'>%d s</text>", x(second), BOTTOM + 18, second);
        }
    }

    private void area(String style, IntUnaryOperator valueOfSecond) {
        StringBuilder steps = new StringBuilder();
        for (int second = 0; second < seconds; second++) {
            steps.append(String.format(Locale.ROOT, "V%.1fH%.1f", y(valueOfSecond.applyAsInt(second)), x(second + 1)));
        }
        add("<path class='%s' d='M%d %d%sV%dZ'/>", style, LEFT, BOTTOM, steps, BOTTOM);
    }

    private double x(int second) {
        return LEFT + (double) WIDTH * second / seconds;
    }

    private double y(int perSecond) {
        return BOTTOM - (double) (BOTTOM - TOP) * perSecond / rate;
    }

    private void add(String format, Object... arguments) {
        svg.append(String.format(Locale.ROOT, format, arguments)).append('\n');
    }
}
