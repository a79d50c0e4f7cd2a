package io.murmur.benchmarks.cost;

import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.RedisProcesses;
import io.murmur.benchmarks.common.RedisProcesses.Appending;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.cost.RedisLoads.Sample;
import io.murmur.benchmarks.cost.RedisLoads.Server;
import io.murmur.node.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures the CPU time per Redis command of Murmur, of Valkey, and optionally of another build of Murmur. */
@Command(
        name = "cost",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measure the CPU time of SET and GET, compared with Valkey and with another build.",
            "Runs redis-benchmark against three nodes: single commands, pipelines of 16, a bulk load, and the first"
                    + " SETs after a start. Alternates with one Valkey that fsyncs each write and one that keeps"
                    + " nothing on disk. Each figure is the median of several measurements.",
            "Needs valkey-server, redis-cli and redis-benchmark on the path."
        },
        footer = {"", "Example: ./murmur bench cost --former ../murmur-before"})
public final class CostCommand implements Callable<Integer> {
    private static final String CURRENT = "Murmur";
    private static final String BASELINE = "previous build";
    private static final int COLD_SETS = 40_000;
    private static final Duration WARMUP_TURN = Duration.ofSeconds(2);
    private static final int MAX_LONG_TURNS = 3;
    private static final int PIPELINED = 16;
    private static final int BASELINE_OFFSET = 100;
    private static final int PEER_OFFSET = 4000;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--clients",
            split = ",",
            defaultValue = "64",
            description = "connection counts to measure (default: ${DEFAULT-VALUE})")
    private List<Integer> clients = List.of();

    @Option(names = "--value-bytes", defaultValue = "100", description = "value size (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(names = "--keys", defaultValue = "100000", description = "number of keys (default: ${DEFAULT-VALUE})")
    private int keys;

    @Option(
            names = "--bulk",
            defaultValue = "1000000",
            description = "new keys per bulk load; 0 skips the bulk load (default: ${DEFAULT-VALUE})")
    private int bulk;

    @Option(
            names = "--warmup",
            paramLabel = "SECONDS",
            defaultValue = "40",
            description = "warm-up time per build (default: ${DEFAULT-VALUE})")
    private int warmupSeconds;

    @Option(names = "--seconds", defaultValue = "1", description = "time per measurement (default: ${DEFAULT-VALUE})")
    private double seconds;

    @Option(
            names = "--turns",
            defaultValue = "7",
            description = "measurements per row; cold starts and bulk loads use " + MAX_LONG_TURNS
                    + " at most (default: ${DEFAULT-VALUE})")
    private int turns;

    @Option(
            names = "--server",
            paramLabel = "PROGRAM",
            defaultValue = "valkey-server",
            description = "the server to compare with, such as redis-server (default: ${DEFAULT-VALUE})")
    private String program = "valkey-server";

    @Option(names = "--former", paramLabel = "FOLDER", description = "another built checkout of Murmur to measure")
    private @Nullable Path baseline;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    /** Takes one measurement of a server. */
    private interface Load {
        Sample on(Server server) throws IOException, InterruptedException;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        check();
        Results page = new Results(
                spec.commandLine().getOut(),
                "CPU time per command",
                String.join(" ", spec.commandLine().getParseResult().originalArgs()),
                RedisProcesses.output(List.of(program, "--version")).strip().replaceAll(" sha=.*", "") + "; "
                        + cluster.description());
        page.header("load", "server", "commands/s", "p99, ms", "total server CPU, µs/command");
        measureColdStarts(page);
        try (LocalCluster nodes = cluster.start();
                LocalCluster before = startBaseline();
                RedisProcesses synced = peer(nodes.port(0) + PEER_OFFSET, Appending.ALWAYS);
                RedisProcesses memory = peer(nodes.port(0) + PEER_OFFSET + 1, Appending.NO)) {
            RedisLoads loads = new RedisLoads(clients.get(0), valueBytes, keys);
            List<Server> servers = new ArrayList<>(List.of(Server.of(CURRENT, nodes)));
            if (before != null) {
                servers.add(Server.of(BASELINE, before));
            }
            for (Server build : servers) {
                loads.fill(build);
                warmUp(build, loads);
            }
            for (Server peer : List.of(Server.of("peer, synced", synced), Server.of("peer, in memory", memory))) {
                loads.fill(peer);
                servers.add(peer);
            }
            measureCalls(servers, page);
            measureBulk(servers, page);
        }
        page.write(results.folder(), "cost");
        return 0;
    }

    private void check() throws IOException {
        if (turns < 1 || keys < 1 || valueBytes < 1 || clients.stream().anyMatch(count -> count < 1)) {
            throw new IOException("--turns, --keys, --value-bytes and --clients must be at least 1");
        }
        if (!(seconds > 0) || bulk < 0 || warmupSeconds < 0) {
            throw new IOException("--seconds must be more than 0, and --bulk and --warmup must not be negative");
        }
        if (baseline != null && !Files.isExecutable(baseline.resolve("murmur"))) {
            throw new IOException("there is no launcher 'murmur' in " + baseline + "; give --former a built checkout");
        }
    }

    private RedisProcesses peer(int port, Appending appending) throws IOException, InterruptedException {
        return RedisProcesses.one(program, cluster.data().resolve("peer-" + port), port, appending);
    }

    private @Nullable LocalCluster startBaseline() throws IOException, InterruptedException {
        return baseline == null ? null : cluster.startBuild(baseline, "former", BASELINE_OFFSET);
    }

    /**
     * Measures the first SETs after startup. Uses a fixed request count, because the cost falls steeply during JIT
     * warm-up.
     */
    private void measureColdStarts(Results page) throws IOException, InterruptedException {
        Map<String, List<Sample>> all = new LinkedHashMap<>();
        for (int turn = 0; turn < Math.min(turns, MAX_LONG_TURNS); turn++) {
            for (String build : List.of(CURRENT, BASELINE)) {
                try (LocalCluster nodes = build.equals(CURRENT) ? cluster.start() : startBaseline()) {
                    if (nodes != null) {
                        RedisLoads loads = new RedisLoads(clients.get(0), valueBytes, keys);
                        all.computeIfAbsent(build, ignored -> new ArrayList<>())
                                .add(loads.calls(COLD_SETS, Server.of(build, nodes), "set", 1));
                    }
                }
            }
        }
        all.forEach((build, samples) -> show(text("first %,d SETs", COLD_SETS), build, Sample.median(samples), page));
    }

    /** Runs every workload, so that the JIT compiles the measured code. */
    private void warmUp(Server nodes, RedisLoads loads) throws IOException, InterruptedException {
        // Cycles through the workloads, because each one deoptimizes code that was compiled for the others.
        long endNanos = System.nanoTime() + Duration.ofSeconds(warmupSeconds).toNanos();
        while (System.nanoTime() - endNanos < 0) {
            for (String command : List.of("get", "set")) {
                loads.runFor(WARMUP_TURN, nodes, command, PIPELINED);
                loads.runFor(WARMUP_TURN, nodes, command, 1);
            }
        }
    }

    private void measureCalls(List<Server> servers, Results page) throws IOException, InterruptedException {
        Duration turn = Duration.ofMillis((long) (seconds * 1000));
        for (int connections : clients) {
            RedisLoads loads = new RedisLoads(connections, valueBytes, keys);
            // Unmeasured warm-up: an idle node may have shrunk its heap while the others warmed up.
            for (Server server : servers) {
                loads.runFor(WARMUP_TURN, server, "set", PIPELINED);
            }
            for (int pipelined : List.of(1, PIPELINED)) {
                for (String command : List.of("set", "get")) {
                    String title = command.toUpperCase(Locale.ROOT)
                            + (pipelined > 1 ? ", " + pipelined + " in a pipeline" : "")
                            + (clients.size() > 1 ? ", " + connections + " connections" : "");
                    row(title, turns, servers, server -> loads.runFor(turn, server, command, pipelined), page);
                }
            }
        }
    }

    private void measureBulk(List<Server> servers, Results page) throws IOException, InterruptedException {
        if (bulk > 0) {
            RedisLoads loads = new RedisLoads(1, valueBytes, keys);
            row(
                    text("%,d SETs over one connection", bulk),
                    Math.min(turns, MAX_LONG_TURNS),
                    servers,
                    server -> loads.bulk(server, bulk),
                    page);
        }
    }

    private static void row(String title, int turns, List<Server> servers, Load load, Results page)
            throws IOException, InterruptedException {
        Map<Server, List<Sample>> all = new LinkedHashMap<>();
        for (int turn = 0; turn < turns; turn++) {
            for (Server server : servers) {
                all.computeIfAbsent(server, ignored -> new ArrayList<>()).add(load.on(server));
            }
        }
        all.forEach((server, samples) -> show(title, server.name(), Sample.median(samples), page));
    }

    private static void show(String load, String server, Sample turn, Results page) {
        page.row(
                load,
                server,
                text("%,.0f", turn.callsPerSecond()),
                turn.p99Millis() > 0 ? text("%.1f", turn.p99Millis()) : "",
                text("%.1f", turn.cpuMicros()));
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("benchmark", "cost");
        fields.put("load", load);
        fields.put("server", server);
        fields.put("callsPerSecond", turn.callsPerSecond());
        fields.put("p99Millis", turn.p99Millis());
        fields.put("cpuMicros", turn.cpuMicros());
        page.fact(fields);
    }

    private static String text(String format, Object... values) {
        return String.format(Locale.ROOT, format, values);
    }
}
