package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.murmur.cache.eviction.CacheUse;
import io.murmur.client.BlockingCache;
import io.murmur.client.CacheOptions;
import io.murmur.client.CallOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.engine.EngineShard;
import io.murmur.fixtures.RespClient;
import io.murmur.node.cli.Main;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Caches with a budget, on three nodes that own all keys. */
class BoundedCacheTest {

    private static final List<String> NODES = List.of("a", "b", "c");
    private static final CallOptions QUORUM = CallOptions.at(ConsistencyLevel.QUORUM);
    private static final int BUDGET = 400;
    private static final int WRITTEN = 1_000;
    private static final int OLDEST = 100;

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void whatWasWrittenLongAgoGoesOnAllNodes() throws Exception {
        try (TestCluster cluster = started(CacheOptions.DEFAULT.withMaxEntries(BUDGET));
                MurmurClient client = cluster.client()) {
            long begunMillis = System.currentTimeMillis();
            BlockingCache<String, String> cache = TestCluster.strings(client);
            for (int key = 0; key < WRITTEN; key++) {
                cache.put("key-" + key, "value", QUORUM);
            }

            Await.until("all nodes are within their budget", () -> {
                List<CacheUse> uses =
                        NODES.stream().map(node -> use(cluster, node)).toList();
                return uses.stream().anyMatch(use -> use.evicted() > 0)
                        && uses.stream().allMatch(use -> use.entries() <= BUDGET);
            });

            assertThat(IntStream.range(0, OLDEST)
                            .filter(key -> cache.get("key-" + key, QUORUM).isPresent())
                            .count())
                    .isLessThan(OLDEST);
            assertThat(cache.get("key-" + (WRITTEN - 1), QUORUM)).contains("value");
            assertThat(type(cluster.node("a"), "list"))
                    .containsPattern(
                            "default +3 +[0-9]+ +[0-9.]+ % +[0-9.]+ % +[0-9.]+ % +[0-9]+ +[0-9.]+ KiB +[0-9.]+ % +lfu +[0-9]+");
            String evicting = NODES.stream()
                    .filter(node -> use(cluster, node).evicted() > 0)
                    .findFirst()
                    .orElseThrow();
            long evicted = use(cluster, evicting).evicted();
            assertThat(metric(cluster.node(evicting), "murmur_cache_evicted_total", "default"))
                    .isBetween(evicted, use(cluster, evicting).evicted());
            // A client's versions go by its estimate of the nodes' clock, which may be a little behind.
            assertThat(use(cluster, evicting).evictedAgeMillis())
                    .isBetween(2L, System.currentTimeMillis() - begunMillis + 1_000);
            assertThat(metric(cluster.node(evicting), "murmur_cache_evicted_age_seconds", "default"))
                    .isBetween(0L, (System.currentTimeMillis() - begunMillis) / 1_000 + 1);
            assertThat(type(cluster.node(evicting), "show", "default")).containsPattern("age of those +[0-9]+ s");
            cache.put("key-0", "new", QUORUM);
            assertThat(cache.get("key-0", QUORUM)).contains("new");
        }
    }

    @Test
    void aFullCacheThatEvictsNothingRefusesWritesByNameAndTakesThemWhenThereIsRoom() throws Exception {
        try (TestCluster cluster =
                        started(CacheOptions.DEFAULT.withMaxEntries(50).withoutEviction());
                MurmurClient client = cluster.client()) {
            BlockingCache<String, String> cache = TestCluster.strings(client);
            int[] written = {0};
            Await.until("a write is refused", () -> {
                written[0]++;
                return refusal(cache, "key-" + written[0]).contains("cache 'default' is full");
            });

            assertThat(cache.get("key-1", QUORUM)).contains("value");
            Await.until("a has measured the cache", () -> use(cluster, "a").entries() > 25);
            assertThat(type(cluster.node("a"), "set", "default", "--max-entries", "25"))
                    .endsWith("the node holds more than that, and refuses writes until enough is deleted\n");
            for (int key = 1; key < written[0]; key++) {
                cache.delete("key-" + key, QUORUM);
            }
            Await.until("there is room", () -> refusal(cache, "key").isEmpty());
        }
    }

    @Test
    void keysOfOneHashTagHaveTheBudgetOfAllShards() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), Map.of("shards", "4"))) {
            cluster.start("a");
            cluster.awaitConnected();
            try (MurmurClient client = cluster.client()) {
                BlockingCache<String, String> cache = TestCluster.strings(client);
                cache.clear();
                IntStream.range(0, 90).forEach(key -> cache.put("{tag}" + key, "value"));
                client.changeCache(
                                "default",
                                CacheOptions.DEFAULT.withMaxEntries(100).withoutEviction())
                        .join();
                Await.until("they are counted", () -> use(cluster, "a").entries() == 90);

                assertThat(IntStream.range(90, 100).mapToObj(key -> refusal(cache, "{tag}" + key)))
                        .containsOnly("");

                Await.until("it is full", () -> !refusal(cache, "{tag}more").isEmpty());
            }
        }
    }

    @Test
    void redisClientsChooseThatOnlyValuesWithATimeToLiveGoAndHearWhenTheOthersFillTheCache() throws Exception {
        try (TestCluster cluster = started(CacheOptions.DEFAULT.withMaxEntries(100));
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(redis.say("CONFIG GET maxmemory-policy")).contains("allkeys-lfu");
            assertThat(redis.say("CONFIG SET maxmemory-policy volatile-random"))
                    .contains("volatile-ttl and noeviction, not 'volatile-random'");
            assertThat(redis.say("CONFIG SET maxmemory-policy volatile-ttl")).isEqualTo("OK");
            for (int key = 0; key < 120; key++) {
                assertThat(redis.say("SET key-" + key + " value" + (key < 40 ? "" : " EX " + (600 + 10 * key))))
                        .isEqualTo("OK");
            }
            BlockingCache<String, String> cache = TestCluster.strings(client);
            IntPredicate isThere = key -> cache.get("key-" + key, QUORUM).isPresent();

            Await.until(
                    "it is within its budget",
                    () -> IntStream.range(0, 120).filter(isThere).count() <= 100);
            assertThat(IntStream.range(0, 120).filter(isThere)).contains(119);

            assertThat(redis.say("CONFIG SET maxmemory 100b")).isEqualTo("OK");
            Await.until("all have gone that may", () -> IntStream.range(40, 120).noneMatch(isThere));
            Await.until("a has seen that", () -> use(cluster, "a").entries() == 40);
            assertThat(metric(cluster.node("a"), "murmur_cache_entries", "default"))
                    .isEqualTo(40);
            // Each has 48 bytes beside its key and its value; ten of the keys have one digit.
            assertThat(metric(cluster.node("a"), "murmur_cache_bytes", "default"))
                    .isEqualTo(40 * (48 + "key-10".length() + "value".length()) - 10);
            assertThat(redis.say("SET more value")).startsWith("(error) OOM cache 'default' is full");
            assertThat(IntStream.range(0, 40).filter(isThere)).hasSize(40);
        }
    }

    @Test
    void valuesThatWereReadOutliveNewerOnesThatNobodyReads() throws Exception {
        try (TestCluster cluster = started(CacheOptions.DEFAULT.withMaxEntries(WRITTEN));
                MurmurClient client = cluster.client()) {
            BlockingCache<String, String> cache = TestCluster.strings(client);
            for (int key = 0; key < 300; key++) {
                cache.put("key-" + key, "value", CallOptions.at(ConsistencyLevel.ALL));
            }
            IntPredicate isThere = key -> cache.get("key-" + key, QUORUM).isPresent();
            assertThat(IntStream.range(0, OLDEST).filter(isThere)).hasSize(OLDEST);

            client.changeCache("default", CacheOptions.DEFAULT.withMaxEntries(250))
                    .join();

            Await.until("it is within its budget", () -> Iterables.size(cache.keys()) <= 250);
            // By age alone most of them would be gone; on a slow machine some go so as well.
            assertThat(IntStream.range(0, OLDEST).filter(isThere)).hasSizeGreaterThan(OLDEST * 2 / 3);
        }
    }

    @Test
    void theBudgetOfANodeIsSharedByItsCachesAndRedisClientsSeeIt() throws Exception {
        try (TestCluster cluster =
                new TestCluster(folder, List.of("a"), Map.of("max-bytes", "64KiB", "caches", "default,locks"))) {
            cluster.start("a");
            cluster.awaitConnected();
            try (RespClient redis = new RespClient(cluster.node("a").respPort())) {
                redis.say("MURMUR CACHE locks");
                assertThat(redis.say("CONFIG GET maxmemory*"))
                        .isEqualTo("[\"maxmemory\", \"65536\", \"maxmemory-policy\", \"allkeys-lfu\"]");
                assertThat(redis.say("CONFIG SET maxmemory 17179869185gb"))
                        .contains("as 512mb or 2gb", "not '17179869185gb'");
                assertThat(redis.say("CONFIG SET maxmemory-policy noeviction")).isEqualTo("OK");
                for (int key = 0; key < 50; key++) {
                    redis.say("SET lock-" + key + " mine");
                }
                redis.say("MURMUR CACHE default");
                for (int key = 0; key < 300; key++) {
                    assertThat(redis.say("SET key-" + key + " " + "x".repeat(500)))
                            .isEqualTo("OK");
                }

                Await.until(
                        "the node is within its budget",
                        () -> use(cluster, "a").evicted() > 0 && info(redis, "used_memory") <= 65_536);

                assertThat(info(redis, "evicted_keys")).isPositive();
                assertThat(redis.say("INFO memory"))
                        .containsPattern(
                                "murmur_cache_memory_locks:keys=50,bytes=\\d+,maxmemory=65536,policy=noeviction");
            }
        }
    }

    @Test
    void hitsMissesAndExpiriesAreToldForTheNodeAndForEachCache() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            Node node = cluster.node("a");
            type(node, "create", "sessions");
            assertThat(type(node, "set", "sessions", "--max-bytes", "1MiB"))
                    .contains("holds more than that evicts now, in the background");
            long hitsBefore = info(redis, "keyspace_hits");
            redis.say("SET other value");
            redis.say("GET other");
            redis.say("MURMUR CACHE sessions");
            redis.say("SET kept value");
            redis.say("SET brief value PX 1");
            long written = System.nanoTime();
            Await.until("it has expired", () -> System.nanoTime() - written > 1_000_000_000L);
            redis.say("MGET kept brief never");

            assertThat(redis.say("INFO stats"))
                    .contains("murmur_cache_stats_sessions:hits=1,misses=2,expired=1,evicted=0");
            assertThat(info(redis, "keyspace_hits")).isEqualTo(hitsBefore + 2);
            assertThat(info(redis, "expired_keys")).isEqualTo(1);
            assertThat(type(node, "show", "sessions")).containsPattern("hits +33.3 %");

            assertThat(redis.say("CONFIG RESETSTAT")).isEqualTo("OK");
            assertThat(redis.say("INFO stats"))
                    .contains("keyspace_hits:0\r", "keyspace_misses:0\r", "expired_keys:0\r", "evicted_keys:0\r");
            redis.say("GET kept");
            assertThat(redis.say("INFO stats"))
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
            Matcher line = Pattern.compile(field + ":(\\d+)").matcher(redis.say("INFO"));
            assertThat(line.find()).isTrue();
            return Long.parseLong(line.group(1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Types a command about caches, and returns what it prints. */
    private static String type(Node asked, String... words) {
        List<String> all = new ArrayList<>(List.of("cache"));
        all.addAll(List.of(words));
        all.addAll(List.of("--http", "127.0.0.1:" + asked.httpPort()));
        StringWriter out = new StringWriter();
        assertThat(Main.commandLine().setOut(new PrintWriter(out)).execute(all.toArray(String[]::new)))
                .isZero();
        return out.toString();
    }

    private static String refusal(BlockingCache<String, String> cache, String key) {
        try {
            cache.put(key, "value", QUORUM);
            return "";
        } catch (MurmurException.CacheFull e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static CacheUse use(TestCluster cluster, String node) {
        return Objects.requireNonNull(
                EngineShard.cacheUses(cluster.node(node).shards()).join().getOrDefault("default", CacheUse.NONE));
    }

    private TestCluster started(CacheOptions budget) throws Exception {
        TestCluster cluster = new TestCluster(folder, NODES, Map.of());
        for (String node : NODES) {
            cluster.start(node);
        }
        cluster.awaitConnected();
        // That has written keys.
        try (MurmurClient client = cluster.client()) {
            TestCluster.strings(client).clear();
            client.changeCache("default", budget).join();
        }
        return cluster;
    }
}
