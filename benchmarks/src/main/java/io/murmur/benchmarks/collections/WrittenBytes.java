package io.murmur.benchmarks.collections;

import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Bytes written, averaged over the nodes.
 *
 * @param log the size of the commit log records
 * @param disk all writes to files, which Linux counts in whole memory pages
 */
record WrittenBytes(double log, double disk) {

    static final WrittenBytes ZERO = new WrittenBytes(0, 0);

    /** The first scrape of a busy node can time out. */
    private static final int MAX_SCRAPE_ATTEMPTS = 5;

    /** Returns the bytes that the nodes write while an action runs. */
    static WrittenBytes during(LocalCluster nodes, Runnable action) throws IOException, InterruptedException {
        WrittenBytes before = sinceStart(nodes);
        action.run();
        WrittenBytes after = sinceStart(nodes);
        return new WrittenBytes(after.log - before.log, after.disk - before.disk);
    }

    private static WrittenBytes sinceStart(LocalCluster nodes) throws IOException, InterruptedException {
        WrittenBytes total = ZERO;
        for (int node = 0; node < nodes.size(); node++) {
            String metrics = scrape(nodes, node);
            String io = Files.readString(
                    Path.of("/proc", String.valueOf(nodes.process(node).pid()), "io"));
            total = total.plus(
                    new WrittenBytes(counter(metrics, "murmur_log_bytes_total"), counter(io, "write_bytes")));
        }
        return total.dividedBy(nodes.size());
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

    private static double counter(String text, String name) throws IOException {
        String found = text.lines()
                .filter(line -> line.startsWith(name))
                .findFirst()
                .orElseThrow(() -> new IOException("a node does not report " + name + "; see its log in --data"));
        return Double.parseDouble(found.substring(found.lastIndexOf(' ') + 1));
    }

    WrittenBytes plus(WrittenBytes other) {
        return new WrittenBytes(log + other.log, disk + other.disk);
    }

    WrittenBytes dividedBy(int divisor) {
        return new WrittenBytes(log / divisor, disk / divisor);
    }
}
