package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.model.NodeId;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.RawConnection;
import io.murmur.node.TestCluster;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.protocol.Handshake;
import io.murmur.spi.Fatal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code murmur ring recover} against in-process nodes. */
class RecoverTest {

    @Test
    void removesLostRegionAndFencesItsNodes(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = new TestCluster(folder, List.of("e1", "w1", "w2"), Map.of())) {
            Node survivor = cluster.start("e1", "region", "east");
            cluster.start("w1", "region", "west");
            cluster.start("w2", "region", "west");
            cluster.awaitConnected();
            try (MurmurClient client = cluster.client()) {
                Cache<String, String> cache = TestCluster.strings(client);
                cache.put("key", "value", ConsistencyLevel.ALL);
                assertRejections(survivor);
                for (String name : List.of("w1", "w2")) {
                    NodeId id = cluster.node(name).self();
                    cluster.stop(name);
                    Await.until(
                            name + " is dead",
                            () -> survivor.engine()
                                    .queryCluster(view -> view.isDead(id))
                                    .join());
                }

                String dryRun = recover(survivor, 0, "--region west");
                assertThat(dryRun)
                        .contains("w1, w2 (2 of 3 voters)", "fencing tokens")
                        .containsPattern("16 +16 +0 +default");
                assertThat(Http.getJson(survivor, "/ring").path("fenced")).isEmpty();
                String confirmed = "--region west "
                        + dryRun.substring(dryRun.indexOf("--confirm")).strip();
                assertThat(recover(survivor, 0, confirmed)).contains("the fenced nodes are removed", "done in");
                assertThat(recover(survivor, 0, confirmed)).contains("are fenced and removed");

                assertReturningNodeStops(cluster.configuration("w1", "region", "west"));
                assertFencedSeedCannotStop(survivor, cluster.port("w2"));
                assertThat(cache.get("key", ConsistencyLevel.ALL)).contains("value");
                assertThat(Http.getJson(survivor, "/ring").path("fenced")).hasSize(2);
            }
        }
    }

    private static void assertRejections(Node node) throws Exception {
        assertThat(recover(node, 1, "--region west")).contains("has not declared 'w1', 'w2' dead");
        assertThat(recover(node, 1, "--region east")).contains("not a survivor");
        assertThat(recover(node, 1, "--region north")).contains("not among the ring's regions: east, west");
        assertThat(recover(node, 1, "--node w1")).contains("use 'ring remove'");
        assertThat(recover(node, 1, "--region west --confirm yes")).contains("code does not match");
        assertThat(recover(node, 2, "--no-wait")).contains("--region or --node");
        for (String body : List.of("{", "[1]", "{}", "{\"region\": [\"west\"]}", "{\"regions\": \"west\"}")) {
            assertThat(Http.post(node, "/ring/recovery", body, "application/json")
                            .statusCode())
                    .as(body)
                    .isEqualTo(400);
        }
    }

    private static void assertReturningNodeStops(NodeConfiguration configuration) throws IOException {
        CompletableFuture<String> stopped = new CompletableFuture<>();
        Fatal fatal = (reason, cause) -> stopped.complete(reason);
        try (Node returned = Node.start(configuration, fatal)) {
            Await.until("the fenced node stops", stopped::isDone);
            assertThat(stopped.join()).contains("this node is fenced", "empty data directory");
            assertThat(Objects.requireNonNull(returned.ringIfFormed()).fenced()).isEmpty();
        }
        assertThatThrownBy(() -> Node.start(configuration, fatal)).hasMessage(stopped.join());
    }

    private static void assertFencedSeedCannotStop(Node survivor, int port) throws IOException {
        try (ServerSocket seed = new ServerSocket(port, 0, InetAddress.getLoopbackAddress())) {
            // The second connection shows that the survivor has handled the first rejection.
            for (int attempt = 0; attempt < 2; attempt++) {
                try (RawConnection connection = new RawConnection(seed.accept())) {
                    connection.receive();
                    connection.send(new Handshake.Rejected("a copy", Handshake.Cause.COPIED_IDENTITY));
                }
            }
        }
        assertThat(survivor.control().notServingReason()).isNull();
    }

    /** Runs the command, verifies its exit code, and returns its output. */
    private static String recover(Node node, int exitCode, String options) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        String command = "ring recover " + options + " --http 127.0.0.1:" + node.httpPort();
        int actual = Main.run(writer, writer, command.split(" "));
        assertThat(actual).as("%s", output).isEqualTo(exitCode);
        return output.toString();
    }
}
