package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.murmur.engine.EngineShard;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Cell;
import io.murmur.model.Clock;
import io.murmur.model.Key;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.node.control.Health;
import io.murmur.spi.Storage;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests readiness, cluster health and the check before stopping a node. */
class HealthTest {

    private static int status(Node node, String check) {
        return Http.get(node, "/health/" + check).statusCode();
    }

    /** Runs {@code murmur status}, and returns its exit code followed by its output. */
    private static String runStatus(Node node, String options) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        String command = "status --http 127.0.0.1:" + node.httpPort() + " " + options;
        return Main.run(writer, writer, command.split(" ")) + " " + output;
    }

    @Test
    void nodeStaysReadyWhileClusterDegrades(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Node a = cluster.node("a");
            Await.until("any node may stop", () -> runStatus(a, "").contains("Safe to stop, one at a time: a, b, c"));
            assertThat(status(a, "safe-to-stop")).isEqualTo(200);
            assertThat(runStatus(a, "--safe-to-stop c")).startsWith("0 Safe to stop c");
            assertThat(runStatus(a, "--safe-to-stop x")).startsWith("1 status: there is no node 'x'");

            cluster.stop("b");
            Await.until("a is needed", () -> status(a, "safe-to-stop") == 503);
            assertThat(runStatus(a, "--safe-to-stop c --wait 1ms"))
                    .startsWith("1 ")
                    .contains("timed out after 1ms");
            assertThat(runStatus(a, "--wait soon")).startsWith("2 --wait is 'soon'");
            assertThat(status(a, "cluster")).isEqualTo(200);
            assertThat(runStatus(a, "--safe-to-stop c"))
                    .startsWith("4 Not safe to stop c")
                    .contains("first restore b");

            cluster.stop("c");
            Await.until("the quorums are lost", () -> status(a, "cluster") == 503);
            assertThat(Http.get(a, "/health/cluster").body()).contains("of the 3 owners of partition");
            assertThat(status(a, "ready")).isEqualTo(200);
            assertThat(Http.get(a, "/metrics").body().lines())
                    .contains(
                            "murmur_ready 1.0",
                            "murmur_safe_to_stop 0.0",
                            "murmur_partitions_unavailable 16.0",
                            "murmur_partitions_under_replicated 16.0",
                            "murmur_members_unreachable 2.0",
                            "murmur_ring_quorum 0.0");

            Node b = cluster.start("b");
            Await.until("b is ready although c is down", () -> status(b, "ready") == 200);
            Await.until("the quorums are back", () -> status(a, "cluster") == 200);
        }
    }

    @Test
    @Tag("slow")
    void memberMustAnswerItsPeersButNeedsNoHttpPort(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Node a = cluster.node("a");
            assertThat(runStatus(a, "--safe-to-stop c --wait 40s")).startsWith("0 ");
            Node b = cluster.node("b");

            CompletableFuture<Boolean> resumed = new CompletableFuture<>();
            try {
                b.httpWorker().execute(resumed::join);
                assertThat(runStatus(a, "--safe-to-stop c")).startsWith("0 Safe to stop c");

                CompletableFuture<Boolean> paused = b.engine().queryCluster(view -> resumed.join());
                assertThat(Http.get(a, "/health/safe-to-stop").body()).contains("first restore b (b does not answer)");
                assertThat(paused).isNotDone();
            } finally {
                resumed.complete(true);
            }
        }
    }

    /** Requires root to mount and freeze a file system. */
    @Test
    @Tag("slow")
    void idleNodeWhoseDiskHangsIsNotReadyAndNotCountedOn(@TempDir Path folder) throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may mount file systems");
        String image = folder.resolve("b.image").toString();
        String mount = Files.createDirectory(folder.resolve("b")).toString();
        FullDiskTest.run("mkfs.ext4", "-q", image, "64M");
        FullDiskTest.run("mount", "-o", "loop", image, mount);
        try (TestCluster cluster = TestCluster.started(folder, Map.of("resp.cluster-mode-port", "0"), "a", "b", "c")) {
            Node a = cluster.node("a");
            Node b = cluster.node("b");
            Await.until("b is ready", () -> status(b, "ready") == 200);

            FullDiskTest.run("fsfreeze", "--freeze", mount);
            try {
                Await.until("b is not ready", () -> status(b, "ready") == 503);
                assertThat(Http.get(b, "/health/ready").body()).contains("the disk has not completed a write");
                Await.until("a is needed", () -> status(a, "safe-to-stop") == 503);
                assertThat(runStatus(a, "--safe-to-stop c"))
                        .startsWith("4 Not safe to stop c")
                        .contains("b is not ready");
                assertThat(runStatus(a, "--safe-to-stop b")).startsWith("0 Safe to stop b");
                try (RespClient redis = new RespClient(a.clusterModePort())) {
                    assertThat(redis.run("CLUSTER SLOTS"))
                            .contains(", " + a.clusterModePort() + ",")
                            .doesNotContain(", " + b.clusterModePort() + ",");
                }
                // The disk may be merely slow, so b still gets requests.
                assertThat(a.engine().isDown(b.self())).isFalse();
            } finally {
                FullDiskTest.run("fsfreeze", "--unfreeze", mount);
            }
            Await.until("c may stop", () -> runStatus(a, "--safe-to-stop c").startsWith("0 "));
        } finally {
            FullDiskTest.run("umount", "--lazy", mount);
        }
    }

    /** A restart of the other nodes also erases their knowledge that c has missed writes. */
    @ParameterizedTest
    @ValueSource(strings = {"c", "a b c"})
    @Tag("slow")
    void replicationIsCompleteOnlyAfterRepairIfThereAreNoHints(String restarted, @TempDir Path folder)
            throws Exception {
        try (TestCluster cluster =
                TestCluster.started(folder, Map.of("hints", "false", "repair-interval", "6s"), "a", "b", "c")) {
            Await.until(
                    "a new cluster is complete",
                    () -> runStatus(cluster.node("a"), "").contains("Replication: complete"));
            cluster.stop("c");
            try (RespClient redis = new RespClient(cluster.node("a").respPort())) {
                for (int key = 0; key < 50; key++) {
                    assertThat(redis.run("SET key-" + key + " value")).isEqualTo("OK");
                }
            }
            List<String> names = List.of(restarted.split(" "));
            for (String name : names.subList(0, names.size() - 1)) {
                cluster.stop(name);
            }
            for (String name : names) {
                cluster.start(name);
            }

            Await.until(
                    "replication is complete",
                    () -> cluster.nodes().stream()
                            .anyMatch(node -> runStatus(node, "").contains("Replication: complete")));

            assertThat(IntStream.range(0, 50).mapToObj(key -> Key.of("default", "key-" + key)))
                    .allMatch(key -> isStored(cluster.node("c"), key));
        }
    }

    private static boolean isStored(Node node, Key key) {
        EngineShard shard = node.engine().shards().get(node.shardOfSlot(key.slot()));
        CompletableFuture<Storage.ReadOutcome> read = new CompletableFuture<>();
        shard.loop().execute(() -> node.engine().store().shard(shard.index()).read(key, read::complete));
        return read.join() instanceof Storage.ReadOutcome.Found found && found.cell() instanceof Cell.Live;
    }

    @Test
    void restartedNodeWaitsForConnectionsButNotForever(@TempDir Path folder) throws Exception {
        AtomicLong nanos = new AtomicLong(System.nanoTime());
        long offsetMillis = System.currentTimeMillis() - nanos.get() / 1_000_000;
        Clock clock = new Clock() {
            @Override
            public long wallMillis() {
                return offsetMillis + nanos.get() / 1_000_000;
            }

            @Override
            public long monotonicNanos() {
                return nanos.get();
            }
        };
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of(), "a", "b")) {
            Node a = cluster.start("a", clock);
            assertThat(a.readiness().health(Health::isConnecting).join()).isTrue();
            assertThat(status(a, "ready")).isEqualTo(503);

            Await.until("a is ready without b", () -> {
                nanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(200));
                return status(a, "ready") == 200;
            });
        }
    }
}
