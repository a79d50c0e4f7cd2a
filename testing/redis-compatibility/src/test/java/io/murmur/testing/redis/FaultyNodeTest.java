package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.SteppedClock;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.exceptions.JedisException;

/** Verifies that clients are routed around a node that runs, but has a fault. */
@Tag("redis")
class FaultyNodeTest {

    private static final String HOST = "127.0.0.1";
    private static final int WRITES = 150;

    /** Sentinels prefer the nodes of the zone that has the master's name. */
    private static final String MASTER_A = "zone-a";

    private static final Map<String, String> PORTS = Map.of("resp.cluster-mode-port", "0", "resp.sentinel-port", "0");
    private static final String FLOOR = "storage.free-disk-floor";
    private static final String ABOVE_FREE_SPACE = "0.9";

    private final SteppedClock clock = new SteppedClock();

    /** With five nodes, other coordinators also forward writes to the faulty one. */
    @ParameterizedTest
    @CsvSource({"a b c, PT2S", "a b c d e, -PT2S"})
    void clientsLeaveNodeWithWrongClock(String names, Duration error, @TempDir Path folder) throws Exception {
        try (TestCluster cluster = new TestCluster(folder, List.of(names.split(" ")), PORTS)) {
            for (String name : names.split(" ")) {
                cluster.start(name, name.equals("a") ? clock : new SteppedClock());
            }
            cluster.awaitConnected();
            Node a = cluster.node("a");
            awaitAdvertised(cluster, a, true);
            try (RedisClusterClient jedisCluster =
                            RedisClusterClient.create(new HostAndPort(HOST, a.clusterModePort()));
                    var lettuce = io.lettuce.core.cluster.RedisClusterClient.create(
                            RedisURI.create(HOST, a.clusterModePort()));
                    var lettuceCluster = lettuce.connect();
                    RedisSentinelClient jedisSentinel = RedisSentinelClient.builder()
                            .masterName(MASTER_A)
                            .sentinels(cluster.nodes().stream()
                                    .map(node -> new HostAndPort(HOST, node.sentinelPort()))
                                    .collect(Collectors.toSet()))
                            .build();
                    RedisClient viaSentinel =
                            RedisClient.create(RedisURI.Builder.sentinel(HOST, a.sentinelPort(), MASTER_A)
                                    .build());
                    var lettuceSentinel = viaSentinel.connect();
                    MurmurClient client = cluster.client()) {
                Cache<String, String> cache = TestCluster.strings(client);
                Map<String, Consumer<String>> writers = new LinkedHashMap<>();
                writers.put("Jedis cluster", key -> jedisCluster.set(key, "value"));
                writers.put("Lettuce cluster", key -> lettuceCluster.sync().set(key, "value"));
                writers.put("Java", key -> cache.put(key, "value"));
                writers.put("Jedis Sentinel", key -> jedisSentinel.set(key, "value"));
                writers.put("Lettuce Sentinel", key -> lettuceSentinel.sync().set(key, "value"));
                writers.forEach(
                        (name, writer) -> assertThat(failures(writer)).as(name).isEmpty());

                clock.setError(error);
                Await.until(
                        "a finds its clock wrong",
                        () -> a.engine().clockStatus().isWrong());
                assertThat(failures(key -> jedisCluster.set(key, "value")))
                        .as("before gossip reports the fault")
                        .isEmpty();
                awaitAdvertised(cluster, a, false);

                // A client of the standalone port cannot be redirected. It gets one error, and is then disconnected.
                writers.forEach((name, writer) -> assertThat(failures(writer))
                        .as(name)
                        .hasSizeLessThanOrEqualTo(name.endsWith("Sentinel") ? 1 : 0));
                assertPipelineIsRedirected(a);

                clock.setError(Duration.ZERO);
                awaitAdvertised(cluster, a, true);
            }
        }
    }

    private static void assertPipelineIsRedirected(Node node) throws IOException {
        try (RespClient redis = new RespClient(node.clusterModePort())) {
            assertThat(redis.pipeline(
                            List.of(List.of("SET", "a", "1"), List.of("INCR", "a"), List.of("SET", "b", "1"))))
                    .allMatch(reply -> reply instanceof RespClient.Failure(String text) && text.startsWith("MOVED "));
        }
    }

    /** Requires root to mount a file system. */
    @Test
    void fullDiskIsAvoidedUnlessAllAreFull(@TempDir Path folder) throws Exception {
        execute("mount", "-t", "tmpfs", "-o", "size=512M", "tmpfs", folder.toString());
        Files.write(folder.resolve("ballast"), new byte[64 << 20]);
        try (TestCluster cluster = TestCluster.started(folder, PORTS, "a", "b", "c")) {
            cluster.stop("a");
            Node a = cluster.start("a", FLOOR, ABOVE_FREE_SPACE);
            Await.until(
                    "a is connected", () -> run(a.respPort(), "SET key value").equals("OK"));
            awaitAdvertised(cluster, a, false);

            for (String name : List.of("b", "c")) {
                cluster.stop(name);
                cluster.start(name, FLOOR, ABOVE_FREE_SPACE);
            }
            awaitAdvertised(cluster, a, true);
            Await.until(
                    "the error is not a redirect",
                    () -> run(a.clusterModePort(), "SET other value").contains("IOERR"));
            // The slot map is computed on request, but the decision to disconnect clients only periodically.
            Await.until("the error does not disconnect", () -> keepsConnectionAfterWrite(a));
            try (RespClient redis = new RespClient(a.respPort())) {
                assertThat(redis.run("SET other value")).contains("IOERR");
                assertThat(redis.run("GET key")).isEqualTo("\"value\"");
            }
        } finally {
            execute("umount", "--lazy", folder.toString());
        }
    }

    private static boolean keepsConnectionAfterWrite(Node node) {
        try (RespClient redis = new RespClient(node.respPort())) {
            redis.run("SET other value");
            return redis.run("PING").equals("PONG");
        } catch (IOException disconnected) {
            return false;
        }
    }

    private static void execute(String... command) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    }

    /** Waits until all nodes do, or do not, name a node as master in the slot map and as Sentinels. */
    private static void awaitAdvertised(TestCluster cluster, Node master, boolean isExpected) {
        for (Node node : cluster.nodes()) {
            Await.until(
                    node.configuration().name() + (isExpected ? " advertises" : " avoids") + " the node",
                    () -> run(node.clusterModePort(), "CLUSTER SLOTS").contains(", " + master.clusterModePort() + ",")
                                    == isExpected
                            && run(node.sentinelPort(), "SENTINEL get-master-addr-by-name " + MASTER_A)
                                            .contains("\"" + master.respPort() + "\"")
                                    == isExpected);
        }
    }

    private static List<String> failures(Consumer<String> writer) {
        List<String> failures = new ArrayList<>();
        for (int key = 0; key < WRITES; key++) {
            try {
                writer.accept("key-" + key);
            } catch (JedisException | RedisException e) {
                failures.add(e.toString());
            }
        }
        return failures;
    }

    private static String run(int port, String command) {
        try (RespClient client = new RespClient(port)) {
            return client.run(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
