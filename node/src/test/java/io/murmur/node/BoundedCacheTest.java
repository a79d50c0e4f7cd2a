package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.murmur.client.BlockingCache;
import io.murmur.client.CacheOptions;
import io.murmur.client.CallOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.engine.EngineShard;
import io.murmur.node.cli.Main;
import io.murmur.node.redis.RespClient;
import io.murmur.quorum.CacheUse;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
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
            assertThat(list(cluster.node("a")))
                    .containsPattern(
                            "default +3 +[0-9]+ +[0-9.]+ % +[0-9.]+ % +[0-9.]+ % +[0-9]+ +[0-9.]+ KiB +[0-9.]+ % +lfu +[0-9]+");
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
            for (int key = 1; key < written[0]; key++) {
                cache.delete("key-" + key, QUORUM);
            }
            Await.until("there is room", () -> refusal(cache, "key").isEmpty());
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

    private static String list(Node asked) {
        StringWriter out = new StringWriter();
        assertThat(Main.commandLine()
                        .setOut(new PrintWriter(out))
                        .execute("cache", "list", "--http", "127.0.0.1:" + asked.httpPort()))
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
