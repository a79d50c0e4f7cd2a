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

/** Verifies that a Redis function loaded through one node can be called on all nodes. */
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

    private String execute(String node, String... words) throws IOException {
        try (RespClient client = new RespClient(cluster.node(node).respPort())) {
            return client.execute(words);
        }
    }

    private String load(String node, int result) throws IOException {
        return execute(
                node,
                "FUNCTION",
                "LOAD",
                "REPLACE",
                "#!lua name=numbers\nredis.register_function('number', function() return " + result + " end)");
    }

    @Test
    void loadedLibraryIsImmediatelyAvailableOnAllNodes() throws Exception {
        List<String> nodes = List.of("a", "b", "c");
        for (int round = 0; round < 9; round++) {
            assertThat(load(nodes.get(round % 3), round)).isEqualTo("\"numbers\"");
            for (String node : nodes) {
                assertThat(execute(node, "FCALL", "number", "0")).as(node).isEqualTo(Integer.toString(round));
            }
        }
        execute("a", "FUNCTION", "FLUSH");
        assertThat(execute("b", "FCALL", "number", "0")).isEqualTo("(error) ERR Function not found");
    }

    @Test
    void librariesSurviveFlushAndNodeChanges() throws Exception {
        load("a", 7);
        execute("b", "FLUSHALL");
        assertThat(execute("b", "SELECT", "murmur.functions")).startsWith("(error) ERR ");
        cluster.add("d");
        assertThat(cluster.start("d").awaitReady(30, TimeUnit.SECONDS)).isTrue();
        assertThat(execute("d", "FCALL", "number", "0")).isEqualTo("7");
        cluster.stop("a");
        for (String node : List.of("b", "c", "d")) {
            assertThat(execute(node, "FCALL", "number", "0")).as(node).isEqualTo("7");
        }
        assertThat(load("d", 8)).isEqualTo("\"numbers\"");
        assertThat(execute("b", "FCALL", "number", "0")).isEqualTo("8");
    }

    @Test
    void functionRunsInATransactionThatOutlastsTheLease() throws Exception {
        load("a", 7);
        try (RespClient client = new RespClient(cluster.node("c").respPort())) {
            client.run("MULTI");
            client.execute("EVAL", "local start = os.clock() while os.clock() - start < 0.1 do end return 1", "1", "k");
            client.run("FCALL number 1 k");
            assertThat(client.run("EXEC")).isEqualTo("[1, 7]");
        }
    }

    @Test
    void functionRunsInsideTransaction() throws Exception {
        execute(
                "a",
                "FUNCTION",
                "LOAD",
                "#!lua name=both\nredis.register_function('both',"
                        + " function(keys) return redis.call('MGET', unpack(keys)) end)");
        try (RespClient client = new RespClient(cluster.node("c").respPort())) {
            client.run("WATCH {a}1");
            client.run("MULTI");
            client.run("SET {a}1 x");
            client.run("FCALL both 2 {a}1 {a}2");
            client.run("SET {a}2 y");
            client.run("FCALL both 2 {a}1 {a}2");
            assertThat(client.run("EXEC")).isEqualTo("[OK, [\"x\", nil], OK, [\"x\", \"y\"]]");
        }
    }
}
