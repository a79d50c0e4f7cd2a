package io.murmur.benchmarks.growth;

import static com.google.common.base.Verify.verify;

import com.google.common.collect.Comparators;
import com.google.common.collect.Table;
import com.google.common.collect.Tables;
import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.BuildOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures the work that could grow with the data: repairs, catching up, replacing a node, counts and compactions. */
@Command(
        name = "growth",
        sortOptions = false,
        description = {
            "Measure repair, catching up, replacing a node, DBSIZE, expiry, reads and compaction with more and more keys.",
            "Three nodes have 1 GiB each, and values have 100 bytes. A baseline runs each row after this build."
        })
public final class GrowthCommand extends Benchmark {

    private static final int OVERWRITES = 50_000;
    private static final int READS = 500_000;
    private static final int OUTAGE_SECONDS = 15;

    enum Row {
        SPACE,
        GET,
        REPAIR,
        DBSIZE,
        EXPIRY,
        RESTART,
        REPLACE
    }

    @Option(
            names = "--keys",
            split = ",",
            defaultValue = "1000000,10000000",
            description = "numbers of keys, in ascending order (default: ${DEFAULT-VALUE})")
    private List<Integer> keys = List.of();

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "space, get, repair, dbsize, expiry, restart, replace (default: all)")
    private Set<Row> rows = EnumSet.allOf(Row.class);

    @Option(names = "--generate", description = "write the keys straight to SSTables, instead of loading them")
    private boolean isGenerated;

    @Mixin
    private BuildOptions builds = new BuildOptions();

    @Override
    protected Results prepare() throws IOException {
        require(
                keys.getFirst() > 0 && Comparators.isInStrictOrder(keys, Comparator.naturalOrder()),
                "--keys must be positive and ascending");
        require(cluster().nodes() == LoadedCluster.NODES, "--nodes must be " + LoadedCluster.NODES);
        require(
                !isGenerated || (keys.size() == 1 && builds.all().size() == 1),
                "--generate needs one number of --keys, and no other build");
        // Scheduled repairs would add to other rows, and the default rate would determine the time of a replacement.
        cluster()
                .addDefaults(
                        "memory=1GiB",
                        "repair-interval=24h",
                        "streaming-rate=1GiB",
                        "timeouts.write=30s",
                        "timeouts.read=30s");
        return newPage("Growth");
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        Map<String, LoadedCluster> clusters = new LinkedHashMap<>();
        for (Build build : builds.all()) {
            LocalCluster nodes = cluster().start(build);
            closeAtEnd(nodes::close);
            clusters.put(build.name(), new LoadedCluster(nodes));
        }
        for (int count : keys) {
            List<String> columns = new ArrayList<>(List.of(String.format(Locale.ROOT, "%,d keys", count)));
            columns.addAll(clusters.keySet());
            columns.addAll(clusters.size() > 1 ? List.of("ratio") : List.of());
            page.header(columns.toArray(String[]::new));
            for (Row row : Row.values()) {
                Table<String, String, Double> figures =
                        Tables.newCustomTable(new LinkedHashMap<>(), LinkedHashMap::new);
                for (Map.Entry<String, LoadedCluster> build : clusters.entrySet()) {
                    if (row == Row.SPACE || rows.contains(row)) {
                        measure(row, build.getValue(), count, figures.column(build.getKey()));
                        build.getValue().awaitIdle();
                    }
                }
                figures.rowMap().forEach((name, byBuild) -> report(page, count, name, byBuild));
            }
        }
        return true;
    }

    private void measure(Row row, LoadedCluster cluster, int count, Map<String, Double> figures)
            throws IOException, InterruptedException {
        switch (row) {
            case SPACE -> load(cluster, count, figures);
            case GET -> {
                cluster.readRandom(2 * READS);
                cluster.awaitIdle();
                figures.put(
                        "pipelined GET: CPU µs",
                        cost(cluster, () -> cluster.readRandom(READS)).cpuSeconds * 1e6 / READS);
            }
            case REPAIR -> {
                cluster.repair(false);
                cluster.overwriteRandom(OVERWRITES);
                cluster.awaitIdle();
                cost(cluster, () -> verify(cluster.repair(false) == 0, "a repair found differences"))
                        .addTo(figures, "repair");
            }
            case DBSIZE -> count(cluster, figures);
            case EXPIRY -> new ExpiryDelays().measure(cluster, figures);
            case RESTART -> restart(cluster, figures);
            case REPLACE -> replace(cluster, figures);
        }
    }

    /** Adds keys. For the row about space, also overwrites so many that compactions must rewrite the old data. */
    private void load(LoadedCluster cluster, int count, Map<String, Double> figures)
            throws IOException, InterruptedException {
        try (CompactionSpace space = new CompactionSpace(cluster.nodes().dataFolder(0))) {
            int added = count - cluster.keys();
            if (isGenerated) {
                cluster.generate(count);
            } else {
                figures.put(
                        "load: CPU µs per key", cost(cluster, () -> cluster.growTo(count)).cpuSeconds * 1e6 / added);
            }
            cluster.awaitIdle();
            double dataBytes = space.tableBytes();
            figures.put("load: MB per node", dataBytes / 1e6);
            if (rows.contains(Row.SPACE)) {
                figures.put(
                        "overwrites: CPU µs per key",
                        cost(cluster, () -> cluster.overwriteRandom(count)).cpuSeconds * 1e6 / count);
                cluster.awaitIdle();
                figures.put("largest compaction: % of the data", 100 * space.maxBytes() / dataBytes);
            }
        }
    }

    private static void count(LoadedCluster cluster, Map<String, Double> figures)
            throws IOException, InterruptedException {
        Task count = () -> verify(cluster.dbsize() == cluster.keys(), "DBSIZE is wrong");
        cost(cluster, count).addTo(figures, "first DBSIZE");
        cluster.overwriteRandom(OVERWRITES);
        cost(cluster, count).addTo(figures, "DBSIZE after the overwrites");
    }

    /** Measures from the start of a killed node. The CPU time of the requests is subtracted. */
    private static void restart(LoadedCluster cluster, Map<String, Double> figures)
            throws IOException, InterruptedException {
        cluster.repair(false);
        try (Traffic traffic = cluster.startTraffic(0)) {
            traffic.runUntil(2 * OUTAGE_SECONDS);
            Cost steady = cost(cluster, () -> traffic.runUntil(3 * OUTAGE_SECONDS));
            figures.put("2,000 requests/s: p99 ms", traffic.p99Millis(2 * OUTAGE_SECONDS, traffic.seconds()));
            cluster.kill(2);
            traffic.runUntil(4 * OUTAGE_SECONDS);
            double from = traffic.seconds();
            Cost total = cost(cluster, () -> cluster.restartAndCatchUp(2));
            new Cost(total.seconds, total.cpuSeconds - total.seconds * steady.cpuSeconds / steady.seconds)
                    .addTo(figures, "catch-up");
            figures.put("catch-up: p99 ms", traffic.p99Millis(from, traffic.seconds()));
            verifyNoFailures(traffic);
        }
    }

    /**
     * Measures from the death of a node until a new one has replaced it. The CPU times include the requests. Overwrites
     * first warm up the JVMs.
     */
    private static void replace(LoadedCluster cluster, Map<String, Double> figures)
            throws IOException, InterruptedException {
        cluster.overwriteRandom(2 * OVERWRITES);
        cluster.awaitIdle();
        try (Traffic traffic = cluster.startTraffic(0)) {
            traffic.runUntil(3 * OUTAGE_SECONDS);
            double from = traffic.seconds();
            figures.put("before the replacement: p99 ms", traffic.p99Millis(2 * OUTAGE_SECONDS, from));
            cost(cluster, () -> cluster.replace(1)).addTo(figures, "replacement");
            double to = traffic.seconds();
            figures.put("replacement: CPU seconds of the new node", cluster.cpuSeconds(1));
            // A full comparison of the moved partitions follows.
            traffic.runUntil(to + OUTAGE_SECONDS);
            figures.put("replacement: p99 ms", traffic.p99Millis(from, to));
            figures.put("after the replacement: p99 ms", traffic.p99Millis(to, traffic.seconds()));
            verifyNoFailures(traffic);
        }
        cluster.readRandom(OVERWRITES);
    }

    private static void verifyNoFailures(Traffic traffic) {
        verify(
                traffic.failures().isEmpty(),
                "requests have failed: %s",
                traffic.failures().stream().findFirst());
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private record Cost(double seconds, double cpuSeconds) {
        void addTo(Map<String, Double> figures, String name) {
            figures.put(name + ": seconds", seconds);
            figures.put(name + ": CPU seconds", cpuSeconds);
        }
    }

    private static Cost cost(LoadedCluster cluster, Task task) throws IOException, InterruptedException {
        long startNanos = System.nanoTime();
        double startCpuSeconds = cluster.cpuSeconds();
        task.run();
        return new Cost((System.nanoTime() - startNanos) / 1e9, cluster.cpuSeconds() - startCpuSeconds);
    }

    private static void report(Results page, int count, String name, Map<String, Double> byBuild) {
        List<Double> figures = List.copyOf(byBuild.values());
        List<String> cells = new ArrayList<>(List.of(name));
        figures.forEach(figure -> cells.add(String.format(Locale.ROOT, figure < 10 ? "%.2f" : "%,.0f", figure)));
        if (figures.size() > 1) {
            cells.add(
                    figures.getLast() > 0
                            ? String.format(Locale.ROOT, "%.3f", figures.getFirst() / figures.getLast())
                            : "");
        }
        page.row(cells.toArray());
        Map<String, Object> fact = new LinkedHashMap<>(byBuild);
        fact.put("keys", count);
        fact.put("row", name);
        page.fact(fact);
    }
}
