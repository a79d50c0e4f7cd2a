package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.murmur.client.Cache;
import io.murmur.client.CacheFullException;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.engine.EngineShard;
import io.murmur.engine.eviction.CacheUsage;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests size limits, eviction and cache statistics on clusters in which every node replicates all keys. */
class BoundedCacheTest {

    private static final List<String> NODES = List.of("a", "b", "c");
    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);
    private static final int MAX_ENTRIES = 400;
    private static final int WRITTEN = 1_000;
    private static final int OLDEST = 100;

    @TempDir
    private Path folder = Path.of(".");

    @Test
    @Tag("slow")
    void evictsOldestEntriesOnAllNodes() throws Exception {
        try (TestCluster cluster = started(CacheOptions.defaults().maxEntries(MAX_ENTRIES));
                MurmurClient client = cluster.client()) {
            long startMillis = System.currentTimeMillis();
            Cache<String, String> cache = TestCluster.strings(client);
            for (int key = 0; key < WRITTEN; key++) {
                cache.put("key-" + key, "value", QUORUM);
            }

            Await.until("all nodes are within the size limit", () -> {
                List<CacheUsage> uses =
                        NODES.stream().map(node -> usage(cluster, node)).toList();
                return uses.stream().anyMatch(usage -> usage.evicted() > 0)
                        && uses.stream().allMatch(usage -> usage.entries() <= MAX_ENTRIES);
            });

            assertThat(IntStream.range(0, OLDEST)
                            .filter(key -> cache.get("key-" + key, QUORUM).isPresent())
                            .count())
                    .isLessThan(OLDEST);
            assertThat(cache.get("key-" + (WRITTEN - 1), QUORUM)).contains("value");
            assertThat(runCacheCommand(cluster.node("a"), "list"))
                    .containsPattern("default +3 +[0-9]+ +[0-9.]+ % +[0-9.]+ % +[0-9.]+ %"
                            + " +[0-9]+ +[0-9.]+ KiB +[0-9.]+ % +lfu +[0-9]+");
            String evicting = NODES.stream()
                    .filter(node -> usage(cluster, node).evicted() > 0)
                    .findFirst()
                    .orElseThrow();
            long evicted = usage(cluster, evicting).evicted();
            assertThat(metric(cluster.node(evicting), "murmur_cache_evicted_total", "default"))
                    .isBetween(evicted, usage(cluster, evicting).evicted());
            // Client versions use an estimate of the cluster time, which may lag slightly.
            assertThat(usage(cluster, evicting).evictedAgeMillis())
                    .isBetween(2L, System.currentTimeMillis() - startMillis + 1_000);
            assertThat(metric(cluster.node(evicting), "murmur_cache_evicted_age_seconds", "default"))
                    .isBetween(0L, (System.currentTimeMillis() - startMillis) / 1_000 + 1);
            assertThat(runCacheCommand(cluster.node(evicting), "show", "default"))
                    .containsPattern("age at eviction +[0-9.]+ m?s");
            cache.put("key-0", "new", QUORUM);
            assertThat(cache.get("key-0", QUORUM)).contains("new");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("faults")
    void evictsWhileANodeJoins(boolean isReplacement) throws Exception {
        long maxBytes = 8 << 20;
        Map<String, String> settings = Map.of(
                "caches", "default:max-bytes=8MiB:eviction=volatile-lru:compression=none", "streaming-rate", "64KiB");
        try (TestCluster cluster = TestCluster.started(folder, settings, "a", "b", "c");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            fill(redis, "old-", () -> {});
            cluster.add("d");
            if (isReplacement) {
                cluster.stop("c");
                cluster.start("d", "replace", "c");
            } else {
                cluster.start("d");
            }
            BooleanSupplier isMoving = () ->
                    Objects.requireNonNull(cluster.node("a").engine().ring()).transition() != null;
            Await.until("partitions move", isMoving);

            fill(redis, "new-", () -> assertThat(usage(cluster, "a").bytes()).isLessThan(3 * maxBytes / 2));

            assertThat(isMoving.getAsBoolean()).isTrue();
        }
    }

    /** Writes 8 MB of values that have a TTL. */
    private static void fill(RespClient redis, String prefix, Runnable afterEachPipeline) throws IOException {
        String value = "x".repeat(4_000);
        for (int first = 0; first < 2_000; first += 4) {
            assertThat(redis.pipeline(IntStream.range(first, first + 4)
                            .mapToObj(key -> List.of("SET", prefix + key, value, "EX", "3600"))
                            .toList()))
                    .containsOnly("OK");
            afterEachPipeline.run();
        }
    }

    @Test
    void fullCacheWithoutEvictionRejectsWritesUntilSpaceIsFreed() throws Exception {
        try (TestCluster cluster =
                        started(CacheOptions.defaults().maxEntries(50).noEviction());
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            int[] written = {0};
            Await.until("a write is rejected", () -> {
                written[0]++;
                return putError(cache, "key-" + written[0]).contains("cache 'default' is full");
            });

            assertThat(cache.get("key-1", QUORUM)).contains("value");
            Await.until("a has measured the cache", () -> usage(cluster, "a").entries() > 25);
            assertThat(runCacheCommand(cluster.node("a"), "set", "default", "--max-entries", "25"))
                    .endsWith("the node exceeds the new limit and rejects writes until enough data is deleted\n");
            for (int key = 1; key < written[0]; key++) {
                cache.delete("key-" + key, QUORUM);
            }
            Await.until("writes succeed again", () -> putError(cache, "key").isEmpty());
        }
    }

    @Test
    void singleHashTagCanUseSizeLimitOfAllShards() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), Map.of("shards", "4"))) {
            cluster.start("a");
            cluster.awaitConnected();
            try (MurmurClient client = cluster.client()) {
                Cache<String, String> cache = TestCluster.strings(client);
                cache.clear();
                IntStream.range(0, 90).forEach(key -> cache.put("{tag}" + key, "value"));
                client.alterCache(
                        "default", CacheOptions.defaults().maxEntries(100).noEviction());
                Await.until("all entries are counted", () -> usage(cluster, "a").entries() == 90);

                assertThat(IntStream.range(90, 100).mapToObj(key -> putError(cache, "{tag}" + key)))
                        .containsOnly("");

                Await.until(
                        "the cache is full", () -> !putError(cache, "{tag}more").isEmpty());
            }
        }
    }

    @Test
    @Tag("slow")
    void volatileTtlEvictsOnlyExpiringKeysThenReportsOom() throws Exception {
        try (TestCluster cluster = started(CacheOptions.defaults().maxEntries(100));
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(redis.run("CONFIG GET maxmemory-policy")).contains("allkeys-lfu");
            assertThat(redis.run("CONFIG SET maxmemory-policy fifo"))
                    .contains("must be one of the following: volatile-lru");
            assertThat(redis.run("CONFIG SET maxmemory-policy volatile-ttl")).isEqualTo("OK");
            for (int key = 0; key < 120; key++) {
                assertThat(redis.run("SET key-" + key + " value" + (key < 40 ? "" : " EX " + (600 + 10 * key))))
                        .isEqualTo("OK");
            }
            Cache<String, String> cache = TestCluster.strings(client);
            IntPredicate isPresent = key -> cache.get("key-" + key, QUORUM).isPresent();

            Await.until(
                    "the cache is within its size limit",
                    () -> IntStream.range(0, 120).filter(isPresent).count() <= 100);
            assertThat(IntStream.range(0, 120).filter(isPresent)).contains(119);

            assertThat(redis.run("CONFIG SET maxmemory 100b")).isEqualTo("OK");
            Await.until(
                    "all expiring keys are evicted",
                    () -> IntStream.range(40, 120).noneMatch(isPresent));
            Await.until("node a counts 40 entries", () -> usage(cluster, "a").entries() == 40);
            assertThat(metric(cluster.node("a"), "murmur_cache_entries", "default"))
                    .isEqualTo(40);
            // Each entry has 48 bytes of overhead. Ten of the keys are one digit shorter.
            assertThat(metric(cluster.node("a"), "murmur_cache_bytes", "default"))
                    .isEqualTo(40 * (48 + "key-10".length() + "value".length()) - 10);
            assertThat(redis.run("SET more value")).startsWith("(error) OOM cache 'default' is full");
            assertThat(IntStream.range(0, 40).filter(isPresent)).hasSize(40);
        }
    }

    @Test
    void fullCacheLetsConsumersDrainStream() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            redis.run("XGROUP CREATE s g 0 MKSTREAM");
            redis.run("XADD s 1 job first");
            assertThat(redis.run("CONFIG SET maxmemory-policy noeviction maxmemory 10b"))
                    .isEqualTo("OK");
            Await.until("the cache is full", () -> {
                try {
                    return redis.run("XADD s * job next").startsWith("(error) OOM");
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });

            assertThat(redis.run("XREADGROUP GROUP g a COUNT 1 STREAMS s >")).contains("first");
            assertThat(redis.run("XCLAIM s g b 0 1")).contains("first");
            assertThat(redis.run("XACK s g 1")).isEqualTo("1");
            assertThat(redis.run("XDEL s 1")).isEqualTo("1");
        }
    }

    @Test
    @Tag("soak")
    void idleQueuesSurviveFloodWhileNodeIsDown() throws Exception {
        try (TestCluster cluster = started(CacheOptions.defaults().maxEntries(100));
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            Duration visibility = Duration.ofMinutes(1);
            List<QueueView<String>> small = IntStream.range(0, 20)
                    .mapToObj(number -> cache.queueView("{jobs}" + number, Codec.string(), visibility))
                    .toList();
            small.forEach(queue -> queue.send("job"));
            QueueView<String> paged = cache.queueView("paged", Codec.string(), visibility);
            List<String> jobs = IntStream.range(0, 2_000)
                    .mapToObj(number -> "job-" + number)
                    .toList();
            paged.sendAll(jobs);
            // These values are newer than the queues, and in their partitions.
            cache.put("{jobs}value", "value", QUORUM);
            cache.put("{paged}value", "value", QUORUM);
            cluster.stop("c");

            IntStream.range(0, WRITTEN).forEach(key -> cache.put("key-" + key, "value", QUORUM));
            Await.until("the values are evicted", () -> Iterables.all(cache.keys(), key -> !key.endsWith("}value")));

            assertThat(small).allMatch(queue -> queue.size() == 1);
            List<String> received = new ArrayList<>();
            for (int batch = 0; batch < jobs.size() / 100; batch++) {
                paged.receive(100, Duration.ZERO).forEach(message -> received.add(message.body()));
            }
            assertThat(received).isEqualTo(jobs);
        }
    }

    /** Listing the slot takes several pages, because of both its queues and its large values. */
    @Test
    @Tag("soak")
    void thousandsOfQueuesInOneLargeSlotSurviveFlood() throws Exception {
        int count = 2_500;
        try (TestCluster cluster = started(CacheOptions.defaults());
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            List<QueueView<String>> queues = IntStream.range(0, count)
                    .mapToObj(number -> cache.queueView("{jobs}" + number, Codec.string(), Duration.ofMinutes(1)))
                    .toList();
            queues.forEach(queue -> queue.send("job"));
            IntStream.range(0, 12).forEach(key -> cache.put("{jobs}large-" + key, "x".repeat(500_000), QUORUM));

            for (int batch = 0; batch < 16; batch++) {
                cache.putAll(IntStream.range(500 * batch, 500 * (batch + 1))
                        .boxed()
                        .collect(Collectors.toMap(key -> "{jobs}value-" + key, key -> "value")));
            }

            client.alterCache(
                    "default", CacheOptions.defaults().maxEntries(2L * count).eviction(CacheOptions.Eviction.LRU));
            Await.until("the cache is within its size limit", () -> Iterables.size(cache.keys()) <= 2 * count);

            assertThat(queues).allMatch(queue -> queue.size() == 1);
        }
    }

    @Test
    @Tag("slow")
    void readEntriesOutliveNewerUnreadEntries() throws Exception {
        try (TestCluster cluster = started(CacheOptions.defaults().maxEntries(WRITTEN));
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            for (int key = 0; key < 300; key++) {
                cache.put("key-" + key, "value", ConsistencyLevel.ALL);
            }
            IntPredicate isPresent = key -> cache.get("key-" + key, QUORUM).isPresent();
            assertThat(IntStream.range(0, OLDEST).filter(isPresent)).hasSize(OLDEST);

            client.alterCache("default", CacheOptions.defaults().maxEntries(250));

            Await.until("the cache is within its size limit", () -> Iterables.size(cache.keys()) <= 250);
            // Eviction by age alone would remove most of these keys. On a slow machine, it does remove some.
            assertThat(IntStream.range(0, OLDEST).filter(isPresent)).hasSizeGreaterThan(OLDEST * 2 / 3);
        }
    }

    @Test
    @Tag("slow")
    void nodeSizeLimitIsSharedByCachesAndShownInInfo() throws Exception {
        try (TestCluster cluster =
                new TestCluster(folder, List.of("a"), Map.of("max-bytes", "64KiB", "caches", "default,locks"))) {
            cluster.start("a");
            cluster.awaitConnected();
            try (RespClient redis = new RespClient(cluster.node("a").respPort())) {
                redis.run("MURMUR CACHE locks");
                assertThat(redis.run("CONFIG GET maxmemory*"))
                        .isEqualTo("[\"maxmemory\", \"65536\", \"maxmemory-policy\", \"allkeys-lfu\"]");
                assertThat(redis.run("CONFIG SET maxmemory 17179869185gb"))
                        .contains("such as 512mb", "got '17179869185gb'");
                assertThat(redis.run("CONFIG SET maxmemory-policy noeviction")).isEqualTo("OK");
                for (int key = 0; key < 50; key++) {
                    redis.run("SET lock-" + key + " mine");
                }
                redis.run("MURMUR CACHE default");
                for (int key = 0; key < 300; key++) {
                    assertThat(redis.run("SET key-" + key + " " + "x".repeat(500)))
                            .isEqualTo("OK");
                }

                Await.until(
                        "the node is within its size limit",
                        () -> usage(cluster, "a").evicted() > 0 && info(redis, "used_memory") <= 65_536);

                assertThat(info(redis, "evicted_keys")).isPositive();
                assertThat(redis.run("INFO memory"))
                        .containsPattern(
                                "murmur_cache_memory_locks:keys=50,bytes=\\d+,maxmemory=65536,policy=noeviction");
            }
        }
    }

    @Test
    void reportsHitsMissesAndExpirationsPerNodeAndCache() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            Node node = cluster.node("a");
            runCacheCommand(node, "create", "sessions");
            assertThat(runCacheCommand(node, "set", "sessions", "--max-bytes", "1MiB"))
                    .contains("exceeds the new limit evicts entries in the background");
            long hitsBefore = info(redis, "keyspace_hits");
            redis.run("SET other value");
            redis.run("GET other");
            redis.run("MURMUR CACHE sessions");
            redis.run("SET kept value");
            redis.run("SET brief value PX 1");
            long written = System.nanoTime();
            Await.until("the value has expired", () -> System.nanoTime() - written > 1_000_000_000L);
            redis.run("MGET kept brief never");

            assertThat(redis.run("INFO stats"))
                    .contains("murmur_cache_stats_sessions:hits=1,misses=2,expired=1,evicted=0");
            assertThat(info(redis, "keyspace_hits")).isEqualTo(hitsBefore + 2);
            assertThat(info(redis, "expired_keys")).isEqualTo(1);
            assertThat(runCacheCommand(node, "show", "sessions")).containsPattern("hits +33.3 %");

            assertThat(redis.run("CONFIG RESETSTAT")).isEqualTo("OK");
            assertThat(redis.run("INFO stats"))
                    .contains("keyspace_hits:0\r", "keyspace_misses:0\r", "expired_keys:0\r", "evicted_keys:0\r");
            redis.run("GET kept");
            assertThat(redis.run("INFO stats"))
                    .contains("keyspace_hits:1\r", "murmur_cache_stats_sessions:hits=1,misses=0,expired=0,evicted=0");

            assertThat(metric(node, "murmur_cache_hits_total", "sessions")).isEqualTo(2);
            assertThat(metric(node, "murmur_cache_misses_total", "sessions")).isEqualTo(2);
            assertThat(metric(node, "murmur_cache_expired_total", "sessions")).isEqualTo(1);
            assertThat(metric(node, "murmur_cache_forecast_twice_hits_total", "sessions"))
                    .isBetween(0L, 4L);
        }
    }

    private static long metric(Node node, String name, String cache) throws IOException {
        try (InputStream metrics = URI.create("http://127.0.0.1:" + node.httpPort() + "/metrics")
                .toURL()
                .openStream()) {
            Matcher line = Pattern.compile(Pattern.quote(name + "{cache=\"" + cache + "\"} ") + "(\\S+)\n")
                    .matcher(new String(metrics.readAllBytes(), StandardCharsets.UTF_8));
            assertThat(line.find()).as(name).isTrue();
            return (long) Double.parseDouble(line.group(1));
        }
    }

    private static long info(RespClient redis, String field) {
        try {
            Matcher line = Pattern.compile(field + ":(\\d+)").matcher(redis.run("INFO"));
            assertThat(line.find()).isTrue();
            return Long.parseLong(line.group(1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Runs a {@code cache} subcommand and returns its output. */
    private static String runCacheCommand(Node node, String... words) {
        List<String> all = new ArrayList<>(List.of("cache"));
        all.addAll(List.of(words));
        all.addAll(List.of("--http", "127.0.0.1:" + node.httpPort()));
        StringWriter out = new StringWriter();
        assertThat(Main.commandLine("cache").setOut(new PrintWriter(out)).execute(all.toArray(String[]::new)))
                .isZero();
        return out.toString();
    }

    private static String putError(Cache<String, String> cache, String key) {
        try {
            cache.put(key, "value", QUORUM);
            return "";
        } catch (CacheFullException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static CacheUsage usage(TestCluster cluster, String node) {
        return Objects.requireNonNull(
                EngineShard.cacheUsage(cluster.node(node).shards()).join().getOrDefault("default", CacheUsage.NONE));
    }

    private TestCluster started(CacheOptions limits) throws Exception {
        TestCluster cluster = new TestCluster(folder, NODES, Map.of());
        for (String node : NODES) {
            cluster.start(node);
        }
        cluster.awaitConnected();
        // Remove the probe keys that awaitConnected wrote.
        try (MurmurClient client = cluster.client()) {
            TestCluster.strings(client).clear();
            client.alterCache("default", limits);
        }
        return cluster;
    }
}
