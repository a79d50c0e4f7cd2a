package io.murmur.benchmarks.collections;

import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.Build;
import io.murmur.benchmarks.common.BuildOptions;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.benchmarks.common.RowOptions;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;

/** Compares the cost of commands on small and large collections, and optionally with another build of Murmur. */
@Command(
        name = "collections",
        sortOptions = false,
        description = {
            "Measure how the cost of a command depends on the size of its collection.",
            "Compares latencies in small and large collections over one connection, and the bytes written per"
                    + " enqueue with and without a backlog."
        },
        footer = {"", "Example: ./murmur bench collections --baseline ../murmur-before"})
public final class CollectionsCommand extends Benchmark {
    private static final double MAX_RATIO_TO_SMALL = 3;
    private static final double MAX_RATIO_TO_BASELINE = 0.5;
    private static final int ENQUEUES_PER_TURN = 500;

    @Option(
            names = "--small",
            defaultValue = "100",
            description = "elements in a small collection (default: ${DEFAULT-VALUE})")
    private int small;

    @Option(
            names = "--large",
            defaultValue = "1000000",
            description = "elements in a large collection (default: ${DEFAULT-VALUE})")
    private int large;

    @Option(
            names = "--backlog",
            defaultValue = "100000",
            description = "waiting jobs when bytes are counted (default: ${DEFAULT-VALUE})")
    private int backlog;

    @Mixin
    private RowOptions options =
            new RowOptions(Stream.of(Load.values()).map(Load::rowName).toList(), 4, 6, 0.5);

    @Mixin
    private BuildOptions builds = new BuildOptions();

    @Override
    protected Results prepare() throws IOException {
        require(small > 0 && large > 0 && backlog > 0, "--small, --large and --backlog must be at least 1");
        options.check();
        return newPage("Small and large collections");
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException {
        CollectionsReport report = new CollectionsReport(page);
        try (LocalCluster nodes = cluster().start();
                Jedis redis = ClusterOptions.connectRedis(nodes.respPort(0))) {
            // Bytes come first, because compactions of the large collections would be counted too.
            EnqueueBytes bytes = measureBytes(nodes, redis);
            report.startTable("bytes per enqueue and node", "empty queue", elements(backlog), MAX_RATIO_TO_SMALL);
            report.addBytes(bytes.empty(), bytes.withBacklog(), true);
            Build baseline = builds.baseline();
            if (baseline != null) {
                compareWithBaseline(baseline, bytes.withBacklog(), report);
            }
            report.startTable("latency, ms", elements(small), elements(large), MAX_RATIO_TO_SMALL);
            for (Load load : Load.values()) {
                if (options.rows().contains(load.rowName())) {
                    compareSizes(load, redis, report);
                }
            }
        }
        return !report.hasMissedTarget();
    }

    private static String elements(int count) {
        return String.format(Locale.ROOT, "%,d elements", count);
    }

    /** The bytes written for each enqueue. */
    private record EnqueueBytes(WrittenBytes empty, WrittenBytes withBacklog) {}

    private EnqueueBytes measureBytes(LocalCluster nodes, Jedis redis) throws IOException, InterruptedException {
        CollectionLoad.prepare(redis, Load.QUEUE, backlog).run(options.time().multipliedBy(options.warmupTurns()));
        String queue = Load.QUEUE.key(backlog);
        WrittenBytes empty = WrittenBytes.ZERO;
        WrittenBytes full = WrittenBytes.ZERO;
        for (int turn = 0; turn < options.turns(); turn++) {
            String prefix = "empty:" + turn + ":";
            empty = empty.plus(WrittenBytes.during(nodes, () -> enqueue(redis, index -> prefix + index)));
            full = full.plus(WrittenBytes.during(nodes, () -> enqueue(redis, index -> queue)));
        }
        // A latency row with the same size reuses this queue.
        redis.ltrim(queue, -backlog, -1);
        int enqueues = options.turns() * ENQUEUES_PER_TURN;
        return new EnqueueBytes(empty.dividedBy(enqueues), full.dividedBy(enqueues));
    }

    private void compareWithBaseline(Build baseline, WrittenBytes measured, CollectionsReport report)
            throws IOException, InterruptedException {
        try (LocalCluster nodes = cluster().start(baseline);
                Jedis redis = ClusterOptions.connectRedis(nodes.respPort(0))) {
            WrittenBytes reference = measureBytes(nodes, redis).withBacklog();
            report.startTable(
                    "bytes per enqueue and node at " + elements(backlog), "baseline", "Murmur", MAX_RATIO_TO_BASELINE);
            report.addBytes(reference, measured, false);
        }
    }

    private static void enqueue(Jedis redis, IntFunction<String> keys) {
        for (int i = 0; i < ENQUEUES_PER_TURN; i++) {
            redis.rpush(keys.apply(i), CollectionLoad.job());
        }
    }

    private void compareSizes(Load load, Jedis redis, CollectionsReport report) {
        List<CollectionLoad> pair =
                List.of(CollectionLoad.prepare(redis, load, small), CollectionLoad.prepare(redis, load, large));
        RowOptions.alternate(pair, options.warmupTurns()).forEach(turn -> turn.run(options.time()));
        pair.forEach(CollectionLoad::clearLatencies);
        RowOptions.alternate(pair, options.turns()).forEach(turn -> turn.run(options.time()));
        report.addLatencies(load, pair.getFirst(), pair.getLast());
    }
}
