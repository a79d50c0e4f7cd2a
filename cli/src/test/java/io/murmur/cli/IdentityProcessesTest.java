package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.node.IdentityTest;
import io.murmur.node.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests identity checks with real processes: a node on a copied data directory, and a node of another cluster at a dead
 * member's address.
 */
@Tag("soak")
@Timeout(180)
class IdentityProcessesTest {

    private static final Pattern REJECTION_METRIC = Pattern.compile("(?m)^murmur_cluster_mismatches_total [1-9]");

    @TempDir
    Path folder = Path.of("");

    @Test
    void copiedNodeExitsAndForeignNodeIsRejected() throws Exception {
        try (NodeProcesses cluster = AllKilledTest.cluster(folder);
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("key", "value");

            Path copies = folder.resolve("copies");
            try (NodeProcesses copy = singleNode(copies, NodeProcesses.reservePorts(1))) {
                cluster.kill(0);
                IdentityTest.copy(folder.resolve("cluster/a"), copies.resolve("a"));
                cluster.start(0);
                cluster.awaitReady(0);
                copy.start(0);

                assertThat(copy.process(0).waitFor()).isEqualTo(2);
                assertThat(Files.readString(copies.resolve("a.log"))).contains("copied from", "--replace");

                // The copy must not replace the original while the original restarts.
                cluster.kill(0);
                copy.start(0);
                assertThat(copy.process(0).waitFor()).isEqualTo(2);
                cluster.start(0);
                cluster.awaitReady(0);
            }

            cluster.kill(2);
            try (NodeProcesses foreignNode = singleNode(folder.resolve("stranger"), cluster.port(2))) {
                // An empty node founds a cluster only if no member connects to it.
                cluster.whilePaused(0, () -> cluster.whilePaused(1, () -> foreignNode.restart(0)));
                Await.until(
                        "a member rejects the foreign node",
                        () -> REJECTION_METRIC
                                .matcher(httpGet(cluster, "/metrics"))
                                .find());

                Await.until("a member reports only the second cluster", () -> {
                    String health = httpGet(cluster, "/health/cluster");
                    return health.contains("two clusters") && !health.contains("of the 3 owners");
                });

                for (int call = 0; call < 20; call++) {
                    assertThat(cache.get("key")).contains("value");
                }
                assertThat(httpGet(foreignNode, "/health/cluster")).contains("two clusters");

                cluster.kill(1);
                Await.until(
                        "the last member is not ready",
                        () -> httpGet(cluster, "/health/cluster").contains("of the 3 owners"));
            }
        }
    }

    private static NodeProcesses singleNode(Path folder, int port) throws IOException {
        NodeProcesses cluster = NodeProcesses.builder(folder, 1)
                .basePort(port)
                .settings("resp.hold-sockets=false")
                .build();
        cluster.prepareFolder();
        return cluster;
    }

    /** Returns the body of a GET request to the first node, or an empty string if the node does not respond. */
    private static String httpGet(NodeProcesses cluster, String path) {
        try {
            return Objects.requireNonNullElse(cluster.getText(0, path), "");
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
