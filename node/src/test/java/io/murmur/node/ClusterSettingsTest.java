package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.RespClient;
import io.murmur.node.control.ControlLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts real nodes whose configuration differs from their cluster's. */
class ClusterSettingsTest {
    @TempDir
    private Path folder = Path.of(".");

    @Test
    void rejectsRestartWithDifferentClusterWideSettings() throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of("caches", "other"), "a")) {
            String[] changes =
                    "partitions 32 hint-window 90m max-clock-drift 2s resp.cache other resp.cache-by-prefix on"
                            .split(" ");
            assertThatThrownBy(() -> cluster.start("a", changes))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll(
                            "partitions is 32 on this node but 16 in the cluster",
                            "hint-window is 90m on this node but 30m in the cluster",
                            "max-clock-drift is 2s on this node but 500ms in the cluster",
                            "resp.cache is other on this node but default in the cluster",
                            "resp.cache-by-prefix is true on this node but false in the cluster");

            Node equivalent =
                    cluster.start("a", "hint-window", "1800s", "resp.cache-by-prefix", "no", "resp.enabled", "false");
            assertThat(equivalent.awaitReady(60, TimeUnit.SECONDS)).isTrue();
        }
    }

    @Test
    void nodeWithDifferentClusterWideSettingStopsInsteadOfJoining() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a")) {
            cluster.add("b");
            CompletableFuture<String> stopped = new CompletableFuture<>();
            try (Node node = Node.start(
                    cluster.configuration("b", "partitions", "32"), (reason, cause) -> stopped.complete(reason))) {
                assertThat(stopped.get(60, TimeUnit.SECONDS)).contains("partitions is 32 on this node but 16");
                assertThat(node.readiness().notReadyReason()).contains("partitions is 32");
            }
            assertThat(Objects.requireNonNull(cluster.node("a").ringIfFormed()).participants())
                    .hasSize(1);
        }
    }

    @Test
    void nodeUsesCacheDefinitionsOfClusterAndLogsDifferences() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, Map.of("caches", "sessions"), "a", "b", "c");
                LogLines log = new LogLines(ControlLoop.class.getName())) {
            cluster.stop("c");
            Node misconfigured =
                    cluster.start("c", "caches", "default:replicas=1:ttl=1s,extra", "weight", "2", "replicas", "2");
            cluster.awaitConnected();

            assertThat(misconfigured.caches().all())
                    .containsExactlyInAnyOrderElementsOf(
                            cluster.node("a").caches().all());
            log.await("WARN", "using the cluster's settings for cache 'default'");
            log.await("WARN", "using replicas 3 from the ring instead of the configured 2");
            log.await("WARN", "ignoring the configured cache 'extra'");
            log.await("WARN", "using weight 1 from the ring instead of the configured 2");
            try (RespClient first = new RespClient(misconfigured.respPort());
                    RespClient second = new RespClient(cluster.node("a").respPort())) {
                for (int lock = 0; lock < 30; lock++) {
                    assertThat(first.run("SET lock" + lock + " 1 NX")).isEqualTo("OK");
                    assertThat(second.run("SET lock" + lock + " 2 NX")).isEqualTo("nil");
                }
                assertThat(second.run("TTL lock0")).isEqualTo("-1");
            }
        }
    }
}
