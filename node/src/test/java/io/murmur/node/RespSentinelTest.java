package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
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

/** Tests Redis Sentinel emulation on three nodes. */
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
        // Nodes learn each other's Redis ports through gossip.
        Await.until("each node knows all Redis ports", () -> NAMES.stream().allMatch(this::knowsAll));
    }

    private boolean knowsAll(String name) {
        try {
            return execute(name, "SENTINEL CKQUORUM mymaster").startsWith("OK 3 ")
                    && execute(name, "SENTINEL SENTINELS mymaster").split("runid", -1).length == 3;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RespClient client(String node) throws IOException {
        return new RespClient(cluster.node(node).sentinelPort());
    }

    private String execute(String node, String line) throws IOException {
        try (RespClient client = client(node)) {
            return client.run(line);
        }
    }

    /** Returns the name of the node that the given node reports as master. */
    private String master(String node) throws IOException {
        String address = execute(node, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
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
    void allNodesReportSameMaster() throws Exception {
        Set<String> masters = new HashSet<>();
        for (String name : NAMES) {
            masters.add(master(name));
        }
        assertThat(masters).hasSize(1);
        String port = "\"port\", \"" + port(masters.iterator().next()) + "\"";
        assertThat(execute("a", "SENTINEL MASTER mymaster"))
                .startsWith("[\"name\", \"mymaster\", \"ip\", \"127.0.0.1\", " + port)
                .contains("\"flags\", \"master\"")
                .contains("\"num-slaves\", \"0\"");
        assertThat(execute("a", "SENTINEL GET-PRIMARY-ADDR-BY-NAME mymaster")).isEqualTo(address(master("a")));
        assertThat(execute("a", "SENTINEL PRIMARY mymaster"))
                .startsWith("[\"name\"")
                .contains(port);
        assertThat(execute("a", "SENTINEL PRIMARIES")).startsWith("[[\"name\"").contains(port);
        assertThat(execute("a", "SENTINEL MASTERS"))
                .startsWith("[[\"name\", \"mymaster\"")
                .contains(port);
        assertThat(execute("a", "SENTINEL MASTERS"))
                .contains("[\"name\", \"" + cluster.node("b").configuration().zone()
                        + "\", \"ip\", \"127.0.0.1\", \"port\", \"" + port("b") + "\"");
        assertThat(execute("a", "SENTINEL REPLICAS mymaster")).isEqualTo("[]");
        assertThat(execute("a", "SENTINEL SENTINELS mymaster"))
                .contains("\"port\", \"" + cluster.node("b").sentinelPort() + "\"");
        assertThat(execute("a", "SENTINEL CKQUORUM mymaster")).startsWith("OK 3 usable Sentinels");
        assertThat(execute("a", "SENTINEL FAILOVER mymaster"))
                .startsWith("(error) ERR SENTINEL FAILOVER is not supported");
        try (RespClient client = client("a")) {
            client.run("HELLO 3");
            assertThat(client.run("SENTINEL MASTER mymaster")).startsWith("{\"name\": \"mymaster\"");
        }
    }

    @Test
    void notifiesSubscribersWhenMasterStops() throws Exception {
        String oldMaster = master("a");
        List<String> others = new ArrayList<>(NAMES);
        others.remove(oldMaster);
        int port = port(oldMaster);
        try (RespClient masterClient = client(oldMaster);
                RespClient other = client(others.get(0));
                RespClient application = new RespClient(port(others.get(0)))) {
            masterClient.run("SENTINEL GET-MASTER-ADDR-BY-NAME orders");
            assertThat(masterClient.run("SUBSCRIBE +switch-master"))
                    .isEqualTo("[\"subscribe\", \"+switch-master\", 1]");
            assertThat(other.run("PSUBSCRIBE *")).isEqualTo("[\"psubscribe\", \"*\", 1]");

            assertThat(application.run("PUBLISH news hello")).isEqualTo("0");
            application.run("PSUBSCRIBE *");

            cluster.stop(oldMaster);

            // The stopping node publishes the switch before it disconnects, using the master name that the client
            // queried.
            assertThat(masterClient.receive())
                    .startsWith("[\"message\", \"+switch-master\", \"orders 127.0.0.1 " + port + " 127.0.0.1 ")
                    .doesNotContain(port + "\"");
            assertThat(other.receive())
                    .isEqualTo("[\"pmessage\", \"*\", \"+sdown\", \"master mymaster 127.0.0.1 " + port + "\"]");
            String next = "127.0.0.1 " + port(master(others.get(0)));
            assertThat(other.receive())
                    .isEqualTo("[\"pmessage\", \"*\", \"+switch-master\", \"mymaster 127.0.0.1 " + port + " " + next
                            + "\"]");
            assertThat(application.run("PING"))
                    .as("no event precedes the reply")
                    .contains("pong");
        }
    }

    @Test
    void subscribesToSentinelChannels() throws Exception {
        try (RespClient client = new RespClient(port("a"))) {
            assertThat(client.run("UNSUBSCRIBE")).isEqualTo("[\"unsubscribe\", nil, 0]");

            client.send("SUBSCRIBE", "+sdown", "-sdown");
            assertThat(client.receive()).isEqualTo("[\"subscribe\", \"+sdown\", 1]");
            assertThat(client.receive()).isEqualTo("[\"subscribe\", \"-sdown\", 2]");
            assertThat(client.run("PSUBSCRIBE [-+]odown")).isEqualTo("[\"psubscribe\", \"[-+]odown\", 3]");
            assertThat(client.run("PING")).isEqualTo("[\"pong\", \"\"]");
            assertThat(client.run("GET a")).startsWith("(error) ERR Can't execute 'get': only (P|S)SUBSCRIBE");
            assertThat(execute("a", "CLIENT LIST TYPE pubsub")).contains(" flags=P db=0 sub=2 psub=1 ");

            client.send("UNSUBSCRIBE");
            assertThat(client.receive()).isEqualTo("[\"unsubscribe\", \"+sdown\", 2]");
            assertThat(client.receive()).isEqualTo("[\"unsubscribe\", \"-sdown\", 1]");
            assertThat(client.run("PUNSUBSCRIBE [-+]odown")).isEqualTo("[\"punsubscribe\", \"[-+]odown\", 0]");
            assertThat(client.run("GET a")).isEqualTo("nil");

            client.run("HELLO 3");
            assertThat(client.run("SUBSCRIBE +sdown")).isEqualTo(">[\"subscribe\", \"+sdown\", 1]");
            assertThat(client.run("GET a")).isEqualTo("nil");
        }
    }
}
