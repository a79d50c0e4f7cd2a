package io.murmur.benchmarks.hitratio;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.murmur.benchmarks.common.Benchmark;
import io.murmur.benchmarks.common.ClusterOptions;
import io.murmur.benchmarks.common.Results;
import io.murmur.cli.demo.AccessTrace;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures the hit ratio of size-limited caches on real traces. */
@Command(
        name = "hit-ratio",
        sortOptions = false,
        description = {
            "Measure the hit ratio of size-limited caches, compared with Caffeine and Redis.",
            "Replays each trace as cache-aside at QUORUM. Caffeine and Redis (allkeys-lfu) get capacity for the same"
                    + " keys and values.",
            "Needs redis-server on the path. Exits with 0 if Murmur is always above Redis and at most one"
                    + " percentage point below Caffeine."
        },
        footer = {"", "Example: ./murmur bench hit-ratio --trace web07.trace.xz --trace web12.trace.xz"})
public final class HitRatioCommand extends Benchmark {

    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);

    /** Number of requests between two samples of the cache size. */
    private static final int SAMPLE_INTERVAL = 1000;

    @Option(
            names = "--trace",
            paramLabel = "FILE",
            required = true,
            description = "4-byte big-endian ids, plain or compressed with xz; repeatable")
    private List<Path> files = List.of();

    @Option(
            names = "--requests",
            defaultValue = "100000",
            description = "maximum number of requests per trace (default: ${DEFAULT-VALUE})")
    private int maxRequests;

    @Option(
            names = "--percent",
            split = ",",
            defaultValue = "5,10,25",
            description = "size limits, in percent of a trace's distinct keys (default: ${DEFAULT-VALUE})")
    private List<Integer> percents = List.of();

    @Option(names = "--eviction", defaultValue = "LFU", description = "LFU or LRU (default: ${DEFAULT-VALUE})")
    private CacheOptions.Eviction eviction = CacheOptions.Eviction.LFU;

    @Option(
            names = "--turnover",
            paramLabel = "SECONDS",
            defaultValue = "8",
            description = "minimum time to fill a cache, so that eviction keeps up (default: ${DEFAULT-VALUE})")
    private double turnoverSeconds;

    /** A trace, with a size limit as a percentage of its distinct keys. */
    private record Run(String trace, Requests requests, int percent) {

        int entries() {
            return Math.max(1, requests.distinct().length * percent / 100);
        }

        long bytes() {
            return (long) entries() * Requests.RECORD_BYTES;
        }

        double percentOfRequests(int hits) {
            return 100.0 * hits / requests.ids().length;
        }
    }

    @Override
    protected Results prepare() throws IOException {
        return newPage(
                "Hit ratios of size-limited caches",
                "hits in percent of requests, size in percent of the limit",
                versionOf("redis-server"));
    }

    @Override
    protected boolean run(Results page) throws IOException, InterruptedException, ExecutionException {
        page.header("trace", "limit, entries", "Murmur", "size", "Caffeine", "Redis", "size");
        boolean isMet = true;
        try (LocalCluster nodes = cluster().start();
                MurmurClient client = ClusterOptions.connect(ClusterOptions.addresses(nodes));
                ExecutorService threads = Executors.newCachedThreadPool()) {
            for (int percent : percents) {
                Map<Run, Future<Replay>> replays = new LinkedHashMap<>();
                for (Path file : files) {
                    AccessTrace trace = AccessTrace.read(file, maxRequests);
                    Run run = new Run(trace.name(), new Requests(trace.ids()), percent);
                    String name = "trace-" + replays.size() + "-" + percent;
                    client.createCache(
                            name,
                            CacheOptions.defaults().maxEntries(run.entries()).eviction(eviction));
                    replays.put(run, threads.submit(() -> replay(run, name, client, nodes)));
                }
                for (Map.Entry<Run, Future<Replay>> entry : replays.entrySet()) {
                    isMet &= compare(entry.getKey(), entry.getValue().get(), page);
                }
            }
        }
        return isMet;
    }

    /** Replays a trace against Murmur. The reported size is the first node's mean once the cache has filled up. */
    private Replay replay(Run run, String name, MurmurClient client, LocalCluster nodes)
            throws IOException, InterruptedException {
        Cache<byte[], byte[]> cache = client.cache(name, Codec.bytes(), Codec.bytes());
        int entries = run.entries();
        long nanosPerPut = (long) (turnoverSeconds * 1e9 / entries);
        LongSummaryStatistics held = new LongSummaryStatistics();
        long dueNanos = System.nanoTime();
        int requested = 0;
        int hits = 0;
        for (int id : run.requests.ids()) {
            if (cache.get(Requests.key(id), QUORUM).isPresent()) {
                hits++;
            } else {
                TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
                dueNanos = Math.max(dueNanos + nanosPerPut, System.nanoTime() - nanosPerPut * entries / 100);
                cache.put(Requests.key(id), new byte[Requests.VALUE_BYTES], QUORUM);
            }
            if (++requested % SAMPLE_INTERVAL == 0 && requested - hits > entries) {
                sampleSize(nodes.getJson(0, "/caches"), name, held);
            }
        }
        client.dropCache(name);
        return new Replay(hits, entries, Math.round(held.getAverage() * Requests.RECORD_BYTES));
    }

    private static void sampleSize(@Nullable JsonNode page, String name, LongSummaryStatistics held) {
        if (page != null) {
            page.path("caches")
                    .valueStream()
                    .filter(cache -> cache.path("name").asText().equals(name))
                    .forEach(cache -> held.accept(cache.path("entries").asLong()));
        }
    }

    private boolean compare(Run run, Replay replay, Results page) throws IOException, InterruptedException {
        Replay peer = RedisCache.replayHolding(
                run.bytes(), run.requests, cluster().data().resolve("redis"));
        double murmur = run.percentOfRequests(replay.hits());
        double caffeine = run.percentOfRequests(caffeineHits(run));
        double redis = run.percentOfRequests(peer.hits());
        double held = 100.0 * replay.heldBytes() / run.bytes();
        page.row(
                run.trace,
                run.percent + " %, " + run.entries(),
                text(murmur),
                text(held),
                text(caffeine),
                text(redis),
                text(100.0 * peer.heldBytes() / run.bytes()));
        page.fact(new TreeMap<>(Map.of(
                "benchmark",
                "hit-ratio",
                "trace",
                run.trace,
                "entries",
                run.entries(),
                "murmur",
                murmur,
                "held",
                held,
                "caffeine",
                caffeine,
                "redis",
                redis)));
        return murmur >= caffeine - 1 && murmur > redis;
    }

    private static int caffeineHits(Run run) {
        var cache = Caffeine.newBuilder()
                .maximumWeight(run.bytes())
                .weigher((Integer id, Integer bytes) -> bytes)
                .executor(Runnable::run)
                .<Integer, Integer>build();
        int hits = 0;
        for (int id : run.requests.ids()) {
            if (cache.getIfPresent(id) != null) {
                hits++;
            } else {
                cache.put(id, Requests.RECORD_BYTES);
            }
        }
        return hits;
    }

    private static String text(double percent) {
        return String.format(Locale.ROOT, "%.2f", percent);
    }
}
