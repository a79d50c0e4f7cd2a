package io.murmur.node;

import static io.murmur.node.Http.get;
import static io.murmur.node.Http.page;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.BlockingCache;
import io.murmur.client.CallOptions;
import io.murmur.client.CallTrace;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an operator and a caller are told about single calls, on nodes in this process. */
class RequestPagesTest {

    private static final CallOptions TRACED = CallOptions.at(ConsistencyLevel.ALL)
            .withTrace(true)
            // Longer than the node is patient, so that it is the node that tells of the timeout, and not the client.
            .withTimeout(Duration.ofSeconds(20));
    private static final String ALL_ARE_SLOW = "slow-request-threshold";

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void aCallerIsToldWhoWasAskedAndWhatEachAnswered() throws Exception {
        TestCluster cluster = CLUSTER.get();
        try (MurmurClient client = cluster.client()) {
            BlockingCache<String, String> cache = TestCluster.strings(client);

            CallTrace put = cache.put("key", "value", TRACED).trace().orElseThrow();
            CallTrace get = cache.read("key", TRACED).trace().orElseThrow();
            CallTrace delete = cache.delete("key", TRACED).trace().orElseThrow();

            for (CallTrace write : List.of(put, delete)) {
                assertThat(write.steps()).extracting(CallTrace.Step::answer).containsOnly("held");
                assertThat(write.steps()).extracting(CallTrace.Step::node).containsExactlyInAnyOrder("a", "b", "c");
                assertThat(write.steps())
                        .allSatisfy(step ->
                                assertThat(step.answeredAfter().orElseThrow()).isBetween(Duration.ZERO, write.took()));
            }
            assertThat(get.steps())
                    .extracting(CallTrace.Step::answer)
                    .contains("cell", "digest")
                    .hasSize(3);
            assertThat(cache.read("key").trace()).isEmpty();
        }
    }

    @Test
    void theLastSlowCallsAreOnAPageWithoutTheirValues() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, Map.of(ALL_ARE_SLOW, "0ms"), "a", "b", "c");
                MurmurClient client = cluster.client()) {
            // Of several shards, of several coordinators.
            for (int i = 0; i < 20; i++) {
                TestCluster.strings(client)
                        .put("key/" + i + "?\u00fc", "a value", CallOptions.at(ConsistencyLevel.ALL));
            }

            // A client that has waited for long has asked another coordinator for the same.
            Set<String> found = new HashSet<>();
            for (String name : List.of("a", "b", "c")) {
                Node node = cluster.node(name);
                String text = get(node, "/requests/slow").body();
                assertThat(text).doesNotContain("a value");
                JsonNode page = page(node, "/requests/slow");
                assertThat(page.at("/thresholdMillis").asInt()).isZero();
                long before = Long.MAX_VALUE;
                for (JsonNode call : page.at("/latestFirst")) {
                    long ended = Instant.parse(call.at("/started").asText()).toEpochMilli()
                            + call.at("/micros").asLong() / 1000;
                    assertThat(ended).isLessThanOrEqualTo(before);
                    before = ended;
                    if (call.at("/key").asText().startsWith("key/")) {
                        found.add(call.at("/key").asText());
                        assertThat(call.at("/coordinator").asText()).isEqualTo(name);
                        assertThat(call.at("/level").asText()).isEqualTo("ALL");
                        assertThat(call.at("/steps").findValuesAsText("node")).containsExactlyInAnyOrder("a", "b", "c");
                        assertThat(call.at("/steps").findValuesAsText("answer")).containsOnly("held");
                        assertThat(page(node, call.at("/page").asText()).at("/key"))
                                .isEqualTo(call.at("/key"));
                    }
                }
                // A hedged request may still complete between the two reads.
                Await.until("the metric and the page have the same count", () -> {
                    long count = page(node, "/requests/slow").at("/sinceStart").asLong();
                    return get(node, "/metrics").body().contains("murmur_slow_requests_total " + (double) count + "\n");
                });
            }
            assertThat(found).hasSize(20);
        }
    }

    @Test
    void listsARequestAsInFlightUntilItsLastReplicaAnswers() throws Exception {
        try (TestCluster cluster = TestCluster.founded(folder, Map.of("timeouts.write", "5m"), "a", "b");
                SilentPeer peer = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a");
            peer.awaitReachedBy(node);
            try (RawConnection client = RawConnection.greeted(cluster.port("a"))) {
                client.send(Requests.putWithoutDeadline(1, "key"));

                AtomicReference<JsonNode> seen = new AtomicReference<>();
                Await.until("the request is in flight and the coordinator's copy is durable", () -> {
                    seen.set(page(node, "/requests"));
                    return seen.get().at("/underway").asInt() == 1
                            && steps(seen.get().at("/oldestFirst/0")).contains("a held");
                });
                JsonNode call = seen.get().at("/oldestFirst/0");
                assertThat(call.at("/outcome").asText()).isEqualTo("underway");
                assertThat(call.at("/key").asText()).isEqualTo("key");
                assertThat(steps(call)).containsExactlyInAnyOrder("a held", "b none");

                peer.refuseWrites();
                client.receive();
                assertThat(page(node, "/requests").at("/underway").asInt()).isZero();
            }
        }
    }

    @Test
    void reportsATimeoutWithTheSilentReplicaOnThePageAndInTraces() throws Exception {
        try (TestCluster cluster = TestCluster.founded(folder, Map.of(), "a", "b");
                SilentPeer peer = new SilentPeer("b", cluster.identity("b"), cluster.port("b"))) {
            Node node = cluster.start("a", "timeouts.write", "100ms");
            peer.awaitReachedBy(node);
            try (RawConnection client = RawConnection.greeted(cluster.port("a"))) {
                client.send(Requests.putWithoutDeadline(1, "key"));
                client.receive();

                JsonNode over = page(node, "/requests/slow").at("/latestFirst/0");
                assertThat(over.at("/outcome").asText()).isEqualTo("timeout");
                assertThat(over.at("/steps").findValuesAsText("answer")).contains("timeout");
                assertThat(page(node, "/requests").at("/underway").asInt()).isZero();
            }

            // A client retries until its own timeout. If the machine stalls for that long, the client has no trace from
            // the node, and the request is repeated.
            try (MurmurClient client = cluster.client()) {
                CallOptions brief = TRACED.withTimeout(Duration.ofMillis(600));
                Await.until(
                        "the exception has a trace with the timeout",
                        () -> catchThrowableOfType(
                                        MurmurException.class,
                                        () -> TestCluster.strings(client).put("key", "value", brief))
                                .trace()
                                .stream()
                                .flatMap(trace -> trace.steps().stream())
                                .anyMatch(step -> step.answer().equals("timeout")));
            }
            Pattern traced = Pattern.compile("put at ALL .*: timeout after(?s:.*)b +write .* timeout");
            Await.until("the command prints a trace with the timeout", () -> {
                StringWriter err = new StringWriter();
                assertThat(type(err, cluster, "put", "key", "value", "--level", "ALL", "--timeout", "600", "--trace"))
                        .isNotZero();
                return traced.matcher(err.toString()).find();
            });
        }
    }

    private static List<String> steps(JsonNode call) {
        return call.at("/steps")
                .valueStream()
                .map(step ->
                        step.at("/node").asText() + " " + step.at("/answer").asText())
                .filter(step -> !step.contains("hint"))
                .toList();
    }

    private static int type(StringWriter err, TestCluster cluster, String... words) {
        String[] all = Arrays.copyOf(words, words.length + 2);
        all[words.length] = "--node";
        all[words.length + 1] = "127.0.0.1:" + cluster.port("a");
        return Main.commandLine()
                .setOut(new PrintWriter(new StringWriter()))
                .setErr(new PrintWriter(err))
                .execute(all);
    }

    @Test
    void aKeysPageHasATraceOfAReadForWhoWantsIt() throws Exception {
        TestCluster cluster = CLUSTER.get();
        try (MurmurClient client = cluster.client()) {
            TestCluster.strings(client).put("key", "a value", CallOptions.at(ConsistencyLevel.ALL));
            Node node = cluster.node("b");

            assertThat(page(node, "/keys/default/key").has("trace")).isFalse();
            assertThat(page(node, "/keys/default/key?trace=0").has("trace")).isFalse();
            JsonNode page = page(node, "/keys/default/key?trace=1");
            assertThat(page.at("/copies")).hasSize(3);
            assertThat(page.at("/trace/kind").asText()).isEqualTo("get");
            assertThat(page.at("/trace/coordinator").asText()).isEqualTo("b");
            assertThat(page.at("/trace/level").asText()).isEqualTo("QUORUM");
            assertThat(page.at("/trace/outcome").asText()).isEqualTo("done");
            assertThat(page.at("/trace/steps").findValuesAsText("answer")).contains("cell", "digest");
            assertThat(page.toString()).doesNotContain("a value");
            assertThat(page(node, "/keys/default/key?trace=1&level=one").at("/trace/steps"))
                    .hasSize(1);

            StringWriter err = new StringWriter();
            assertThat(type(err, cluster, "get", "key", "--timeout", "20000", "--trace"))
                    .isZero();
            assertThat(err.toString())
                    .containsPattern("get at \\w+ by way of [abc], .*: done with \\d owners? after \\d+\\.\\d{3} ms");
            assertThat(type(new StringWriter(), cluster, "delete", "key", "--timeout", "20000"))
                    .isZero();
        }
    }

    @ParameterizedTest
    @CsvSource({"trace=2, 1 is for a trace", "trace=1&level=SOME, unknown level", "trace=1&level=ANY, ANY is for writes"
    })
    void aTraceThatCannotBeMadeIsRefused(String query, String remedy) throws Exception {
        TestCluster cluster = CLUSTER.get();
        HttpResponse<String> answer = get(cluster.node("a"), "/keys/default/key?" + query);

        assertThat(answer.statusCode()).isEqualTo(400);
        assertThat(answer.body()).contains(remedy);
    }
}
