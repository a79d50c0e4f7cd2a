package io.murmur.benchmarks.common;

import com.google.common.io.MoreFiles;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Reads the metrics of nodes, and the counters of Linux processes. */
public final class Counters {

    /** The first scrape of a busy node can time out. */
    private static final int MAX_SCRAPE_ATTEMPTS = 5;

    private Counters() {}

    /** Returns a field of {@code /proc/PID/io}. */
    public static double ofIo(ProcessHandle process, String name) throws IOException {
        return sumOf(Files.readString(Path.of("/proc", String.valueOf(process.pid()), "io")), name + ":");
    }

    /** Returns the voluntary and involuntary context switches of a process' live threads. */
    public static long contextSwitches(ProcessHandle process) throws IOException {
        long switches = 0;
        for (Path thread : MoreFiles.listFiles(Path.of("/proc", String.valueOf(process.pid()), "task"))) {
            try {
                switches += Files.readAllLines(thread.resolve("status")).stream()
                        .filter(line -> line.contains("voluntary_ctxt_switches:"))
                        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                        .sum();
            } catch (IOException e) {
                if (Files.exists(thread)) {
                    throw e;
                }
            }
        }
        return switches;
    }

    /** Returns the bytes written to files, averaged over the nodes. */
    public static double averageWrittenBytes(LocalCluster nodes) throws IOException {
        double sum = 0;
        for (ProcessHandle process : ClusterOptions.processes(nodes)) {
            sum += ofIo(process, "write_bytes");
        }
        return sum / nodes.size();
    }

    /** Returns the total CPU time of some processes. Throws if one has exited. */
    public static double cpuSeconds(List<ProcessHandle> processes) throws IOException {
        Duration total = Duration.ZERO;
        for (ProcessHandle process : processes) {
            total = total.plus(process.info()
                    .totalCpuDuration()
                    .orElseThrow(() -> new IOException("a server has exited; see the logs in --data")));
        }
        return total.toNanos() / 1e9;
    }

    /** Returns a metric, averaged over the nodes. */
    public static double averageMetric(LocalCluster nodes, String name) throws IOException, InterruptedException {
        double sum = 0;
        for (int node = 0; node < nodes.size(); node++) {
            sum += metric(nodes, node, name);
        }
        return sum / nodes.size();
    }

    /** Returns a metric of one node, summed over its labels. */
    public static double metric(LocalCluster nodes, int node, String name) throws IOException, InterruptedException {
        for (int attempt = 0; attempt < MAX_SCRAPE_ATTEMPTS; attempt++) {
            String metrics = nodes.getText(node, "/metrics");
            if (metrics != null) {
                return sumOf(metrics, name);
            }
        }
        throw new IOException("node " + LocalCluster.name(node) + " did not return its metrics; see its log in --data");
    }

    private static double sumOf(String text, String name) throws IOException {
        return text.lines()
                .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .reduce(Double::sum)
                .orElseThrow(() -> new IOException("a node does not report " + name + "; see its log in --data"));
    }
}
