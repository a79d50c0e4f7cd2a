package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Functions of Redis clients in a cluster: what one node has loaded runs at all. */
@Timeout(60)
class RespFunctionsTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private TestCluster cluster;

    @SuppressWarnings("NullAway.Init")
    RespFunctionsTest() {}

    @BeforeEach
    void start() throws Exception {
        cluster = CLUSTER.get();
    }

    private String ask(String node, String... words) throws IOException {
        try (RespClient client = new RespClient(cluster.node(node).respPort())) {
            return client.ask(words);
        }
    }

    private String load(String node, int answer) throws IOException {
        return ask(
                node,
                "FUNCTION",
                "LOAD",
                "REPLACE",
                "#!lua name=numbers\nredis.register_function('number', function() return " + answer + " end)");
    }

    @Test
    void aLibraryCountsAtAllNodesOnceItsLoadIsAnswered() throws Exception {
        List<String> nodes = List.of("a", "b", "c");
        for (int round = 0; round < 30; round++) {
            assertThat(load(nodes.get(round % 3), round)).isEqualTo("\"numbers\"");
            for (String node : nodes) {
                assertThat(ask(node, "FCALL", "number", "0")).as(node).isEqualTo(Integer.toString(round));
            }
        }
        ask("a", "FUNCTION", "FLUSH");
        assertThat(ask("b", "FCALL", "number", "0")).isEqualTo("(error) ERR Function not found");
    }

    @Test
    void librariesOutliveClearsAndNodes() throws Exception {
        load("a", 7);
        ask("b", "FLUSHALL");
        try (RespClient client = new RespClient(cluster.node("b").respPort())) {
            client.say("SELECT murmur.functions");
            assertThat(client.say("FLUSHALL")).startsWith("(error) ERR ");
        }
        cluster.add("d");
        assertThat(cluster.start("d").awaitReady(30, TimeUnit.SECONDS)).isTrue();
        assertThat(ask("d", "FCALL", "number", "0")).isEqualTo("7");
        cluster.stop("a");
        for (String node : List.of("b", "c", "d")) {
            assertThat(ask(node, "FCALL", "number", "0")).as(node).isEqualTo("7");
        }
        assertThat(load("d", 8)).isEqualTo("\"numbers\"");
        assertThat(ask("b", "FCALL", "number", "0")).isEqualTo("8");
    }

    @Test
    void aFunctionTakesPartInATransaction() throws Exception {
        ask(
                "a",
                "FUNCTION",
                "LOAD",
                "#!lua name=both\nredis.register_function('both', function(keys) return redis.call('MGET', unpack(keys)) end)");
        try (RespClient client = new RespClient(cluster.node("c").respPort())) {
            client.say("WATCH {a}1");
            client.say("MULTI");
            client.say("SET {a}1 x");
            client.say("FCALL both 2 {a}1 {a}2");
            client.say("SET {a}2 y");
            client.say("FCALL both 2 {a}1 {a}2");
            assertThat(client.say("EXEC")).isEqualTo("[OK, [\"x\", nil], OK, [\"x\", \"y\"]]");
        }
    }
}
