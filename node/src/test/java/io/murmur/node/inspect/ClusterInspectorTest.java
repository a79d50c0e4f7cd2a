package io.murmur.node.inspect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.murmur.model.Clock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Member;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.model.ring.RingPlanner;
import io.murmur.model.ring.RingSteps;
import io.murmur.peer.InspectMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests three inspectors that are connected without sockets or threads. */
class ClusterInspectorTest {

    private static final List<Member> MEMBERS = List.of(member("a"), member("b"), member("c"));

    private final Map<NodeId, ClusterInspector> inspectors = new HashMap<>();
    private final Map<String, Supplier<CompletableFuture<Word>>> answers = new HashMap<>();
    private final Set<NodeId> down = new HashSet<>();
    private final List<String> computedOn = new ArrayList<>();
    private final List<InspectMessage> sent = new ArrayList<>();
    private UnaryOperator<InspectMessage> inTransit = message -> message;
    private @Nullable Ring ring = RingPlanner.first(16, 3, MEMBERS);
    private Duration timeout = Duration.ofMinutes(1);
    private long nanos;

    private final Clock clock = new Clock() {
        @Override
        public long wallMillis() {
            return nanos / 1_000_000;
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }
    };

    record Word(String text) {}

    private final class WordQuery implements ClusterQuery<Word> {
        private final String node;

        WordQuery(String node) {
            this.node = node;
        }

        @Override
        public String name() {
            return "word";
        }

        @Override
        public Class<Word> answerType() {
            return Word.class;
        }

        @Override
        public CompletableFuture<Word> answerLocally() {
            computedOn.add(node);
            return answers.getOrDefault(node, () -> CompletableFuture.completedFuture(new Word(node)))
                    .get();
        }

        @Override
        public ObjectNode merge(Map<String, Word> answersByNode, KeyNames keys) {
            return JsonNodeFactory.instance
                    .objectNode()
                    .put(
                            "words",
                            String.join(
                                    "",
                                    answersByNode.values().stream()
                                            .map(Word::text)
                                            .toList()));
        }
    }

    private static Member member(String name) {
        return new Member(id(name), name, "host", 7000, "region", "zone-" + name, 1);
    }

    private static NodeId id(String name) {
        return new NodeId(0, name.charAt(0));
    }

    private ClusterInspector inspector(NodeId self) {
        String name = Character.toString((int) self.low());
        return inspectors.computeIfAbsent(self, _ -> {
            ClusterInspector inspector = new ClusterInspector(new ClusterInspector.Environment(
                    self,
                    name,
                    () -> ring,
                    node -> CompletableFuture.completedFuture(!down.contains(node)),
                    (to, message) -> {
                        sent.add((InspectMessage) message);
                        inspector(to).receive(self, inTransit.apply((InspectMessage) message));
                    },
                    Runnable::run,
                    clock,
                    timeout));
            inspector.register(new WordQuery(name));
            return inspector;
        });
    }

    private CompletableFuture<ObjectNode> ask(String node) {
        return inspector(id(node)).ask("word", KeyNames.ALL);
    }

    private static List<String> reasons(JsonNode response) {
        return response.path("missing").findValuesAsText("reason");
    }

    @Test
    void mergesTheAnswersOfAllNodes() {
        assertThat(ask("b").join())
                .hasToString(
                        "{\"at\":\"1970-01-01T00:00:00Z\",\"nodes\":[\"a\",\"b\",\"c\"],\"missing\":[],\"words\":\"abc\"}");
    }

    @Test
    void doesNotWaitForANodeThatIsDown() {
        down.add(id("b"));

        CompletableFuture<ObjectNode> response = ask("a");

        assertThat(response).isDone();
        assertThat(response.join().path("words").asText()).isEqualTo("ac");
        assertThat(response.join().path("missing"))
                .hasToString("[{\"node\":\"b\",\"reason\":\"the node is down or unreachable\"}]");
    }

    @Test
    void distinguishesADeadNodeFromItsReplacementWithTheSameName() throws RingSteps.Refused {
        Member replacement = new Member(id("d"), "b", "other-host", 7000, "region", "zone-b", 1);
        ring = RingSteps.start(Objects.requireNonNull(ring), new RingChange.Replace(id("b"), replacement));
        down.add(id("b"));

        JsonNode response = ask("a").join();

        assertThat(response.path("words").asText()).contains("d").hasSize(3);
        assertThat(reasons(response)).containsExactly("the node is down or unreachable");
    }

    @Test
    void reportsSlowNodesAndKeepsTheirLateAnswers() {
        timeout = Duration.ofMillis(10);
        CompletableFuture<Word> late = new CompletableFuture<>();
        MEMBERS.forEach(member -> answers.put(member.name(), () -> late));
        assertThat(reasons(ask("a").join())).hasSize(3).containsOnly("no answer within 10 ms");

        nanos += Duration.ofSeconds(5).toNanos();
        late.complete(new Word("x"));

        assertThat(ask("b").join().path("words").asText()).startsWith("x");
        assertThat(computedOn).containsExactly("a", "b", "c");
    }

    @Test
    void sharesResultsAmongClientsAndNodes() {
        for (int i = 0; i < 20; i++) {
            MEMBERS.forEach(member -> ask(member.name()).join());
        }
        assertThat(computedOn).containsExactly("a", "b", "c");
        assertThat(sent).filteredOn(InspectMessage.Query.class::isInstance).hasSize(6);

        nanos += Duration.ofSeconds(1).toNanos();
        ask("a").join();

        assertThat(computedOn).hasSize(6);
    }

    @Test
    void answersAloneWithoutARing() {
        ring = null;

        assertThat(ask("a").join().path("words").asText()).isEqualTo("a");
    }

    @Test
    void reportsFailedAndOversizedAnswersWithoutTheirContent() {
        answers.put("a", () -> {
            throw new IllegalStateException("cannot read key secret");
        });
        answers.put(
                "b", () -> CompletableFuture.completedFuture(new Word("x".repeat(InspectMessage.MAX_ANSWER_BYTES))));

        JsonNode response = ask("c").join();

        assertThat(response.path("words").asText()).isEqualTo("c");
        assertThat(reasons(response))
                .containsExactly(
                        "the query failed; see the node's log", "the answer is too large: 8.0 MiB (8,388,619 B)");
    }

    @Test
    void toleratesOtherReleases() {
        inTransit = message -> message instanceof InspectMessage.Answer
                ? new InspectMessage.Answer(message.id(), "{\"text\":\"n\",\"added\":1}".getBytes(UTF_8))
                : message;
        assertThat(ask("a").join().path("words").asText()).isEqualTo("ann");

        inTransit = message -> message instanceof InspectMessage.Answer
                ? new InspectMessage.Answer(message.id(), "[".getBytes(UTF_8))
                : message;
        assertThat(reasons(ask("b").join())).hasSize(2).containsOnly("the answer is malformed");

        inTransit = message ->
                message instanceof InspectMessage.Query ? new InspectMessage.Query(message.id(), "newer") : message;
        assertThat(reasons(ask("c").join())).hasSize(2).containsOnly("the node's release does not know this query");
    }
}
