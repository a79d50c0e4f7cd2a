package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Clock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies what clients and operators see when the system clocks of real nodes are wrong. */
@Timeout(180)
class WrongClockTest {

    private static final List<String> NODES = List.of("a", "b", "c");

    private final SteppedClock clock = new SteppedClock();

    @Test
    void nodeWithAWrongClockIsNotReadyUntilItIsCorrected(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = new TestCluster(folder, NODES, Map.of());
                LogLines log = new LogLines("io.murmur.engine.clock")) {
            Node a = cluster.start("a", clock);
            Node b = cluster.start("b");
            cluster.start("c");
            awaitReady(cluster);
            assertThat(execute(b, "SET lease 1 EX 3600")).isEqualTo("OK");

            clock.setError(Duration.ofHours(5));
            execute(a, "SET k stale");
            log.await("ERROR not ready", "h ahead of");
            assertThat(Http.get(a, "/health/ready").statusCode()).isEqualTo(503);
            assertThat(Http.get(a, "/health/ready").body()).contains("system clock", "NTP");
            assertThat(Http.get(b, "/health/ready").statusCode()).isEqualTo(200);
            assertThat(execute(a, "SET k stale")).contains("CLOCKDRIFT");
            assertThat(execute(a, "GET lease")).isEqualTo("\"1\"");
            try (MurmurClient client = cluster.client()) {
                for (int i = 0; i < 30; i++) {
                    TestCluster.strings(client).put("key-" + i, "value");
                }
            }

            clock.setError(Duration.ZERO);
            awaitReady(cluster);
            assertWritable(cluster);
        }
    }

    @Test
    void clusterRecoversAfterAllClocksWereAhead(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = new TestCluster(folder, NODES, Map.of())) {
            startAll(cluster);
            try (MurmurClient client = cluster.client();
                    MurmurClient other = cluster.client()) {
                Cache<String, String> cache = TestCluster.strings(client);
                cache.put("k", "before");
                TestCluster.strings(other).put("atomic", "before");

                stepAll(cluster, Duration.ofMinutes(10));
                cache.put("k", "by a client that has the old time");
                assertThat(TestCluster.strings(other).getAndPut("atomic", "after"))
                        .contains("before");
                assertWritable(cluster);

                stepAll(cluster, Duration.ZERO);
                cache.put("k", "after");
                assertWritable(cluster);
            }
            assertAbsoluteTimesAreRealTimes(cluster);

            for (String name : NODES) {
                cluster.stop(name);
            }
            startAll(cluster);
            assertWritable(cluster);
        }
    }

    private void startAll(TestCluster cluster) throws Exception {
        for (String name : NODES) {
            cluster.start(name, clock);
        }
        awaitReady(cluster);
    }

    private void stepAll(TestCluster cluster, Duration error) {
        clock.setError(error);
        List<Clock> clocks =
                cluster.nodes().stream().map(node -> node.engine().clock()).toList();
        Await.until(
                "all nodes accept the step",
                () -> clocks.stream()
                        .allMatch(nodeClock -> Math.abs(nodeClock.unixMillis() - clock.wallMillis()) < 60_000
                                && nodeClock.leadMillis() == clocks.getFirst().leadMillis()));
        awaitReady(cluster);
    }

    private static void awaitReady(TestCluster cluster) {
        for (Node node : cluster.nodes()) {
            Await.until(
                    "the node is ready", () -> Http.get(node, "/health/cluster").statusCode() == 200);
        }
    }

    private static void assertWritable(TestCluster cluster) throws IOException {
        for (Node node : cluster.nodes()) {
            assertThat(execute(node, "SET k new")).isEqualTo("OK");
            assertThat(execute(node, "GET k")).isEqualTo("\"new\"");
            assertThat(execute(node, "DEL k")).isEqualTo("1");
            assertThat(execute(node, "FLUSHALL")).isEqualTo("OK");
            assertThat(execute(node, "INCR k")).isEqualTo("1");
        }
    }

    private static void assertAbsoluteTimesAreRealTimes(TestCluster cluster) throws IOException {
        long expiry = Instant.now().getEpochSecond() + 300;
        assertThat(execute(cluster.node("a"), "SET k v EXAT " + expiry)).isEqualTo("OK");
        assertThat(execute(cluster.node("b"), "EXPIRETIME k")).isEqualTo(Long.toString(expiry));
        assertThat(Long.parseLong(execute(cluster.node("c"), "TTL k"))).isBetween(1L, 300L);
        try (MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            assertThat(cache.put("other", "v").version().writtenAt()).isBefore(Instant.ofEpochSecond(expiry));
            assertThat(cache.read("k", RequestOptions.defaults()).expiresAt()).contains(Instant.ofEpochSecond(expiry));
        }
    }

    private static String execute(Node node, String command) throws IOException {
        try (RespClient client = new RespClient(node.respPort())) {
            return client.run(command);
        }
    }
}
