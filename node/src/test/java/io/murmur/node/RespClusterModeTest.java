package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Slots;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that the cluster-mode ports together report each key once, and that each standalone port reports all. */
@Timeout(120)
class RespClusterModeTest {

    private static final List<String> KEYS =
            IntStream.range(0, 30).mapToObj(i -> "key:" + i).toList();

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster(Map.of(), "a", "b", "c");

    private TestCluster cluster;

    @SuppressWarnings("NullAway.Init")
    RespClusterModeTest() {}

    @BeforeEach
    void writeKeys() throws Exception {
        cluster = CLUSTER.get();
        awaitSlotMap();
        try (RespClient client = new RespClient(cluster.node("a").respPort())) {
            assertThat(client.run("FLUSHALL")).isEqualTo("OK");
            for (String key : KEYS) {
                assertThat(client.run("MURMUR WITH LEVEL all SET " + key + " 1"))
                        .isEqualTo("OK");
            }
        }
    }

    private void awaitSlotMap() {
        Await.until("all nodes list the same cluster-mode ports", () -> {
            List<String> maps = onEachMaster("CLUSTER SLOTS");
            return maps.stream().distinct().count() == 1
                    && matches("\", (\\d+), ", maps.getFirst()).stream()
                            .map(Integer::valueOf)
                            .distinct()
                            .sorted()
                            .toList()
                            .equals(cluster.nodes().stream()
                                    .map(Node::clusterModePort)
                                    .sorted()
                                    .toList());
        });
    }

    static String run(int port, String... commands) {
        try (RespClient client = new RespClient(port)) {
            String reply = "";
            for (String command : commands) {
                reply = client.run(command);
            }
            return reply;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<String> onEachMaster(String... commands) {
        return cluster.nodes().stream()
                .map(node -> run(node.clusterModePort(), commands))
                .toList();
    }

    private static List<String> matches(String regex, Object replies) {
        return Pattern.compile(regex)
                .matcher(replies.toString())
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static List<String> keysIn(Object replies) {
        return matches("(key:\\d+)", replies);
    }

    private static int sum(List<String> numbers) {
        return numbers.stream().mapToInt(Integer::parseInt).sum();
    }

    private static List<String> scan(int port) {
        List<String> keys = new ArrayList<>();
        String cursor = "0";
        do {
            String reply = run(port, "SCAN " + cursor + " COUNT 3");
            keys.addAll(keysIn(reply));
            cursor = matches("^\\[\"(\\d+)", reply).getFirst();
        } while (!cursor.equals("0"));
        return keys;
    }

    private void assertEachKeyIsSeenOnce() {
        assertThat(sum(onEachMaster("DBSIZE"))).isEqualTo(KEYS.size());
        assertThat(keysIn(onEachMaster("KEYS *"))).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(keysIn(onEachMaster("MULTI", "KEYS *", "EXEC"))).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(cluster.nodes().stream().flatMap(node -> scan(node.clusterModePort()).stream()))
                .containsExactlyInAnyOrderElementsOf(KEYS);
        int slot = Slots.of(KEYS.getFirst().getBytes(StandardCharsets.UTF_8));
        assertThat(sum(onEachMaster("CLUSTER COUNTKEYSINSLOT " + slot))).isEqualTo(1);
        assertThat(keysIn(onEachMaster("CLUSTER GETKEYSINSLOT " + slot + " 10")))
                .containsExactly(KEYS.getFirst());
        Await.until(
                "the cached estimates add up",
                () -> sum(matches("db0:keys=(\\d+)", onEachMaster("INFO keyspace"))) == KEYS.size());
        for (Node node : cluster.nodes()) {
            assertThat(run(node.respPort(), "DBSIZE")).isEqualTo("30");
            assertThat(keysIn(run(node.respPort(), "KEYS *"))).containsExactlyInAnyOrderElementsOf(KEYS);
            assertThat(scan(node.respPort())).containsExactlyInAnyOrderElementsOf(KEYS);
        }
    }

    @Test
    void reportsEachKeyOnceWhileNodeStopsAndReturns() throws Exception {
        assertEachKeyIsSeenOnce();

        cluster.stop("b");
        awaitSlotMap();
        assertEachKeyIsSeenOnce();

        cluster.start("b");
        awaitSlotMap();
        assertEachKeyIsSeenOnce();
    }

    @Test
    void takenPortPreventsStartOnlyIfItIsConfigured(@TempDir Path folder) throws IOException {
        int respPort = FreePorts.reserve();
        int taken = respPort + 10_000;
        // The derived port is not reserved, so avoid the address of other tests.
        String host = "127.0.0.67";
        Map<String, String> settings = Map.of("host", host, "resp.port", "" + respPort);
        try (ServerSocket other = new ServerSocket(taken, 1, InetAddress.getByName(host));
                TestCluster single = new TestCluster(folder, List.of("a"), settings)) {
            assertThatThrownBy(() -> single.start("a", "resp.cluster-mode-port", "" + taken))
                    .hasMessageContaining("choose another with 'resp.cluster-mode-port'");

            assertThat(single.start("a").clusterModePort()).isNotIn(0, other.getLocalPort());
        }
    }

    /** Returns the cluster-mode port of the master of the hash tag {@code foo}. */
    private int masterOfFoo() {
        assertThat(run(cluster.node("a").respPort(), "MURMUR WITH LEVEL all SET {foo} x"))
                .isEqualTo("OK");
        int index = onEachMaster("CLUSTER COUNTKEYSINSLOT 12182").indexOf("1");
        assertThat(run(cluster.node("a").respPort(), "MURMUR WITH LEVEL all DEL {foo}"))
                .isEqualTo("1");
        return List.copyOf(cluster.nodes()).get(index).clusterModePort();
    }

    /** The coordinator's replica is the last to store the result of an atomic operation. */
    @Test
    void countsLocalKeyThatOnlyPeersHaveAcknowledged() {
        int port = masterOfFoo();
        for (int count = 1; count <= 50; count++) {
            assertThat(run(port, "INCR {foo}" + count, "CLUSTER COUNTKEYSINSLOT 12182"))
                    .isEqualTo(String.valueOf(count));
        }
    }

    @Test
    void listsKeysInSlot() {
        int port = masterOfFoo();
        assertThat(run(port, "SET {foo}1 x", "SET {foo}2 x", "DEL {foo}1")).isEqualTo("1");
        assertThat(run(port, "CLUSTER COUNTKEYSINSLOT 12182")).isEqualTo("1");
        assertThat(run(port, "CLUSTER GETKEYSINSLOT 12182 10")).isEqualTo("[\"{foo}2\"]");
        assertThat(run(port, "CLUSTER COUNTKEYSINSLOT 16384")).isEqualTo("(error) ERR Invalid slot");
        assertThat(run(port, "CLUSTER GETKEYSINSLOT 1 -1")).isEqualTo("(error) ERR Invalid slot or number of keys");
    }

    @Test
    void mastersWithoutWritesDoNotLowerTheResultOfWait() {
        assertThat(onEachMaster("WAIT 2 0")).containsOnly("2");
    }

    @Test
    @Tag("soak")
    void redirectsClientThatKeepsSendingKeysOfAnotherMaster() throws IOException {
        int port = cluster.node("b").clusterModePort();
        String get = "GET " + keysIn(run(port, "KEYS *")).getFirst();
        try (RespClient client = new RespClient(cluster.node("a").clusterModePort())) {
            List<String> replies = new ArrayList<>();
            Await.until("the client is redirected", () -> {
                try {
                    replies.add(client.run(get));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
                return !replies.getLast().equals("\"1\"");
            });
            assertThat(replies).hasSizeGreaterThan(1).last().asString().matches(".*MOVED \\d+ 127.0.0.1:" + port);
        }
    }

    @Test
    void deliversEachKeyspaceNotificationThroughOneMaster() throws IOException {
        List<RespClient> subscribers = new ArrayList<>();
        try (RespClient client = new RespClient(cluster.node("a").respPort());
                RespClient standalone = new RespClient(cluster.node("b").respPort())) {
            assertThat(client.run("CONFIG SET notify-keyspace-events KEhSTIV")).isEqualTo("OK");
            standalone.run("PSUBSCRIBE *");
            for (Node node : cluster.nodes()) {
                subscribers.add(new RespClient(node.clusterModePort()));
                subscribers.getLast().run("PSUBSCRIBE *");
            }
            for (String key : KEYS) {
                client.run("HSET hash|" + key + " field value");
            }
            client.run("PUBLISH end end");

            List<String> all = messagesUntilEnd(standalone);
            assertThat(all).hasSize(6 * KEYS.size());
            List<String> combined = new ArrayList<>();
            for (int i = 0; i < subscribers.size(); i++) {
                List<String> messages = messagesUntilEnd(subscribers.get(i));
                assertThat(keysIn(messages))
                        .hasSameElementsAs(keysIn(onEachMaster("KEYS hash*").get(i)));
                combined.addAll(messages);
            }
            assertThat(combined).containsExactlyInAnyOrderElementsOf(all);
        } finally {
            for (RespClient subscriber : subscribers) {
                subscriber.close();
            }
        }
    }

    private static List<String> messagesUntilEnd(RespClient subscriber) throws IOException {
        List<String> messages = new ArrayList<>();
        for (String message = subscriber.receive(); !message.contains("\"end\""); message = subscriber.receive()) {
            messages.add(message);
        }
        return messages;
    }
}
