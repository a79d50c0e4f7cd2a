package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that each interface reports the exact number of keys, on four nodes with two shards and three replicas. */
@Timeout(120)
class KeyCountsTest {

    private static final int PARTITIONS = 16;
    private static final int SLOT = Key.of("default", "{tag}").slot();
    private static final Map<String, String> SETTINGS = Map.of(
            "shards", "2",
            "partitions", "" + PARTITIONS,
            "hints", "false",
            "storage.memtable-bytes", "64KiB",
            "storage.row-cache-bytes", "64KiB");

    @Test
    @Tag("slow")
    void countsAfterEachKindOfChange(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, SETTINGS, "a", "b", "c", "d");
                RespClient redis = new RespClient(cluster.node("a").respPort())) {
            assertThat(redis.run("FLUSHDB")).isEqualTo("OK");
            assertCounts(cluster, 0, 0);
            send(redis, 0, 4_000, number -> List.of("SET", "key:" + number, "x".repeat(100)));
            send(redis, 0, 300, number -> List.of("SET", "{tag}" + number, "x"));
            assertCounts(cluster, 4_300, 300);

            send(redis, 0, 100, number -> List.of("SET", "key:" + number, "overwritten"));
            send(redis, 100, 150, number -> List.of("DEL", "key:" + number));
            send(redis, 0, 10, number -> List.of("DEL", "{tag}" + number));
            send(redis, 0, 500, number -> List.of("HSET", "hash", "field" + number, "x".repeat(500)));
            assertCounts(cluster, 4_241, 290);

            send(redis, 10, 20, number -> List.of("PEXPIRE", "{tag}" + number, "50"));
            Await.until("the keys expire", () -> run(cluster.node("a").respPort(), "DBSIZE") == 4_231);
            assertCounts(cluster, 4_231, 280);

            cluster.stop("b");
            send(redis, 20, 50, number -> List.of("DEL", "{tag}" + number));
            send(redis, 200, 300, number -> List.of("DEL", "key:" + number));
            send(redis, 4_000, 4_100, number -> List.of("SET", "key:" + number, "new"));
            cluster.start("b");
            cluster.awaitLinks();
            assertCounts(cluster, 4_201, 250);

            assertThat(RespClusterModeTest.run(cluster.node("b").respPort(), "MULTI", "SET new x", "DBSIZE", "EXEC"))
                    .isEqualTo("[OK, 4202]");
            String countSlot = "CLUSTER COUNTKEYSINSLOT " + SLOT;
            int master = cluster.nodes().stream()
                    .map(Node::clusterModePort)
                    .filter(port -> run(port, countSlot) > 0)
                    .findAny()
                    .orElseThrow();
            assertThat(RespClusterModeTest.run(master, "MULTI", "SET {tag}new x", countSlot, "EXEC"))
                    .isEqualTo("[OK, 251]");

            assertThat(redis.run("FLUSHDB")).isEqualTo("OK");
            send(redis, 0, 5, number -> List.of("SET", "{tag}" + number, "x"));
            assertCounts(cluster, 5, 5);
        }
    }

    private static void send(RespClient redis, int from, int to, IntFunction<List<String>> command) throws IOException {
        for (int first = from; first < to; first += 100) {
            assertThat(redis.pipeline(IntStream.range(first, Math.min(to, first + 100))
                            .mapToObj(command)
                            .toList()))
                    .noneMatch(RespClient.Failure.class::isInstance);
        }
    }

    private static long run(int port, String command) {
        return Long.parseLong(RespClusterModeTest.run(port, command));
    }

    private static void assertCounts(TestCluster cluster, long keys, long inSlot) {
        Await.until(
                "all nodes have the same slot map",
                () -> cluster.nodes().stream()
                                .map(node -> RespClusterModeTest.run(node.clusterModePort(), "CLUSTER SLOTS"))
                                .distinct()
                                .count()
                        == 1);
        assertThat(sumOfMasters(cluster, "DBSIZE")).isEqualTo(keys);
        assertThat(sumOfMasters(cluster, "CLUSTER COUNTKEYSINSLOT " + SLOT)).isEqualTo(inSlot);
        for (Node node : cluster.nodes()) {
            assertThat(run(node.respPort(), "DBSIZE")).isEqualTo(keys);
            assertThat(run(node.respPort(), "EVAL return(redis.call('dbsize')) 0"))
                    .isEqualTo(keys);

            assertThat(IntStream.range(0, PARTITIONS)
                            .mapToLong(partition -> Http.getJson(node, "/caches/default/counts/" + partition)
                                    .path("keys")
                                    .asLong())
                            .sum())
                    .isEqualTo(keys);
            assertThat(Stream.of("0-2", "3-" + (PARTITIONS - 1))
                            .mapToLong(range -> Http.getJson(node, "/caches/default/counts/" + range)
                                    .path("keys")
                                    .asLong())
                            .sum())
                    .isEqualTo(keys);
        }
    }

    private static long sumOfMasters(TestCluster cluster, String command) {
        return cluster.nodes().stream()
                .mapToLong(node -> run(node.clusterModePort(), command))
                .sum();
    }
}
