package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.model.Clock;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.TestCluster;
import io.murmur.node.control.Health;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
        return Main.commandLine().setOut(writer).setErr(writer).execute(command.split(" ")) + " " + output;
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
