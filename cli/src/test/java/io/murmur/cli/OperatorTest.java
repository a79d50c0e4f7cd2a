package io.murmur.cli;

import static io.murmur.node.Http.getJson;
import static io.murmur.node.Http.json;
import static io.murmur.node.Http.request;
import static io.murmur.node.Http.send;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.model.ring.Ring;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.SharedCluster;
import io.murmur.node.TestCluster;
import io.murmur.node.http.CapturedLog;
import io.murmur.node.http.HttpServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the cluster administration commands and their HTTP endpoints against in-process nodes. */
class OperatorTest {

    @RegisterExtension
    static final SharedCluster ONE_NODE = new SharedCluster("a");

    @TempDir
    private Path folder = Path.of(".");

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    /** Runs a CLI command and returns its exit code. */
    private int runCli(Node node, String... words) {
        String[] all = Arrays.copyOf(words, words.length + 2);
        all[words.length] = "--http";
        all[words.length + 1] = "127.0.0.1:" + node.httpPort();
        return Main.run(new PrintWriter(out), new PrintWriter(err), all);
    }

    /** Reads the ring from the control loop, as the endpoints do. Other threads may see a completed change later. */
    private static Ring ring(Node node) {
        return Objects.requireNonNull(
                node.engine().queryCluster(view -> view).join().ring());
    }

    private static void awaitMembers(Node node, int members) {
        Await.until(
                members + " members, and no change in progress",
                () -> ring(node).transition() == null && ring(node).members().size() == members);
    }

    private static String stateOf(Node observer, String name) {
        try {
            return StreamSupport.stream(
                            getJson(observer, "/cluster").path("nodes").spliterator(), false)
                    .filter(node -> node.path("name").asText().equals(name))
                    .map(node -> node.path("state").asText())
                    .findFirst()
                    .orElse("unknown");
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void statusShowsEveryNodeWithItsStateAndShare() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Node a = cluster.node("a");
            Node c = cluster.node("c");
            Await.until(
                    "the nodes see each other alive",
                    () -> stateOf(a, "c").equals("alive") && stateOf(c, "a").equals("alive"));
            cluster.stop("c");
            Await.until("c is known to have stopped", () -> stateOf(a, "c").equals("stopped"));
            Await.until("b is alive", () -> stateOf(a, "b").equals("alive"));

            assertThat(runCli(a, "status")).isZero();

            List<String> lines = out.toString().lines().toList();
            assertThat(lines.get(0)).isEqualTo("Cluster 'murmur' as seen by 'a', ring epoch 1");
            assertThat(lines).anyMatch(line -> line.matches("a +alive +member .* 33\\.3 % .*"));
            assertThat(lines).anyMatch(line -> line.matches("b +alive +member .* 33\\.3 % .*"));
            assertThat(lines).anyMatch(line -> line.matches("c +stopped +member .* 33\\.3 % .*"));
            assertThat(lines)
                    .contains("Replication: degraded")
                    .anyMatch(line -> line.matches("All keys can still be read.*Not responding: c"));
        }
    }

    @Test
    void nodeJoinsMovesAndLeaves() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b")) {
            Node a = cluster.node("a");
            cluster.add("d");
            Node d = cluster.start("d");
            awaitMembers(a, 3);

            assertThat(runCli(a, "ring", "move", "d", "--zone", "attic", "--weight", "2"))
                    .isZero();
            assertThat(out.toString()).startsWith("'d' moves to zone attic, weight 2 (ring epoch ");
            assertThat(Objects.requireNonNull(ring(a).member(d.self())).zone()).isEqualTo("attic");

            assertThat(runCli(a, "ring", "leave", "d")).isEqualTo(1);
            assertThat(err.toString())
                    .contains("nothing was changed", "no quorum for 16 of 16 partitions of caches 'default'");
            assertThat(runCli(a, "ring", "leave", "d", "--accept-risk")).isZero();
            assertThat(out.toString()).contains("'d' leaves (ring epoch ").contains("done in ");
            assertThat(ring(a).members()).hasSize(2);
            Await.until(
                    "d reports that it has left",
                    () -> String.valueOf(d.readiness().notReadyReason()).contains("has left the ring"));

            assertThat(runCli(a, "ring", "show", "--partitions")).isZero();
            assertThat(out.toString()).containsPattern("0-15 +(a b|b a)");
        }
    }

    @Test
    void abortCancelsStalledJoin() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b")) {
            Node a = cluster.node("a");
            try (MurmurClient client = cluster.client()) {
                for (int key = 0; key < 100; key++) {
                    TestCluster.strings(client).put("key-" + key, "x".repeat(40_000));
                }
            }
            cluster.add("d");
            // Throttle streaming so that the join takes a minute.
            Node d = cluster.start("d", "streaming-rate", "64KiB");
            Await.until("the join starts", () -> ring(a).transition() != null);
            // Wait until d and b know of the join. If they first saw the ring after the abort, d would ask to join
            // again, or b would act on d's earlier request.
            Await.until("d knows that it joins", () -> d.ringIfFormed() != null && ring(d).transition() != null);
            Await.until("b knows of the join", () -> ring(cluster.node("b")).transition() != null);

            assertThat(runCli(a, "ring", "leave", "b")).isEqualTo(1);
            assertThat(err.toString())
                    .contains("another change is in progress: 'd' joins")
                    .contains("abort");
            assertThat(runCli(a, "status")).isZero();
            assertThat(out.toString()).contains("In progress: 'd' joins; ");

            // Stop d so that a delayed message cannot restart the join.
            cluster.stop("d");
            assertThat(runCli(a, "ring", "abort")).isZero();
            assertThat(ring(a).members()).hasSize(2);
            assertThat(ring(a).transition()).isNull();
            assertThat(getJson(a, "/cluster")
                            .path("lastChange")
                            .path("completed")
                            .asBoolean(true))
                    .isFalse();
        }
    }

    @Test
    void removingLiveMemberRequiresForce() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Node a = cluster.node("a");
            assertThat(runCli(a, "ring", "remove", "c"))
                    .as("removal without force, even before gossip from c")
                    .isEqualTo(1);
            assertThat(err.toString())
                    .contains("use 'ring leave', which preserves its data, or force the removal with");

            assertThat(runCli(a, "ring", "remove", "c", "--even-if-alive", "--accept-risk"))
                    .isZero();

            assertThat(out.toString()).contains("'c' is removed (ring epoch ");
            assertThat(ring(a).members()).hasSize(2);
        }
    }

    @Test
    void reportsUnknownNodeAndAbsentRingChange() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a")) {
            Node a = cluster.node("a");

            assertThat(runCli(a, "ring", "leave", "zz")).isEqualTo(1);
            assertThat(err.toString()).contains("'zz' matches no member; candidates: a");
            assertThat(runCli(a, "ring", "abort")).isEqualTo(1);
            assertThat(err.toString()).contains("no ring change is in progress");
            assertThat(runCli(a, "ring", "watch")).isZero();
            assertThat(out.toString()).contains("no ring change is in progress");
            int http = a.httpPort();
            cluster.stop("a");
            assertThat(Main.run(new PrintWriter(out), new PrintWriter(err), "status", "--http", "127.0.0.1:" + http))
                    .isEqualTo(1);
            assertThat(err.toString()).contains("connection refused");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{ | invalid JSON, at line 1",
                "[1] | expected a JSON object",
                "{\"change\": \"fly\"} | 'fly' is not a valid change; expected leave, remove, replace, move, replicas or abort",
                "{\"node\": \"a\"} | \"change\" is missing",
                "{\"change\": \"leave\"} | 'leave' needs \"node\"",
                "{\"change\": \"leave\", \"nodes\": \"a\"} | 'leave' takes no \"nodes\"; it takes node",
                "{\"change\": \"move\", \"node\": \"a\"} | 'move' needs a zone, a weight, or both",
                "{\"change\": \"move\", \"node\": \"a\", \"weight\": 0} | the weight must be an integer from 1 to 1000",
                "{\"change\": \"replace\", \"node\": \"a\", \"by\":"
                        + " \"x\"} | 'a' is alive: only a dead member can be replaced",
            })
    void rejectsInvalidRingChange(String body, String reason) throws Exception {
        TestCluster cluster = ONE_NODE.get();
        HttpResponse<String> response = post(cluster.node("a"), body, "application/json");

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(json(response).path("error").asText()).contains(reason);
        assertThat(ring(cluster.node("a")).epoch()).isEqualTo(1);
    }

    /** Prevents CSRF: any web page can POST plain text to a local port. */
    @Test
    void ringChangeRequiresJsonContentType() throws Exception {
        TestCluster cluster = ONE_NODE.get();
        assertThat(post(cluster.node("a"), "{\"change\": \"abort\"}", "text/plain")
                        .statusCode())
                .isEqualTo(415);
    }

    @Test
    void rejectsAndLogsRingChangeWithoutToken() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a");
                CapturedLog logged = new CapturedLog(HttpServer.class)) {
            Node a = cluster.node("a");
            HttpResponse<String> response = send(request(a, "/ring/changes")
                    .header("Content-Type", "application/json")
                    .POST(BodyPublishers.ofString("{\"change\": \"abort\"}"))
                    .build());

            assertThat(response.statusCode()).isEqualTo(401);
            assertThat(response.headers().firstValue("www-authenticate")).contains("Bearer realm=\"murmur\"");
            assertThat(json(response).path("error").asText())
                    .contains("changes and cache values require the token")
                    .contains(folder.toAbsolutePath() + "/a/http-token");
            assertThat(logged.lines()).anyMatch(line -> line.contains("401 to POST /ring/changes"));
            assertThat(runCli(a, "ring", "abort", "--token", "not-the-token")).isEqualTo(1);
            assertThat(err.toString()).contains("invalid token");
        }
    }

    @Test
    void cliRequiresConfiguredToken() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), Map.of("http.token", "very-secret"))) {
            Node a = cluster.start("a");
            cluster.awaitConnected();

            assertThat(runCli(a, "ring", "leave", "zz")).isEqualTo(1);
            assertThat(err.toString())
                    .contains("the token of node 'a' is configured by the setting"
                            + " http.token (from the command line); pass the token"
                            + " with --token-file FILE, --token TOKEN or MURMUR_HTTP_TOKEN");
            assertThat(runCli(a, "ring", "leave", "zz", "--token", "very-secret"))
                    .isEqualTo(1);
            assertThat(err.toString()).contains("'zz' matches no member; candidates: a");
        }
    }

    private static HttpResponse<String> post(Node node, String body, String runCli) throws Exception {
        return Http.post(node, "/ring/changes", body, runCli);
    }

    @Test
    void gossipEndpointShowsKnownNodes() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b")) {
            Node a = cluster.node("a");
            Await.until("b is alive", () -> stateOf(a, "b").equals("alive"));

            JsonNode gossip = getJson(a, "/gossip");

            assertThat(gossip.toString())
                    .contains(cluster.node("b").self().toString())
                    .contains("generation")
                    .contains("phi");
            assertThat(getJson(a, "/ring").path("members")).hasSize(2);

            cluster.stop("b");
            Await.until("b is down", () -> stateOf(a, "b").matches("stopped|dead"));
            assertThat(getJson(a, "/gossip").findValuesAsText("state"))
                    .containsExactlyInAnyOrder("alive", stateOf(a, "b"));
        }
    }
}
