package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.TestCluster;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes replication factors on real nodes while clients use them. */
@Tag("slow")
class ReplicationFactorTest {
    private static final List<String> NODES = List.of("a", "b", "c", "d");
    private static final int KEYS = 200;

    @TempDir
    private Path folder = Path.of(".");

    private final AtomicBoolean isRunning = new AtomicBoolean(true);

    @Test
    void noRequestFailsAndNothingIsLost() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, Map.of("replicas", "4"), "a", "b", "c", "d");
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            IntStream.range(0, KEYS).forEach(key -> cache.put("old" + key, "value"));
            FutureTask<Integer> load = new FutureTask<>(() -> load(cluster, cache));
            Thread.ofPlatform().start(load);
            try {
                assertThat(run(cluster, "ring replicas 1 --cache default --accept-risk"))
                        .startsWith("0: the replication factor of cache 'default' changes to 1")
                        .contains("done in");
                awaitFactor(cluster, 1);
                client.alterCache("default", CacheOptions.defaults().replicas(4));
                awaitFactor(cluster, 4);
                for (int replicas : List.of(2, 5)) {
                    assertThat(run(cluster, "ring replicas " + replicas + " --no-wait --accept-risk"))
                            .startsWith("0: ");
                    awaitFactor(cluster, replicas);
                }
            } finally {
                isRunning.set(false);
            }
            int rounds = load.get();

            assertThat(run(cluster, "ring replicas 0")).contains("from 1 to 16");
            assertThat(run(cluster, "ring replicas 6 --cache default")).contains("allows at most 5");
            assertThatThrownBy(() -> client.alterCache(
                            "default", CacheOptions.defaults().replicas(2).maxEntries(5)))
                    .hasMessageContaining("separate request");
            assertThatThrownBy(() ->
                            client.alterCache("default", CacheOptions.defaults().replicas(1)))
                    .hasMessageContainingAll("would then leave no replica", "--accept-risk");
            cluster.stop("d");
            Await.until(
                    "the node counts as stopped", () -> run(cluster, "status").contains(" stopped  "));
            assertThat(run(cluster, "ring replicas 2 --accept-risk")).contains("'d' is down");

            // The configuration still has four replicas.
            cluster.start("d");
            cluster.awaitConnected();
            assertThat(client.describeCache("default").orElseThrow().replicas()).isEqualTo(5);
            RequestOptions one = RequestOptions.defaults().consistency(ConsistencyLevel.ONE);
            IntStream.range(0, KEYS)
                    .forEach(key -> assertThat(cache.get("old" + key, one)).contains("value"));
            IntStream.range(0, rounds)
                    .forEach(key -> assertThat(cache.get("new" + key)).contains("value"));
        }
    }

    /** Writes, reads and increments until the test ends, and returns the number of rounds. */
    private int load(TestCluster cluster, Cache<String, String> cache) throws Exception {
        try (RespClient redis = new RespClient(cluster.node("b").respPort())) {
            int round = 0;
            for (; isRunning.get(); round++) {
                cache.put("new" + round, "value");
                assertThat(cache.get("new" + round / 2)).contains("value");
                assertThat(redis.run("INCR counter")).isEqualTo(Integer.toString(round + 1));
            }
            return round;
        }
    }

    private static void awaitFactor(TestCluster cluster, int replicas) throws InterruptedException {
        Await.until(
                "all nodes use " + replicas + " replicas",
                () -> NODES.stream()
                        .map(name -> cluster.node(name).ringIfFormed())
                        .allMatch(ring ->
                                ring != null && ring.replication("default", 0).current() == replicas));
    }

    /** Runs a CLI command and returns {@code "<exit code>: <output>"}. */
    private static String run(TestCluster cluster, String command) {
        StringWriter output = new StringWriter();
        int exitCode = Main.run(
                new PrintWriter(output),
                new PrintWriter(output),
                (command + " --http 127.0.0.1:" + cluster.node("a").httpPort()).split(" "));
        return exitCode + ": " + output;
    }
}
