package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.FencedLock;
import io.murmur.client.MurmurClient;
import io.murmur.client.SetView;
import io.murmur.client.internal.DefaultClientBuilder;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code /inspect/hot-keys} on three nodes. The load is so low that every access is sampled. */
@Timeout(120)
class HotKeysEndpointTest {

    private static final String CACHE = "default";

    @Test
    void countsEachAccessAndConflictOfBothProtocolsOnce(@TempDir Path folder) throws Exception {
        List<String> names = List.of("a", "b", "c");
        try (TestCluster cluster = new TestCluster(folder, names, Map.of())) {
            for (String name : names) {
                cluster.start(name);
            }
            cluster.awaitLinks();
            sendRequests(cluster);

            // The first query initializes Jackson, which can outlast the timeout for a node's answer on a busy machine.
            AtomicReference<JsonNode> answer = new AtomicReference<>();
            Await.until("all nodes have answered", () -> {
                answer.set(Http.getJson(cluster.node("c"), "/inspect/hot-keys"));
                return answer.get().get("missing").isEmpty();
            });
            checkAnswer(answer.get());
        }
    }

    private static void sendRequests(TestCluster cluster) throws Exception {
        // By default, a client also sends a slow request to another node, which counts it again.
        cluster.configureClients(builder -> ((DefaultClientBuilder) builder)
                .minAttemptTimeout(Duration.ofMinutes(1))
                .requestTimeout(Duration.ofMinutes(1)));
        try (MurmurClient client = cluster.client();
                MurmurClient otherClient = cluster.client();
                RespClient redis = new RespClient(cluster.node("a").respPort());
                RespClient otherRedis = new RespClient(cluster.node("b").respPort())) {
            // The first script takes the longest, so it runs before any key can cool down.
            redis.call("EVAL", "return 1", "0");
            Cache<String, String> cache = client.cache(CACHE, Codec.string(), Codec.string());
            sendJavaRequests(client, otherClient, cache);
            sendRedisCommands(redis, otherRedis);
            for (int i = 0; i < 10; i++) {
                cache.get("hot");
                (i % 2 == 0 ? redis : otherRedis).run("GET hot");
            }
        }
    }

    private static void checkAnswer(JsonNode answer) {
        assertThat(summarize(answer.get("keys")))
                .isEqualTo(Map.ofEntries(
                        Map.entry("hot", "20 reads"),
                        Map.entry("batch", "3 mixed"),
                        Map.entry("atomic", "2 writes"),
                        Map.entry("set", "4 mixed"),
                        Map.entry("other-set", "1 reads"),
                        Map.entry("source", "3 mixed"),
                        Map.entry("target", "2 writes"),
                        Map.entry("pipelined", "3 writes"),
                        Map.entry("first", "2 mixed"),
                        Map.entry("second", "2 mixed"),
                        Map.entry("queued", "2 writes"),
                        Map.entry("watched", "2 mixed"),
                        Map.entry("declared", "2 reads"),
                        Map.entry("undeclared", "1 writes")));
        JsonNode hottest = answer.get("keys").get(0);
        assertThat(hottest.get("href").asText()).isEqualTo("/keys/" + CACHE + "/hot");
        assertThat(hottest.get("share").asDouble()
                        * answer.get("requestsPerSecond").asDouble())
                .isCloseTo(hottest.get("requestsPerSecond").asDouble(), withinPercentage(1));
        // A request may also have waited for the previous transaction to release its keys.
        assertThat(answer.get("contended").findValuesAsText("key"))
                .contains("atomic", "source", "watched", "lock:report")
                .doesNotContain("hot", "batch");
        assertThat(answer.get("contended").findValuesAsText("cache")).containsOnly(CACHE, "murmur.locks");
    }

    private static void sendJavaRequests(MurmurClient client, MurmurClient other, Cache<String, String> cache) {
        cache.putAll(Map.of("batch", "1"));
        cache.getAll(List.of("batch"));
        cache.deleteAll(List.of("batch"));

        cache.putIfAbsent("atomic", "1");
        assertThat(cache.compareAndSet("atomic", "2", "3").applied()).isFalse();

        SetView<String> set = cache.setView("set", Codec.string());
        set.add("member");
        set.union(List.of(cache.setView("other-set", Codec.string())));
        client.transaction(tx -> {
            tx.view(set).add("uncommitted");
            assertThat(tx.view(set).size()).isEqualTo(2);
        });

        AtomicBoolean isFirstRun = new AtomicBoolean(true);
        client.transaction(tx -> {
            tx.put(cache, "target", tx.get(cache, "source").orElse("none"));
            if (isFirstRun.getAndSet(false)) {
                other.cache(CACHE, Codec.string(), Codec.string()).put("source", "1");
            }
        });

        FencedLock lock = client.lock("report");
        assertThat(lock.tryLock()).isTrue();
        assertThat(other.lock("report").tryLock()).isFalse();
        lock.unlock();
    }

    private static void sendRedisCommands(RespClient redis, RespClient other) throws Exception {
        redis.pipeline(Collections.nCopies(3, List.of("INCR", "pipelined")));
        redis.run("MSET first 1 second 2");
        other.run("MGET first second");
        redis.run("OBJECT FREQ first");

        redis.run("MULTI");
        redis.run("INCR queued");
        assertThat(redis.run("EXEC")).isEqualTo("[1]");

        redis.run("WATCH watched");
        other.run("SET watched 1");
        redis.run("MULTI");
        redis.run("INCR queued");
        assertThat(redis.run("EXEC")).startsWith("nil");

        redis.call(
                "EVAL",
                "redis.call('get', KEYS[1]) redis.call('incr', 'undeclared') redis.call('get', KEYS[1])",
                "1",
                "declared");
    }

    /** Returns the number and kind of the accesses to each key of the cache. */
    private static Map<String, String> summarize(JsonNode keys) {
        Map<String, String> summaries = new TreeMap<>();
        for (JsonNode key : keys) {
            boolean hasReads = key.get("readsPerSecond").asDouble() > 0;
            boolean hasWrites = key.get("writesPerSecond").asDouble() > 0;
            String kind = hasReads == hasWrites ? "mixed" : hasReads ? "reads" : "writes";
            if (key.get("cache").asText().equals(CACHE)) {
                summaries.put(key.get("key").asText(), key.get("requests").asLong() + " " + kind);
            }
        }
        return summaries;
    }
}
