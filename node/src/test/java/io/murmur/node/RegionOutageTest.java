package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Verifies Java and Redis clients on two regions of three nodes, of which the region "west" is down. */
@Tag("slow")
class RegionOutageTest {

    private static final RequestOptions LOCAL = RequestOptions.defaults().consistency(ConsistencyLevel.LOCAL_SERIAL);

    private static TestCluster cluster;

    @BeforeAll
    static void startBothRegionsAndStopOne(@TempDir Path folder) throws Exception {
        List<String> west = List.of("x", "y", "z");
        Map<String, String> settings = Map.of(
                "region", "east", "shards", "1", "caches", "default,regional:write=local_quorum,global:write=quorum");
        cluster = new TestCluster(folder, List.of("a", "b", "c", "x", "y", "z"), settings);
        cluster.start("a");
        cluster.start("b");
        cluster.start("c", "resp.serial-level", "local_serial");
        for (String name : west) {
            cluster.start(name, "region", "west");
        }
        cluster.awaitConnected();
        try (RespClient redis = redis("a")) {
            redis.send(
                    "FUNCTION",
                    "LOAD",
                    "#!lua name=lib\nredis.register_function('bump', function(k) return redis.call('INCR', k[1]) end)");
            assertThat(redis.receive()).isEqualTo("\"lib\"");
        }
        for (String name : west) {
            cluster.stop(name);
        }
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    private static RespClient redis(String node) throws IOException {
        return new RespClient(cluster.node(node).respPort());
    }

    private static MurmurClient.Builder builder() {
        return MurmurClient.builder().seed("127.0.0.1:" + cluster.port("a")).requestTimeout(Duration.ofSeconds(20));
    }

    @Test
    void defaultLevelsAcknowledgeNothingThatAnotherRegionCouldUndo() throws IOException {
        try (RespClient redis = redis("a");
                MurmurClient client = builder().build()) {
            for (String command : List.of("SET g 1", "MSET g 1 h 2", "DEL g", "UNLINK g h", "FLUSHDB", "GET g")) {
                assertThat(redis.run(command)).as(command).contains("needs 4 replicas");
            }
            Cache<String, String> cache = TestCluster.strings(client);
            RequestOptions brief = RequestOptions.defaults().timeout(Duration.ofMillis(300));
            assertThatThrownBy(() -> cache.put("g", "1", brief)).isInstanceOf(MurmurException.class);
            assertThatThrownBy(() -> cache.delete("g", brief)).isInstanceOf(MurmurException.class);
            assertThat(cache.get("g", ConsistencyLevel.LOCAL_QUORUM)).isEmpty();
        }
    }

    @Test
    void localSerialClientKeepsTheChosenLevelOfACache() {
        try (MurmurClient client =
                builder().serialConsistency(ConsistencyLevel.LOCAL_SERIAL).build()) {
            Cache<String, String> cache = client.cache("global", Codec.string(), Codec.string());
            RequestOptions brief = RequestOptions.defaults().timeout(Duration.ofMillis(300));
            assertThatThrownBy(() -> cache.put("g", "1", brief)).isInstanceOf(MurmurException.class);
            assertThat(cache.get("g")).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"MURMUR LEVEL SERIAL local_serial", "MURMUR LEVEL WRITE local_quorum"})
    void oneChoiceKeepsRedisReadsWritesAndDeletesInTheRegion(String choice) throws IOException {
        try (RespClient redis = redis("a")) {
            assertThat(redis.run(choice)).isEqualTo("OK");
            assertThat(redis.run("SET d1 0")).isEqualTo("OK");
            assertThat(redis.run("GET d1")).isEqualTo("\"0\"");
            assertThat(redis.run("MSET d1 1 d2 2 d3 3")).isEqualTo("OK");
            assertThat(redis.run("DEL d1 d1 absent")).isEqualTo("1");
            assertThat(redis.run("UNLINK d2")).isEqualTo("1");
            assertThat(redis.run("EXISTS d1 d2 d3")).isEqualTo("1");
            assertThat(redis.run("FLUSHDB")).isEqualTo("OK");
            assertThat(redis.run("EXISTS d3")).isEqualTo("0");
        }
    }

    @Test
    void errorNamesTheCommandThatHelps() throws IOException {
        try (RespClient redis = redis("a")) {
            assertThat(redis.run("INCR n"))
                    .endsWith("MURMUR LEVEL SERIAL local_serial")
                    .doesNotContain("lower level");
            assertThat(redis.run("MURMUR WITH WRITE quorum DEL n")).endsWith("MURMUR LEVEL WRITE local_quorum");
            assertThat(redis.run("MURMUR LEVEL SERIAL one")).contains("must be SERIAL or LOCAL_SERIAL");
            assertThat(redis.run("MURMUR LEVEL SERIAL local_serial")).isEqualTo("OK");
            for (String command : List.of("INCR n", "EXPIRE n 100", "SETNX nx 1", "HSET h f v", "FCALL bump 1 f")) {
                assertThat(redis.run(command)).as(command).isEqualTo("1");
            }
        }
        try (RespClient redis = new RespClient(cluster.node("a").clusterModePort())) {
            redis.run("MURMUR LEVEL SERIAL local_serial");
            assertThat(redis.run("CLUSTER INFO")).contains("cluster_known_nodes:3");
        }
    }

    @Test
    void nodeDefaultCoversTransactionsAndScripts() throws IOException {
        try (RespClient redis = redis("c")) {
            for (String command : List.of("RESET", "WATCH {t}1", "MULTI", "INCR {t}1", "FCALL bump 1 {t}2")) {
                assertThat(redis.run(command)).doesNotContain("error");
            }
            assertThat(redis.run("EXEC")).isEqualTo("[1, 1]");
            redis.send("EVAL", "return redis.call('INCR', KEYS[1]) + redis.call('INCR', KEYS[2])", "2", "{t}1", "{t}2");
            assertThat(redis.receive()).isEqualTo("4");
        }
    }

    @Test
    void pagedCollectionsGrowAndAreRenamed() throws IOException {
        try (RespClient redis = redis("c")) {
            // The list is too large to be copied inline.
            String element = "x".repeat(100_000);
            for (int size = 1; size <= 30; size++) {
                assertThat(redis.run("RPUSH list " + size + element)).isEqualTo(Integer.toString(size));
            }
            redis.run("XADD stream 1-1 field " + "x".repeat(5_000));

            assertThat(redis.run("RENAME list list2")).isEqualTo("OK");
            assertThat(redis.run("RENAME stream stream2")).isEqualTo("OK");
            assertThat(redis.run("EXISTS list stream")).isEqualTo("0");
            assertThat(redis.run("LPOP list2")).isEqualTo("\"1" + element + "\"");
            assertThat(redis.run("LLEN list2")).isEqualTo("29");
            assertThat(redis.run("XRANGE stream2 - +")).contains("1-1", "x".repeat(5_000));
        }
    }

    @Test
    void nodeDefaultNeverWeakensAnExplicitLevel() throws IOException {
        try (RespClient redis = redis("c")) {
            for (String command : List.of(
                    "MURMUR WITH SERIAL serial INCR s",
                    "MURMUR WITH LEVEL serial INCR s",
                    "MURMUR WITH SERIAL serial DEL s",
                    "MURMUR WITH WRITE quorum DEL s",
                    "MURMUR WITH WRITE quorum FLUSHDB",
                    "FUNCTION FLUSH")) {
                assertThat(redis.run(command)).as(command).contains("needs 4 replicas");
            }
            redis.run("MULTI");
            redis.run("MURMUR WITH SERIAL serial INCR s");
            assertThat(redis.run("EXEC")).contains("needs 4 replicas");
        }
    }

    @ParameterizedTest
    @CsvSource({"regional, serial", "default, local_serial"})
    void oneChoiceKeepsJavaInvalidationsInTheRegion(String name, String serial) {
        try (MurmurClient client =
                builder().serialConsistency(ConsistencyLevel.parse(serial)).build()) {
            Cache<String, String> cache = client.cache(name, Codec.string(), Codec.string());
            List<Runnable> invalidations = List.of(
                    () -> cache.delete("key"),
                    () -> cache.deleteAll(List.of("key")),
                    () -> cache.deleteByPrefix("ke"),
                    () -> cache.invalidateTag("tag"),
                    cache::clear);
            for (Runnable invalidation : invalidations) {
                cache.put("key", "value", RequestOptions.defaults().tags("tag"));
                assertThat(cache.get("key")).contains("value");
                invalidation.run();
                assertThat(cache.get("key")).isEmpty();
            }
            assertThat(cache.increment("counter", 1, LOCAL)).isEqualTo(1);
        }
    }

    @Test
    void operatorClearsACacheWithRegionalWrites() {
        try (MurmurClient client = builder().build()) {
            Cache<String, String> cache = client.cache("regional", Codec.string(), Codec.string());
            cache.put("key", "value");
            cluster.node("a").cacheAdmin().clear("regional").join();
            assertThat(cache.get("key")).isEmpty();
        }
    }

    @Test
    void clientDefaultCoversComputeAndLoadLeases() {
        try (MurmurClient client =
                builder().serialConsistency(ConsistencyLevel.LOCAL_SERIAL).build()) {
            Cache<String, String> cache = TestCluster.strings(client);
            cache.loading(LoadingOptions.defaults().failWhenUnavailable()).get("loaded", key -> Optional.of("a"));
            cache.merge("loaded", "b", String::concat);

            assertThat(cache.get("loaded", LOCAL)).contains("ab");
        }
    }

    @Test
    void localSerialRequestDoesNotFailOverToAnotherRegion() {
        try (MurmurClient client = builder().zone("zone-x").build()) {
            Cache<String, String> cache = TestCluster.strings(client);

            assertThatThrownBy(() -> cache.increment("pinned", 1, LOCAL.timeout(Duration.ofMillis(100))))
                    .isInstanceOf(MurmurException.class)
                    .hasMessageContaining("no node of region 'west'");
            assertThat(cache.get("pinned", ConsistencyLevel.LOCAL_QUORUM)).isEmpty();
        }
    }
}
