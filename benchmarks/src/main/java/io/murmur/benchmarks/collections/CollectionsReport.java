package io.murmur.benchmarks.collections;

import io.murmur.benchmarks.common.Results;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Formats tables that compare a figure with a reference figure, and checks each ratio against its target. */
final class CollectionsReport {

    private final Results page;
    private String comparison = "";
    private double maxRatio;
    private boolean hasMissedTarget;

    CollectionsReport(Results page) {
        this.page = page;
    }

    void startTable(String title, String reference, String measured, double maxRatio) {
        this.comparison = title + ": " + measured + " / " + reference;
        this.maxRatio = maxRatio;
        page.header(title, reference, measured, "ratio", "target: at most " + maxRatio);
    }

    void addLatencies(Load load, CollectionLoad reference, CollectionLoad measured) {
        add(load.title() + ", median", "%,.2f", reference.percentileMillis(50), measured.percentileMillis(50), true);
        add(load.title() + ", p99", "%,.2f", reference.percentileMillis(99), measured.percentileMillis(99), false);
    }

    void addBytes(WrittenBytes reference, WrittenBytes measured, boolean hasLogTarget) {
        add("commit log", "%,.0f", reference.log(), measured.log(), hasLogTarget);
        // Linux counts no writes on a file system in memory.
        if (reference.disk() > 0) {
            add("disk", "%,.0f", reference.disk(), measured.disk(), true);
        }
    }

    private void add(String row, String format, double reference, double measured, boolean hasTarget) {
        double ratio = measured / reference;
        boolean isMet = ratio <= maxRatio;
        hasMissedTarget |= hasTarget && !isMet;
        String verdict = isMet ? "met" : "**missed**";
        page.row(
                row,
                String.format(Locale.ROOT, format, reference),
                String.format(Locale.ROOT, format, measured),
                String.format(Locale.ROOT, "%.3f", ratio),
                hasTarget ? verdict : "");
        page.fact(new TreeMap<>(Map.of(
                "benchmark",
                "collections",
                "comparison",
                comparison,
                "row",
                row,
                "reference",
                reference,
                "measured",
                measured)));
    }

    boolean hasMissedTarget() {
        return hasMissedTarget;
    }
}
