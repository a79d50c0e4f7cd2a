package io.murmur.benchmarks.collections;

import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.common.Subcommand;
import io.murmur.cli.demo.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import redis.clients.jedis.DefaultJedisClientConfig;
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
public final class CollectionsCommand extends Subcommand {
    private static final double MAX_RATIO_TO_SMALL = 3;
    private static final double MAX_RATIO_TO_BASELINE = 0.5;
    private static final int ENQUEUES_PER_TURN = 500;
    private static final int BASELINE_OFFSET = 100;
    private static final int TIMEOUT_MILLIS = 60_000;

    @Option(
            names = "--rows",
            paramLabel = "ROW",
            split = ",",
            description = "latencies to measure: ${COMPLETION-CANDIDATES} (default: all)")
    private Set<Load> loads = EnumSet.allOf(Load.class);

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

    @Option(names = "--baseline", paramLabel = "FOLDER", description = "another built checkout of Murmur to measure")
    private @Nullable Path baseline;

    @Option(
            names = "--warmup",
            paramLabel = "TURNS",
            defaultValue = "4",
            description = "unmeasured turns per latency row (default: ${DEFAULT-VALUE})")
    private int warmupTurns;

    @Option(names = "--turns", defaultValue = "6", description = "measured turns per row (default: ${DEFAULT-VALUE})")
    private int turns;

    @Option(
            names = "--seconds",
            defaultValue = "0.5",
            description = "time per collection and turn (default: ${DEFAULT-VALUE})")
    private double seconds;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        check();
        Results page =
                new Results(out(), "Small and large collections", String.join(" ", arguments()), cluster.description());
        CollectionsReport report = new CollectionsReport(page);
        try (LocalCluster nodes = cluster.start();
                Jedis redis = connect(nodes)) {
            // Bytes come first, because compactions of the large collections would be counted too.
            EnqueueBytes bytes = measureBytes(nodes, redis);
            report.startTable("bytes per enqueue and node", "empty queue", elements(backlog), MAX_RATIO_TO_SMALL);
            report.addBytes(bytes.empty(), bytes.withBacklog(), true);
            if (baseline != null) {
                compareWithBaseline(baseline, bytes.withBacklog(), report);
            }
            report.startTable("latency, ms", elements(small), elements(large), MAX_RATIO_TO_SMALL);
            for (Load load : loads) {
                compare(
                        load,
                        CollectionLoad.prepare(redis, load, small),
                        CollectionLoad.prepare(redis, load, large),
                        report);
            }
        }
        page.write(results.folder(), "collections");
        return report.hasMissedTarget() ? 1 : 0;
    }

    private void check() throws IOException {
        if (small < 1 || large < 1 || backlog < 1 || turns < 1) {
            throw new IOException("--small, --large, --backlog and --turns must be at least 1");
        }
        if (!(seconds > 0) || warmupTurns < 0) {
            throw new IOException("--seconds must be more than 0, and --warmup must not be negative");
        }
        ClusterOptions.checkBaseline(baseline);
    }

    private static Jedis connect(LocalCluster nodes) {
        return new Jedis(
                nodes.host(0),
                nodes.respPort(0),
                DefaultJedisClientConfig.builder()
                        .serverDefaultProtocol()
                        .timeoutMillis(TIMEOUT_MILLIS)
                        .build());
    }

    private static String elements(int count) {
        return String.format(Locale.ROOT, "%,d elements", count);
    }

    /** The bytes written for each enqueue. */
    private record EnqueueBytes(WrittenBytes empty, WrittenBytes withBacklog) {}

    private EnqueueBytes measureBytes(LocalCluster nodes, Jedis redis) throws IOException, InterruptedException {
        CollectionLoad.prepare(redis, Load.QUEUE, backlog).run(seconds * warmupTurns);
        String queue = Load.QUEUE.key(backlog);
        WrittenBytes empty = WrittenBytes.ZERO;
        WrittenBytes full = WrittenBytes.ZERO;
        for (int turn = 0; turn < turns; turn++) {
            String prefix = "empty:" + turn + ":";
            empty = empty.plus(WrittenBytes.during(nodes, () -> enqueue(redis, index -> prefix + index)));
            full = full.plus(WrittenBytes.during(nodes, () -> enqueue(redis, index -> queue)));
        }
        // A latency row with the same size reuses this queue.
        redis.ltrim(queue, -backlog, -1);
        int enqueues = turns * ENQUEUES_PER_TURN;
        return new EnqueueBytes(empty.dividedBy(enqueues), full.dividedBy(enqueues));
    }

    private void compareWithBaseline(Path home, WrittenBytes measured, CollectionsReport report)
            throws IOException, InterruptedException {
        try (LocalCluster nodes = cluster.startBuild(home, "baseline", BASELINE_OFFSET);
                Jedis redis = connect(nodes)) {
            WrittenBytes reference = measureBytes(nodes, redis).withBacklog();
            report.startTable(
                    "bytes per enqueue and node at " + elements(backlog), "baseline", "Murmur", MAX_RATIO_TO_BASELINE);
            report.addBytes(reference, measured, false);
        }
    }

    private static void enqueue(Jedis redis, IntFunction<String> keys) {
        for (int i = 0; i < ENQUEUES_PER_TURN; i++) {
            redis.rpush(keys.apply(i), CollectionLoad.JOB);
        }
    }

    private void compare(Load load, CollectionLoad reference, CollectionLoad measured, CollectionsReport report) {
        List<CollectionLoad> pair = List.of(reference, measured);
        alternate(pair, warmupTurns);
        pair.forEach(CollectionLoad::clearLatencies);
        alternate(pair, turns);
        report.addLatencies(load, reference, measured);
    }

    /** Reverses the order in every second turn, so that neither load benefits from its position. */
    private void alternate(List<CollectionLoad> pair, int count) {
        for (int turn = 0; turn < count; turn++) {
            (turn % 2 == 0 ? pair : pair.reversed()).forEach(load -> load.run(seconds));
        }
    }
}
