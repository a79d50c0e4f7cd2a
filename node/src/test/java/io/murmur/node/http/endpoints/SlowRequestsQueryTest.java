package io.murmur.node.http.endpoints;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.node.inspect.KeyNames;
import io.murmur.peer.InspectMessage;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Trace;
import io.murmur.redis.monitor.SlowLog;
import io.murmur.redis.monitor.SlowRequest;
import io.murmur.security.Permission;
import io.murmur.security.SecretHash;
import io.murmur.security.User;
import io.murmur.spi.timing.RequestTimes;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SlowRequestsQueryTest {

    private final SlowLog log = new SlowLog(Duration.ZERO);
    private final SlowRequestsQuery query = new SlowRequestsQuery(log, () -> null);

    /** Logs a failed request on the cache "open", whose slowest operation was on a key of the cache "closed". */
    private void add(int steps) {
        NodeId node = new NodeId(1, 1);
        Failure failure = new Failure.BadRequest("cannot use 'private-key'" + "x".repeat(200));
        Trace.TracedCall step = new Trace.TracedCall(
                node, Trace.Action.WRITE, null, Trace.Reason.LEVEL, 1, 0, 5, new Trace.StepResponse.Refused(failure));
        Trace trace = new Trace(
                Trace.Kind.PUT,
                Key.of("closed", "private-key"),
                1,
                node,
                Consistency.ONE,
                0,
                5,
                new Trace.RequestOutcome.Failed(failure),
                Collections.nCopies(steps, step),
                0);
        SlowRequest request = new SlowRequest(
                SlowRequest.Protocol.REDIS,
                "eval",
                false,
                List.of("an argument".getBytes(UTF_8)),
                "open",
                "public-key".getBytes(UTF_8),
                new SlowRequest.Client("host:1", "alice", "shop"));
        log.add(request, new RequestTimes(10_000, 1000, 2000, 3000, 1500, () -> trace));
    }

    private static KeyNames namesFor(String readableCache) {
        User user = new User("viewer", SecretHash.OfToken.of("token"), Map.of(readableCache, Set.of(Permission.READ)));
        return KeyNames.visibleTo(user);
    }

    private JsonNode responseFor(String readableCache) {
        return query.merge(Map.of("a", query.answerLocally().join()), namesFor(readableCache));
    }

    @Test
    void showsOnlyKeysThatTheClientMayRead() {
        add(1);

        assertThat(responseFor("*").toString())
                .contains("public-key", "cannot use 'private-key'")
                .doesNotContain("an argument");
        assertThat(responseFor("open").toString()).contains("public-key").doesNotContain("private-key");
        JsonNode hidden = responseFor("other").at("/latestFirst/0");
        assertThat(responseFor("other").at("/slowestFirst/0")).isEqualTo(hidden);
        assertThat(responseFor("other").toString()).doesNotContain("-key");
        assertThat(hidden.at("/hidden").asBoolean()).isTrue();
        assertThat(hidden.at("/client/user").asText()).isEqualTo("alice");
        assertThat(hidden.at("/otherMicros").asLong()).isEqualTo(3);
    }

    @Test
    void traceOfRequestInFlightHidesTheSameMessages() {
        add(1);
        Trace trace = Objects.requireNonNull(log.latest(1).getFirst().times().trace());
        ObjectNode json = JsonNodeFactory.instance.objectNode();

        TraceJson.write(json, trace, null, namesFor("open"));

        assertThat(json.toString()).contains("refused").doesNotContain("private-key");
    }

    @Test
    void answerWithLongestTracesFitsIntoMessage() throws IOException {
        for (int i = 0; i < 128; i++) {
            add(Trace.MAX_STEPS);
        }

        SlowRequestsQuery.Answer answer = query.answerLocally().join();
        assertThat(answer.latestFirst()).isNotEmpty();
        assertThat(new ObjectMapper().writeValueAsBytes(answer).length).isLessThan(InspectMessage.MAX_ANSWER_BYTES);
    }

    @Test
    void addsUpTheNodesAndAcceptsAnAnswerWithoutSummary() throws IOException {
        add(1);
        SlowRequestsQuery.Answer answer = query.answerLocally().join();
        SlowRequestsQuery.Answer old = new ObjectMapper().readValue("{\"latestFirst\": []}", query.answerType());

        JsonNode response = query.merge(Map.of("a", answer, "b", answer, "c", old), namesFor("*"));

        assertThat(response.path("slowestFirst")).hasSize(2);
        assertThat(response.path("commands"))
                .hasToString("[{\"command\":\"eval\",\"count\":2,\"totalMicros\":20,\"maxMicros\":10}]");
    }
}
