package io.murmur.benchmarks.warmup;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.math.Quantiles;
import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.BuildOptions;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.RedisBenchmark;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Processes;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures what starting a JVM costs: the command line, training, a node's startup, and its first requests. */
@Command(
        name = "warm-up",
        sortOptions = false,
        description = {
            "Measure the startup and the first requests of new, trained clusters.",
            "Each turn starts a cluster and sends it SETs from 50 connections. Needs redis-benchmark on the path."
        },
        footer = {"", "Example: ./murmur bench warm-up --retrain --baseline ../murmur-before"})
public final class WarmUpCommand extends Benchmark {

    private static final int CONNECTIONS = 50;
    private static final int KEYS = 100_000;
    private static final String VALUE = "x".repeat(100);
    private static final int HELP_TURNS = 3;
    private static final double CLOCK_TICKS_PER_SECOND = 100;

    /** The measured seconds, by row and build. */
    private final Map<String, ListMultimap<Build, Double>> rows = new LinkedHashMap<>();

    @Option(names = "--turns", description = "new clusters per build (default: ${DEFAULT-VALUE})")
    private int turns = 2;

    @Option(names = "--requests", description = "SETs per batch (default: ${DEFAULT-VALUE})")
    private int requests = 120_000;

    @Option(
            names = "--batches",
            description = "batches in the last turn; the other turns have one (default: ${DEFAULT-VALUE})")
    private int batches = 8;

    @Option(names = "--retrain", description = "first delete the JVM archives, and measure --help and train")
    private boolean shouldRetrain;

    @Mixin
    private BuildOptions builds = new BuildOptions();

    @Override
    protected Results prepare() throws IOException {
        require(turns > 0 && requests > 0 && batches > 0, "--turns, --requests and --batches must be more than 0");
        return newPage("Startup and warm-up");
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        if (shouldRetrain) {
            retrain();
        }
        List<Build> order = RowOptions.alternate(builds.all(), turns);
        for (int index = 0; index < order.size(); index++) {
            Build build = order.get(index);
            measureNewCluster(build, index == order.lastIndexOf(build) ? batches : 1);
        }
        report(page);
        return true;
    }

    private void retrain() throws IOException, InterruptedException {
        for (Build build : builds.all()) {
            try (DirectoryStream<Path> archives =
                    Files.newDirectoryStream(build.home().resolve("cli/target"), "murmur-*.{aot,jsa}")) {
                for (Path archive : archives) {
                    Files.delete(archive);
                }
            }
        }
        for (Build build : RowOptions.alternate(builds.all(), HELP_TURNS)) {
            long start = System.nanoTime();
            Processes.run(build.launcher().toString(), "--help");
            add("`murmur --help`, untrained", build, (System.nanoTime() - start) / 1e9);
        }
        for (Build build : builds.all()) {
            long start = System.nanoTime();
            ClusterOptions.train(build.home());
            add("`murmur train`", build, (System.nanoTime() - start) / 1e9);
        }
    }

    private void measureNewCluster(Build build, int batchCount) throws IOException, InterruptedException {
        try (LocalCluster nodes = cluster().start(build)) {
            add("CPU time of a node until it is ready", build, cpuSecondsWithChildren(nodes) / nodes.size());
            for (int batch = 1; batch <= batchCount; batch++) {
                double perSecond = RedisBenchmark.set(nodes.respPort(0), CONNECTIONS, KEYS, requests, VALUE);
                String row = String.format(Locale.ROOT, "%,d `SET`s, batch %d", requests, batch);
                add(row, build, requests / perSecond);
            }
        }
    }

    /** Includes the processes that the launcher ran before it became the node's JVM. */
    private static double cpuSecondsWithChildren(LocalCluster nodes) throws IOException {
        long ticks = 0;
        for (ProcessHandle process : ClusterOptions.processes(nodes)) {
            String stat = Files.readString(Path.of("/proc", String.valueOf(process.pid()), "stat"));
            // The fields utime, stime, cutime and cstime of proc_pid_stat(5).
            ticks += Arrays.stream(stat.split(" ", -1), 13, 17)
                    .mapToLong(Long::parseLong)
                    .sum();
        }
        return ticks / CLOCK_TICKS_PER_SECOND;
    }

    private void add(String row, Build build, double seconds) {
        rows.computeIfAbsent(row, _ -> ArrayListMultimap.create()).put(build, seconds);
        err().println(build.name() + ": " + row + ": " + format(seconds) + " s");
    }

    private void report(Results page) {
        Build baseline = builds.baseline();
        if (baseline == null) {
            page.header("Median seconds", Build.CURRENT);
        } else {
            page.header("Median seconds", Build.CURRENT, Build.BASELINE, "ratio");
        }
        rows.forEach((row, samples) -> {
            samples.forEach(
                    (build, seconds) -> page.fact(Map.of("row", row, "build", build.name(), "seconds", seconds)));
            double current = Quantiles.median().compute(samples.get(Build.current()));
            if (baseline == null) {
                page.row(row, format(current));
            } else {
                double before = Quantiles.median().compute(samples.get(baseline));
                page.row(row, format(current), format(before), format(current / before));
            }
        });
    }

    private static String format(double number) {
        return String.format(Locale.ROOT, "%.2f", number);
    }
}
