package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three nodes, asked as if they were Redis Sentinels. */
@Timeout(120)
class RespSentinelTest {

    private static final List<String> NAMES = List.of("a", "b", "c");

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private TestCluster cluster;
    private final Map<String, Integer> ports = new LinkedHashMap<>();

    @SuppressWarnings("NullAway.Init")
    RespSentinelTest() {}

    @BeforeEach
    void start() throws Exception {
        cluster = CLUSTER.get();
        for (String name : NAMES) {
            ports.put(name, cluster.node(name).respPort());
        }
        // Ports are told by rumour.
        Await.until(
                "each node knows where the others answer", () -> NAMES.stream().allMatch(this::knowsAll));
    }

    private boolean knowsAll(String name) {
        try {
            return ask(name, "SENTINEL CKQUORUM mymaster").startsWith("OK 3 ");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RespClient client(String node) throws IOException {
        return new RespClient(port(node));
    }

    private String ask(String node, String line) throws IOException {
        try (RespClient client = client(node)) {
            return client.say(line);
        }
    }

    /** The name of the node that is named as the master. */
    private String master(String asked) throws IOException {
        String address = ask(asked, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
        return NAMES.stream()
                .filter(name -> address.equals(address(name)))
                .findAny()
                .orElseThrow(() -> new AssertionError(address));
    }

    private String address(String node) {
        return "[\"127.0.0.1\", \"" + port(node) + "\"]";
    }

    private int port(String node) {
        return Objects.requireNonNull(ports.get(node));
    }

    @Test
    void allNodesNameOneMasterAndTheOthersAsReplicas() throws Exception {
        Set<String> masters = new HashSet<>();
        for (String name : NAMES) {
            masters.add(master(name));
        }
        assertThat(masters).hasSize(1);
        String port = "\"port\", \"" + port(masters.iterator().next()) + "\"";
        assertThat(ask("a", "SENTINEL MASTER mymaster"))
                .startsWith("[\"name\", \"mymaster\", \"ip\", \"127.0.0.1\", " + port)
                .contains("\"flags\", \"master\"")
                .contains("\"num-slaves\", \"2\"");
        assertThat(ask("a", "SENTINEL MASTERS"))
                .startsWith("[[\"name\", \"mymaster\"")
                .contains(port);
        assertThat(ask("a", "SENTINEL REPLICAS mymaster"))
                .contains("\"flags\", \"slave\"")
                .doesNotContain(port + ", \"runid\"");
        assertThat(ask("a", "SENTINEL CKQUORUM mymaster")).startsWith("OK 3 usable Sentinels");
        assertThat(ask("a", "SENTINEL FAILOVER mymaster")).startsWith("(error) ERR SENTINEL FAILOVER is not supported");
        try (RespClient client = client("a")) {
            client.say("HELLO 3");
            assertThat(client.say("SENTINEL MASTER mymaster")).startsWith("{\"name\": \"mymaster\"");
        }
    }

    @Test
    void whoListensIsToldOfANodeThatStops() throws Exception {
        String gone = master("a");
        List<String> others = new ArrayList<>(NAMES);
        others.remove(gone);
        int port = port(gone);
        try (RespClient own = client(gone);
                RespClient other = client(others.get(0))) {
            own.say("SENTINEL GET-MASTER-ADDR-BY-NAME orders");
            assertThat(own.say("SUBSCRIBE +switch-master")).isEqualTo("[\"subscribe\", \"+switch-master\", 1]");
            assertThat(other.say("PSUBSCRIBE *")).isEqualTo("[\"psubscribe\", \"*\", 1]");

            cluster.stop(gone);

            // The node itself tells before it closes the connection, under the name it was asked for.
            assertThat(own.receive())
                    .startsWith("[\"message\", \"+switch-master\", \"orders 127.0.0.1 " + port + " 127.0.0.1 ")
                    .doesNotContain(port + "\"");
            assertThat(other.receive())
                    .isEqualTo("[\"pmessage\", \"*\", \"+sdown\", \"master mymaster 127.0.0.1 " + port + "\"]");
            String next = "127.0.0.1 " + port(master(others.get(0)));
            assertThat(other.receive())
                    .isEqualTo("[\"pmessage\", \"*\", \"+switch-master\", \"mymaster 127.0.0.1 " + port + " " + next
                            + "\"]");
        }
    }

    @Test
    void aConnectionListensToChannelsOfSentinel() throws Exception {
        try (RespClient client = client("a")) {
            assertThat(client.say("UNSUBSCRIBE")).isEqualTo("[\"unsubscribe\", nil, 0]");

            client.send("SUBSCRIBE", "+sdown", "-sdown");
            assertThat(client.receive()).isEqualTo("[\"subscribe\", \"+sdown\", 1]");
            assertThat(client.receive()).isEqualTo("[\"subscribe\", \"-sdown\", 2]");
            assertThat(client.say("PSUBSCRIBE [-+]odown")).isEqualTo("[\"psubscribe\", \"[-+]odown\", 3]");
            assertThat(client.say("PING")).isEqualTo("[\"pong\", \"\"]");
            assertThat(client.say("GET a")).startsWith("(error) ERR Can't execute 'get': only (P|S)SUBSCRIBE");
            assertThat(ask("a", "CLIENT LIST TYPE pubsub")).contains(" flags=P db=0 sub=2 psub=1 ");

            client.send("UNSUBSCRIBE");
            assertThat(client.receive()).isEqualTo("[\"unsubscribe\", \"+sdown\", 2]");
            assertThat(client.receive()).isEqualTo("[\"unsubscribe\", \"-sdown\", 1]");
            assertThat(client.say("PUNSUBSCRIBE [-+]odown")).isEqualTo("[\"punsubscribe\", \"[-+]odown\", 0]");
            assertThat(client.say("GET a")).isEqualTo("nil");

            client.say("HELLO 3");
            assertThat(client.say("SUBSCRIBE +sdown")).isEqualTo(">[\"subscribe\", \"+sdown\", 1]");
            assertThat(client.say("GET a")).isEqualTo("nil");
        }
    }
}
