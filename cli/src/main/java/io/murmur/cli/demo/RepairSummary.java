package io.murmur.cli.demo;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Strings;
import java.io.IOException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Collects hinted-handoff and repair statistics from all nodes over HTTP. */
final class RepairSummary {

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final int POLL_MILLIS = 50;

    private final LocalCluster cluster;
    private final DemoOutput report;

    RepairSummary(LocalCluster cluster, DemoOutput report) {
        this.cluster = cluster;
        this.report = report;
    }

    /** Waits up to 20 s for all hints to be delivered. */
    void awaitHintDelivery() throws IOException, InterruptedException {
        long start = System.nanoTime();
        long pendingHints = pendingHints();
        if (pendingHints > 0) {
            report.line("Waiting for %,d hints to be delivered", pendingHints);
        }
        while (pendingHints != 0 && System.nanoTime() - start < TIMEOUT_NANOS) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            pendingHints = pendingHints();
        }
    }

    /** Returns the number of pending hints on all nodes, or -1 if a node cannot report it. */
    private long pendingHints() throws IOException, InterruptedException {
        long pendingHints = 0;
        for (int node = 0; node < cluster.size(); node++) {
            if (cluster.isRunning(node)) {
                JsonNode page = cluster.getJson(node, "/hints");
                if (page == null || page.path("shardsLoading").asInt() > 0) {
                    return -1;
                }
                pendingHints += page.path("hints").asLong();
            }
        }
        return pendingHints;
    }

    /** Formats the totals since each node's last start. */
    String summary() throws IOException, InterruptedException {
        String metrics = "";
        for (int node = 0; node < cluster.size(); node++) {
            if (cluster.isRunning(node)) {
                metrics += Strings.nullToEmpty(cluster.getText(node, "/metrics"));
            }
        }
        return String.format(
                Locale.ROOT,
                "hints delivered: %,d, pending %,d, dropped %,d; keys repaired by anti-entropy: %,d, by"
                        + " read repair: %,d",
                sum(metrics, "murmur_hints_delivered_total"),
                sum(metrics, "murmur_hints_held"),
                sum(metrics, "murmur_hints_dropped_total"),
                sum(metrics, "murmur_anti_entropy_round_repaired_keys_total"),
                sum(metrics, "murmur_read_repairs_total") + sum(metrics, "murmur_background_repairs_total"));
    }

    /** Sums all series of a Prometheus metric, regardless of their labels. */
    private static long sum(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }
}
