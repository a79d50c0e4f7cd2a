package io.murmur.benchmarks.cost;

import static io.murmur.benchmarks.cost.TurnOptions.alternate;

import com.google.common.collect.Iterables;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.benchmarks.common.RedisProcesses.Appending;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.common.Subcommand;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Measures the CPU time per Redis command of Murmur, of Valkey, and optionally of another build of Murmur. */
@Command(
        name = "cost",
        sortOptions = false,
        description = {
            "Measure the CPU time of Redis commands, compared with Valkey and with another build.",
            "Sends plain and atomic commands, pipelines, scripts, key scans and a bulk load to three nodes, and reads"
                    + " their peak memory. Also measures one Valkey that fsyncs each write and one that keeps"
                    + " nothing on disk. Each figure is the median of several measurements. Cold starts, key scans,"
                    + " bulk loads and Valkey are measured twice at most.",
            "Needs valkey-server and valkey-benchmark (version 9), redis-cli and redis-benchmark on the path."
        },
        footer = {"", "Example: ./murmur bench cost --baseline ../murmur-before"})
public final class CostCommand extends Subcommand {
    private static final int MAX_LONG_TURNS = 2;

    @Option(names = "--rows", paramLabel = "ROW", split = ",", description = TurnOptions.ROWS)
    private Set<Row> rows = EnumSet.allOf(Row.class);

    @Option(names = "--clients", defaultValue = "64", description = "number of connections (default: ${DEFAULT-VALUE})")
    private int clients;

    @Option(names = "--value-bytes", defaultValue = "100", description = "value size (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(
            names = "--keys",
            defaultValue = "100000",
            description = "number of keys per load (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(
            names = "--bulk",
            defaultValue = "500000",
            description = "new keys per bulk load (default: ${DEFAULT-VALUE})")
    private int bulk;

    @Mixin
    private TurnOptions options = new TurnOptions(3, 6, 1);

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        check();
        Results page = new Results(
                out(),
                "CPU time per command",
                String.join(" ", arguments()),
                options.peerVersion() + "; " + cluster.description());
        CostReport report = new CostReport(page);
        report.startTable();
        if (rows.contains(Row.COLD)) {
            measureColdStarts(report);
        }
        if (!rows.equals(Set.of(Row.COLD))) {
            measureWarmServers(report);
        }
        page.write(results.folder(), "cost");
        return 0;
    }

    private void check() throws IOException {
        if (keys < 1 || valueBytes < 1 || clients < 1 || bulk < 1) {
            throw new IOException("--keys, --value-bytes, --clients and --bulk must be at least 1");
        }
        options.check();
    }

    private RedisLoads loads(Server server) {
        return new RedisLoads(new LoadGenerator(server, clients, keys, options.time()), keys, valueBytes, bulk);
    }

    private void measureColdStarts(CostReport report) throws IOException, InterruptedException {
        ListMultimap<String, Sample> samples = LinkedListMultimap.create();
        for (String build : alternate(List.of(CostReport.CURRENT, CostReport.BASELINE), longTurns())) {
            try (LocalCluster nodes =
                    build.equals(CostReport.CURRENT) ? cluster.start() : options.startBaseline(cluster)) {
                if (nodes != null) {
                    samples.put(build, loads(Server.of(build, nodes)).measure(Row.COLD));
                }
            }
        }
        report.add(Row.COLD, Sample.medians(samples));
    }

    private void measureWarmServers(CostReport report) throws IOException, InterruptedException {
        try (LocalCluster nodes = cluster.start();
                LocalCluster before = options.startBaseline(cluster);
                RedisProcesses synced = options.startPeer(cluster, Appending.ALWAYS);
                RedisProcesses memory = options.startPeer(cluster, Appending.NO)) {
            measureRows(
                    Server.ofBuilds(nodes, before).stream().map(this::loads).toList(),
                    List.of(
                            loads(Server.of(CostReport.SYNCED_PEER, synced)),
                            loads(Server.of("peer, in memory", memory))),
                    report);
        }
    }

    private void measureRows(List<RedisLoads> builds, List<RedisLoads> peers, CostReport report)
            throws IOException, InterruptedException {
        if (!rows.stream().allMatch(row -> row.hasLargeValue() || row == Row.MEMORY)) {
            for (RedisLoads loads : Iterables.concat(builds, peers)) {
                loads.fill();
            }
        }
        measureCommands(selected(Row.SET, Row.CONTENDED_ONE), builds, peers, report);
        measureCommands(selected(Row.ZINCRBY, Row.SETBIT), builds, peers, report);
        Map<String, Long> peaks = new LinkedHashMap<>();
        for (RedisLoads loads : Iterables.concat(builds, peers)) {
            peaks.put(loads.server().name(), loads.server().peakResidentBytes());
        }
        for (Row row : selected(Row.DBSIZE, Row.BULK)) {
            report.add(row, measure(row, longTurns(), builds, peers));
        }
        if (rows.contains(Row.MEMORY)) {
            report.addMemory(peaks);
        }
    }

    private void measureCommands(List<Row> commands, List<RedisLoads> builds, List<RedisLoads> peers, CostReport report)
            throws IOException, InterruptedException {
        // Cycles through the loads, because each one deoptimizes code that was compiled for the others.
        for (int turn = 0; turn < options.warmupTurns(); turn++) {
            for (Row row : commands) {
                warmUp(row, builds);
            }
        }
        for (Row row : commands) {
            report.add(row, measure(row, options.turns(), builds, row.usesJavaClient() ? List.of() : peers));
        }
    }

    private List<Row> selected(Row first, Row last) {
        return EnumSet.range(first, last).stream().filter(rows::contains).toList();
    }

    private static void warmUp(Row row, List<RedisLoads> builds) throws IOException, InterruptedException {
        for (RedisLoads loads : builds) {
            loads.prepare(row);
            loads.measure(row);
        }
    }

    /** Runs a load once without measuring it, and then returns the medians by server name. */
    private Map<String, Sample> measure(Row row, int buildTurns, List<RedisLoads> builds, List<RedisLoads> peers)
            throws IOException, InterruptedException {
        // A bulk load would add keys, and runs the same code as pipelined SETs.
        warmUp(row == Row.BULK ? Row.SET_PIPELINED : row, builds.reversed());
        ListMultimap<String, Sample> samples = LinkedListMultimap.create();
        for (RedisLoads loads : Iterables.concat(alternate(builds, buildTurns), alternate(peers, longTurns()))) {
            loads.prepare(row);
            samples.put(loads.server().name(), loads.measure(row));
        }
        return Sample.medians(samples);
    }

    private int longTurns() {
        return Math.min(options.turns(), MAX_LONG_TURNS);
    }
}
