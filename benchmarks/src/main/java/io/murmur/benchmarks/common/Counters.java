package io.murmur.benchmarks.common;

import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the metrics of nodes, and the I/O counters of Linux processes. */
public final class Counters {

    /** The first scrape of a busy node can time out. */
    private static final int MAX_SCRAPE_ATTEMPTS = 5;

    private Counters() {}

    /** Returns a field of {@code /proc/PID/io}. */
    public static double ofIo(ProcessHandle process, String name) throws IOException {
        return valueOf(Files.readString(Path.of("/proc", String.valueOf(process.pid()), "io")), name);
    }

    /** Returns a metric, averaged over the nodes. */
    public static double averageMetric(LocalCluster nodes, String name) throws IOException, InterruptedException {
        double sum = 0;
        for (int node = 0; node < nodes.size(); node++) {
            sum += valueOf(scrape(nodes, node), name);
        }
        return sum / nodes.size();
    }

    private static String scrape(LocalCluster nodes, int node) throws IOException, InterruptedException {
        for (int attempt = 0; attempt < MAX_SCRAPE_ATTEMPTS; attempt++) {
            String metrics = nodes.getText(node, "/metrics");
            if (metrics != null) {
                return metrics;
            }
        }
        throw new IOException("node " + LocalCluster.name(node) + " did not return its metrics; see its log in --data");
    }

    private static double valueOf(String text, String name) throws IOException {
        String found = text.lines()
                .filter(line -> line.startsWith(name))
                .findFirst()
                .orElseThrow(() -> new IOException("a node does not report " + name + "; see its log in --data"));
        return Double.parseDouble(found.substring(found.lastIndexOf(' ') + 1));
    }
}
