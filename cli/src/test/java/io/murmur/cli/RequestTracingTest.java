package io.murmur.cli;

import static io.murmur.node.Http.get;
import static io.murmur.node.Http.getJson;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.Cache;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.client.RequestTrace;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.RawConnection;
import io.murmur.node.Requests;
import io.murmur.node.SharedCluster;
import io.murmur.node.SilentPeer;
import io.murmur.node.TestCluster;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests request traces in the Java client, the CLI and the HTTP endpoints, against in-process nodes. */
class RequestTracingTest {

    private static final RequestOptions TRACED = RequestOptions.defaults()
            .consistency(ConsistencyLevel.ALL)
            .traced()
            // Longer than the node's timeout, so that the node reports the timeout before the client does.
            .timeout(Duration.ofSeconds(20));

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void traceListsEachReplicaAndItsResponse() throws Exception {
        TestCluster cluster = CLUSTER.get();
        try (MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);

            RequestOptions plain = TRACED.consistency(ConsistencyLevel.THREE);

            RequestTrace put = cache.put("key", "value", plain).trace().orElseThrow();
            RequestTrace get = cache.read("key", TRACED).trace().orElseThrow();
            RequestTrace delete = cache.delete("key", plain).trace().orElseThrow();

            for (RequestTrace write : List.of(put, delete)) {
                assertThat(write.steps())
                        .extracting(RequestTrace.ReplicaRequest::response)
                        .containsOnly("held");
                assertThat(write.steps())
                        .extracting(RequestTrace.ReplicaRequest::node)
                        .containsExactlyInAnyOrder("a", "b", "c");
                assertThat(write.steps())
                        .allSatisfy(step -> assertThat(step.respondedAfter().orElseThrow())
                                .isBetween(Duration.ZERO, write.duration()));
            }
            assertThat(get.steps())
                    .extracting(RequestTrace.ReplicaRequest::response)
                    .contains("cell", "digest")
                    .hasSize(3);
            assertThat(cache.read("key").trace()).isEmpty();
            // A write at ALL uses Paxos, so its trace can also have a prepare phase.
            assertThat(cache.put("other", "value", TRACED).trace().orElseThrow().steps())
                    .filteredOn(step -> step.response().equals("held"))
                    .extracting(RequestTrace.ReplicaRequest::node)
                    .containsOnly("a", "b", "c");
        }
    }

    @Test
    void listsSlowRequestsOfAllNodesAndBothProtocolsWithoutValues() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                MurmurClient client = cluster.client();
                RespClient redis = new RespClient(cluster.node("b").respPort())) {
            redis.run("CLIENT SETNAME shop");
            redis.run("CONFIG SET slowlog-log-slower-than 0");
            cluster.node("a").slowLog().thresholdMicros(0);
            cluster.node("c").slowLog().thresholdMicros(0);
            // Spread the requests over several shards and coordinators.
            for (int i = 0; i < 20; i++) {
                TestCluster.strings(client).put("key/" + i + "?\u00fc", "a value", ConsistencyLevel.ALL);
            }
            redis.execute("HSET", "hash", "field", "a value");
            redis.run("MIGRATE host 1 key 0 1 AUTH secret");

            Node node = cluster.node("a");
            JsonNode page = getJson(node, "/requests/slow");
            assertThat(page.toString()).doesNotContain("a value");
            assertThat(page.at("/thresholdMillis").asInt(-1)).isZero();
            List<JsonNode> requests = page.at("/latestFirst").valueStream().toList();
            assertThat(requests)
                    .extracting(request -> Instant.parse(request.at("/at").asText()))
                    .isSortedAccordingTo(Comparator.reverseOrder());
            // Use a set, because the client may have hedged a slow request to a second coordinator.
            Set<String> found = new HashSet<>();
            for (JsonNode request : requests) {
                long waits = Stream.of("queue", "conflict", "disk", "replica")
                        .mapToLong(part -> request.required(part + "Micros").asLong())
                        .sum();
                assertThat(request.at("/otherMicros").asLong())
                        .isNotNegative()
                        .isEqualTo(request.at("/micros").asLong() - waits);
                if (request.at("/key").asText().startsWith("key/")) {
                    found.add(request.at("/key").asText());
                    assertThat(waits).isPositive();
                    assertThat(request.at("/protocol").asText() + " "
                                    + request.at("/command").asText())
                            .isEqualTo("java put");
                    assertThat(request.at("/client/address").asText()).startsWith("127.0.0.1:");
                    assertThat(request.at("/trace/coordinator")).isEqualTo(request.at("/node"));
                    assertThat(request.at("/trace/steps").findValuesAsText("node"))
                            .contains("a", "b", "c");
                    assertThat(getJson(node, request.at("/href").asText()).at("/key"))
                            .isEqualTo(request.at("/key"));
                }
            }
            assertThat(found).hasSize(20);
            assertThat(requests).anySatisfy(request -> {
                assertThat(Stream.of("/node", "/protocol", "/command", "/key", "/client/name")
                                .map(field -> request.at(field).asText()))
                        .containsExactly("b", "redis", "hset", "hash", "shop");
                assertThat(request.at("/diskMicros").asLong()
                                + request.at("/replicaMicros").asLong())
                        .isPositive();
            });
            assertThat(redis.run("SLOWLOG GET -1")).contains("java:put", "HSET").doesNotContain("secret");

            // A hedged request may still complete between the two reads.
            Await.until(
                    "the metric counts the slow requests",
                    () -> get(node, "/metrics")
                            .body()
                            .contains("murmur_slow_requests_total "
                                    + (double) node.slowLog().total() + "\n"));
        }
    }

    @Test
    void listsRequestAsInFlightUntilLastReplicaResponds() throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of("timeouts.write", "5m"), "a", "b");
                SilentPeer peer = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a");
            peer.awaitReachedBy(node);
            try (RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
                client.send(Requests.putWithoutDeadline(1, "key"));

                AtomicReference<JsonNode> seen = new AtomicReference<>();
                Await.until("the request is in flight and the coordinator's replica has replied", () -> {
                    seen.set(getJson(node, "/requests"));
                    return seen.get().at("/inFlight").asInt() == 1
                            && steps(seen.get().at("/oldestFirst/0")).contains("a promised");
                });
                JsonNode request = seen.get().at("/oldestFirst/0");
                assertThat(request.at("/outcome").asText()).isEqualTo("in-flight");
                assertThat(request.at("/key").asText()).isEqualTo("key");
                assertThat(steps(request)).contains("b none").isSubsetOf("a promised", "a none", "b none", "b timeout");

                peer.rejectWrites();
                client.receive();
                assertThat(getJson(node, "/requests").at("/inFlight").asInt()).isZero();
            }
        }
    }

    @Test
    @Tag("slow")
    void reportsUnresponsiveReplicaInTimeoutTrace() throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of(), "a", "b");
                SilentPeer peer = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a", "timeouts.write", "100ms");
            peer.awaitReachedBy(node);
            try (RawConnection client = RawConnection.connectAsClient(cluster.port("a"))) {
                client.send(Requests.putWithoutDeadline(1, "key"));
                client.receive();

                JsonNode completed = getJson(node, "/requests/slow").at("/latestFirst/0/trace");
                assertThat(completed.at("/outcome").asText()).isEqualTo("timeout");
                assertThat(completed.at("/steps").findValuesAsText("response")).contains("timeout");
                assertThat(getJson(node, "/requests").at("/inFlight").asInt()).isZero();
            }

            // A client retries until its own timeout. If the machine stalls for that long, the client has no trace from
            // the node, and the request is repeated.
            try (MurmurClient client = cluster.client()) {
                RequestOptions brief = TRACED.timeout(Duration.ofMillis(600));
                Await.until(
                        "the exception has a trace with the timeout",
                        () -> catchThrowableOfType(
                                        MurmurException.class,
                                        () -> TestCluster.strings(client).put("key", "value", brief))
                                .trace()
                                .stream()
                                .flatMap(trace -> trace.steps().stream())
                                .anyMatch(step -> step.response().equals("timeout")));
            }
            Pattern traced = Pattern.compile("put at ALL .*: timeout after(?s:.*)b +(accept|prepare) .* timeout");
            Await.until("the command prints a trace with the timeout", () -> {
                StringWriter err = new StringWriter();
                assertThat(runCli(err, cluster, "put", "key", "value", "--level", "ALL", "--timeout", "600", "--trace"))
                        .isNotZero();
                return traced.matcher(err.toString()).find();
            });
        }
    }

    private static List<String> steps(JsonNode request) {
        return request.at("/steps")
                .valueStream()
                .map(step ->
                        step.at("/node").asText() + " " + step.at("/response").asText())
                .filter(step -> !step.contains("hint"))
                .toList();
    }

    private static int runCli(StringWriter err, TestCluster cluster, String... words) {
        String[] all = Arrays.copyOf(words, words.length + 2);
        all[words.length] = "--node";
        all[words.length + 1] = "127.0.0.1:" + cluster.port("a");
        return Main.run(new PrintWriter(new StringWriter()), new PrintWriter(err), all);
    }

    @Test
    void keyEndpointTracesReadOnRequest() throws Exception {
        TestCluster cluster = CLUSTER.get();
        try (MurmurClient client = cluster.client()) {
            TestCluster.strings(client).put("key", "a value", ConsistencyLevel.THREE);
            Node node = cluster.node("b");

            assertThat(getJson(node, "/keys/default/key").has("trace")).isFalse();
            assertThat(getJson(node, "/keys/default/key?trace=0").has("trace")).isFalse();
            JsonNode page = getJson(node, "/keys/default/key?trace=1");
            assertThat(page.at("/copies")).hasSize(3);
            assertThat(page.at("/trace/kind").asText()).isEqualTo("get");
            assertThat(page.at("/trace/coordinator").asText()).isEqualTo("b");
            assertThat(page.at("/trace/level").asText()).isEqualTo("QUORUM");
            assertThat(page.at("/trace/outcome").asText()).isEqualTo("done");
            // A slow replica is hedged, so only a read of all replicas has the same steps each time.
            assertThat(page.at("/trace/steps").findValuesAsText("response"))
                    .filteredOn(Set.of("cell", "digest")::contains)
                    .hasSizeBetween(2, 3);
            assertThat(page.toString()).doesNotContain("a value");
            JsonNode one = getJson(node, "/keys/default/key?trace=1&level=one").at("/trace");
            assertThat(one.at("/level").asText()).isEqualTo("ONE");
            assertThat(one.at("/steps").findValuesAsText("response"))
                    .contains("cell")
                    .doesNotContain("digest");
            JsonNode all = getJson(node, "/keys/default/key?trace=1&level=all").at("/trace");
            assertThat(all.at("/level").asText()).isEqualTo("ALL");
            assertThat(all.at("/steps").findValuesAsText("response"))
                    .containsExactlyInAnyOrder("cell", "digest", "digest");

            StringWriter err = new StringWriter();
            assertThat(runCli(err, cluster, "get", "key", "--timeout", "20000", "--trace"))
                    .isZero();
            assertThat(err.toString())
                    .containsPattern("get at \\w+ via [abc], .*: succeeded on \\d replicas? after \\d+\\.\\d{3} ms");
            assertThat(runCli(new StringWriter(), cluster, "delete", "key", "--timeout", "20000"))
                    .isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "trace=2, 1 is for a trace",
        "trace=1&level=SOME, unknown level",
        "trace=1&level=ANY, ANY is for writes",
        "trace=1&level=4, the cache has only 3"
    })
    void rejectsInvalidTraceParameters(String query, String remedy) throws Exception {
        TestCluster cluster = CLUSTER.get();
        HttpResponse<String> response = get(cluster.node("a"), "/keys/default/key?" + query);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains(remedy);
    }
}
