package io.murmur.benchmarks.cost;

import static io.murmur.benchmarks.cost.TurnOptions.alternate;

import com.google.common.base.Verify;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.ResultOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.common.Subcommand;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/** Measures operations on many keys or on a whole cache, optionally beside another build of Murmur. */
@Command(
        name = "scans",
        sortOptions = false,
        description = {
            "Measure scans, change feeds and multi-key requests, compared with another build.",
            "Needs redis-cli on the path."
        },
        footer = {"", "Example: ./murmur bench scans --baseline ../murmur-before"})
public final class ScansCommand extends Subcommand {

    private static final int SCANNED_KEYS = 14;
    private static final int FEED_KEYS = 300;

    /** The rows, in the order in which they are measured. Each adds keys to the same cache. */
    enum ScanRow {
        SCAN("full SCAN of 14 keys"),
        FEED("new change-feed consumer, 300 keys"),
        FEED_KILL("change-feed consumer after a node is killed, 300 keys"),
        BATCH("putAll and getAll of 1,000 keys, with the client's CPU time"),
        DBSIZE("first DBSIZE");

        private final String title;

        ScanRow(String title) {
            this.title = title;
        }

        @Override
        public String toString() {
            return TurnOptions.rowName(this);
        }
    }

    @Option(names = "--rows", paramLabel = "ROW", split = ",", description = TurnOptions.ROWS)
    private Set<ScanRow> rows = EnumSet.allOf(ScanRow.class);

    @Option(names = "--keys", description = "number of keys that DBSIZE counts (default: ${DEFAULT-VALUE})")
    private int keys = 5_000_000;

    @Mixin
    private TurnOptions options = new TurnOptions(15, 6, 2);

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private ResultOptions results = new ResultOptions();

    @Override
    public Integer call() throws IOException, InterruptedException {
        options.check();
        Results page = new Results(
                out(), "Scans and multi-key requests", String.join(" ", arguments()), cluster.description());
        page.header("load", "server", "elapsed, ms", "total CPU, ms");
        try (LocalCluster nodes = cluster.start();
                LocalCluster before = options.startBaseline(cluster);
                Build current = new Build(CostReport.CURRENT, nodes, null);
                Build baseline = before == null ? null : new Build(CostReport.BASELINE, before, options.baseline())) {
            List<Build> builds = baseline == null ? List.of(current) : List.of(current, baseline);
            for (ScanRow row : EnumSet.copyOf(rows)) {
                boolean isRepeated = row == ScanRow.SCAN || row == ScanRow.BATCH;
                measure(row, alternate(builds, isRepeated ? options.warmupTurns() : 0));
                // The consumer runs in this process, whose client may be too new for the baseline.
                boolean isFeed = row == ScanRow.FEED || row == ScanRow.FEED_KILL;
                int turns = row == ScanRow.DBSIZE ? 1 : row == ScanRow.FEED_KILL ? nodes.size() : options.turns();
                Map<String, Sample> samples = measure(row, alternate(isFeed ? List.of(current) : builds, turns));
                samples.forEach((server, sample) -> {
                    page.row(
                            row.title,
                            server,
                            CostReport.cell("%,.2f", server, samples, one -> 1000 / one.callsPerSecond()),
                            CostReport.cell("%,.2f", server, samples, one -> one.cpuMicros() / 1000));
                    page.fact(CostReport.fields("scans", row.title, server, sample));
                });
            }
        }
        page.write(results.folder(), "scans");
        return 0;
    }

    private static Map<String, Sample> measure(ScanRow row, List<Build> order)
            throws IOException, InterruptedException {
        ListMultimap<String, Sample> samples = LinkedListMultimap.create();
        for (Build build : order) {
            samples.put(build.name, build.measure(row));
        }
        return Sample.medians(samples);
    }

    /** The nodes of one build, and their clients. */
    private final class Build implements AutoCloseable {
        private final String name;
        private final LocalCluster nodes;
        private final BatchClient batches;
        private int kills;

        /** Starts a client from the checkout {@code home}, or from this build if that is null. */
        Build(String name, LocalCluster nodes, @Nullable Path home) throws IOException {
            this.name = name;
            this.nodes = nodes;
            this.batches = new BatchClient(home, nodes.address(0));
        }

        Sample measure(ScanRow row) throws IOException, InterruptedException {
            Server server = Server.of(name, nodes);
            LoadGenerator generator = new LoadGenerator(server, 1, 1, options.time());
            return switch (row) {
                case SCAN -> {
                    generator.pipe(SCANNED_KEYS, number -> List.of("SET", "key:" + number, "value"));
                    yield generator.repeat(1, server.ports(), ScansCommand::scan);
                }
                case BATCH -> batches.measure(server, options.time());
                case DBSIZE -> {
                    generator.pipe(keys, number -> List.of("SET", "bulk:" + number, "x".repeat(200)));
                    yield new JedisClients(server, 1, server.ports()).repeat(Duration.ZERO, this::countKeys);
                }
                case FEED, FEED_KILL -> followChanges(row == ScanRow.FEED_KILL);
            };
        }

        /** Repeats DBSIZE after each timeout. Replicas keep what they have counted. */
        private int countKeys(Jedis redis) {
            for (int attempts = 1; ; attempts++) {
                try {
                    Verify.verify(redis.dbSize() >= keys, "DBSIZE is too low");
                    return 1;
                } catch (JedisDataException e) {
                    Verify.verify(attempts < 100, "DBSIZE keeps failing: %s", e.getMessage());
                }
            }
        }

        /** Measures the time until a consumer has all keys: from its start, or from the death of a node. */
        private Sample followChanges(boolean killsNode) throws IOException, InterruptedException {
            try (MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes))) {
                Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
                String value = UUID.randomUUID().toString();
                fill(cache, value);
                try (ChangeFeed<String, String> feed = cache.changes(value)) {
                    Sample first = time(Server.of(name, nodes), () -> awaitAll(feed, value));
                    if (!killsNode) {
                        return first;
                    }
                    int victim = kills++ % nodes.size();
                    List<ProcessHandle> survivors =
                            new ArrayList<>(Server.of(name, nodes).processes());
                    survivors.remove(victim);
                    Sample again = time(new Server(name, List.of(), survivors), () -> {
                        nodes.kill(victim);
                        fill(cache, "new");
                        awaitAll(feed, "new");
                    });
                    nodes.start(victim);
                    nodes.awaitReady(victim);
                    return again;
                }
            }
        }

        @Override
        public void close() {
            batches.close();
        }
    }

    private static Sample time(Server server, Runnable task) throws IOException {
        double before = server.cpuMicros();
        long start = System.nanoTime();
        task.run();
        return Sample.of(1, System.nanoTime() - start, List.of(), server.cpuMicros() - before);
    }

    private static void scan(Jedis redis) {
        int found = 0;
        String cursor = ScanParams.SCAN_POINTER_START;
        do {
            ScanResult<String> page = redis.scan(cursor);
            found += page.getResult().size();
            cursor = page.getCursor();
        } while (!cursor.equals(ScanParams.SCAN_POINTER_START));
        Verify.verify(found == SCANNED_KEYS, "SCAN found %s keys", found);
    }

    private static void fill(Cache<String, String> cache, String value) {
        Map<String, String> entries = new HashMap<>();
        IntStream.range(0, FEED_KEYS).forEach(number -> entries.put("key:" + number, value));
        Map<String, MurmurException> failed = cache.putAll(entries).failed();
        Verify.verify(failed.isEmpty(), "putAll failed: %s", failed);
    }

    private static void awaitAll(ChangeFeed<String, String> feed, String value) {
        Set<String> received = new HashSet<>();
        while (received.size() < FEED_KEYS) {
            for (ChangeEvent<String, String> change : feed.poll(Duration.ofSeconds(1))) {
                if (change instanceof ChangeEvent.Put<String, String> put
                        && put.value().equals(value)) {
                    received.add(put.key());
                }
            }
        }
    }
}
