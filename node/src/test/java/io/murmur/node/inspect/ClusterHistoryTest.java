package io.murmur.node.inspect;

import static io.murmur.gossip.LivenessState.ALIVE;
import static io.murmur.gossip.LivenessState.DEAD;
import static io.murmur.gossip.LivenessState.SUSPECT;
import static io.murmur.gossip.LivenessState.UNREACHABLE;
import static io.murmur.peer.EndpointLoad.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.gossip.LivenessState;
import io.murmur.peer.EndpointLoad;
import io.murmur.peer.EndpointLoad.Vitals;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ClusterHistoryTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final EndpointLoad BUSY = new EndpointLoad(4, 1, 2, 3, 0, new Vitals(5, 6, 9, 10, 7, 8, 9, 0));

    private final FakeGossip cluster = new FakeGossip(3);
    private final ClusterHistory a = new ClusterHistory("a", cluster);
    private final ClusterHistory b = new ClusterHistory("b", cluster);

    /** Returns the response of the first node, if the given nodes answer. */
    private static JsonNode ask(ClusterHistory... nodes) throws IOException {
        Map<String, ClusterHistory.Answer> answers = new TreeMap<>();
        for (ClusterHistory node : nodes) {
            answers.put(
                    "node" + answers.size(),
                    JSON.readValue(JSON.writeValueAsBytes(node.answerLocally().join()), node.answerType()));
        }
        return JSON.readTree(JSON.writeValueAsBytes(nodes[0].merge(answers, KeyNames.visibleTo(null))));
    }

    @Test
    void restartedNodeShowsItsCrashAndKeepsItWithoutTheOthers() throws IOException {
        cluster.set("c", 1, ALIVE, BUSY);
        cluster.run(3, a, b);
        cluster.set("c", 1, ALIVE, NONE);
        cluster.run(3, a, b);
        cluster.set("c", 1, DEAD, NONE);
        cluster.run(2, a);
        cluster.run(300, a, b);
        ClusterHistory c = new ClusterHistory("c", cluster);
        cluster.set("c", 2, UNREACHABLE, NONE);
        cluster.run(1, a, b);
        cluster.set("c", 2, ALIVE, NONE);
        cluster.run(1, a, b, c);

        JsonNode response = ask(c, a, b);

        assertThat(response.findValuesAsText("description"))
                .containsExactly("a has started", "b has started", "c is dead", "c has started");
        assertThat(response.at("/samples/c")).hasToString("{\"0\":[1,2,3,4,5,6,7,8,9,10],\"310000\":[0,0,0,0]}");
        assertThat(ask(c, a, b)).isEqualTo(response);
        assertThat(ask(c)).isEqualTo(response);
    }

    @Test
    void logsEachFailureButNeitherDiscoveryNorSuspicion() {
        for (LivenessState state : List.of(UNREACHABLE, ALIVE, SUSPECT, ALIVE, DEAD, ALIVE, DEAD)) {
            cluster.set("c", 1, state, NONE);
            cluster.run(1, a);
        }

        assertThat(a.events())
                .extracting(ClusterHistory.Event::description)
                .containsExactly("a has started", "c is dead", "c is alive", "c is dead");
    }

    @Test
    void isolatedNodeBlamesNoOther() {
        cluster.run(1, a);
        for (String step : List.of("SUSPECT SUSPECT", "DEAD SUSPECT", "DEAD DEAD", "DEAD ALIVE", "ALIVE ALIVE")) {
            cluster.set("b", 1, LivenessState.valueOf(step.substring(0, step.indexOf(' '))), NONE);
            cluster.set("c", 1, LivenessState.valueOf(step.substring(step.indexOf(' ') + 1)), NONE);
            cluster.run(1, a);
        }

        assertThat(a.events())
                .extracting(ClusterHistory.Event::description)
                .containsExactly(
                        "a has started", "a reaches at most half of the members", "a reaches most members again");
    }

    @Test
    void keepsAnHourOfThreeNodesAndLimitsTheEvents() throws IOException {
        FakeGossip large = new FakeGossip(6);
        ClusterHistory e = new ClusterHistory("e", large);
        for (int generation = 1; generation < 600; generation++) {
            large.set("b", generation, ALIVE, NONE);
            large.run(1, e);
        }
        assertThat(e.events()).hasSize(ClusterHistory.MAX_EVENTS);

        large.run(3602, e);

        assertThat(e.events()).isEmpty();
        assertThat(e.answerLocally().join().samples()).containsOnlyKeys("e", "f", "a");
        assertThat(ask(e).at("/samples/f")).hasSize(360);
    }
}
