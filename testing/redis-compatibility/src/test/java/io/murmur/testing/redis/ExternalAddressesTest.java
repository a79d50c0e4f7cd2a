package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.murmur.cli.Main;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.Node;
import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.HostAndPort;

/** Runs clients that reach the nodes through port relays, and clients inside the nodes' network. */
@Tag("redis")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ExternalAddressesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final String INTERNAL_HOST = "127.0.0.1";

    private final List<Integer> ports = List.of(FreePorts.reserve(), FreePorts.reserve(), FreePorts.reserve());
    private final List<RelayedNode> nodes = new ArrayList<>();
    private Path folder = Path.of("");

    private record RelayedNode(
            Node node, PortRelay java, PortRelay resp, PortRelay clusterMode, PortRelay sentinel, PortRelay http) {

        void stop() throws IOException {
            node.close();
            java.close();
            resp.close();
            clusterMode.close();
            sentinel.close();
            http.close();
        }
    }

    @BeforeAll
    void startCluster(@TempDir Path directory) throws IOException {
        folder = directory;
        for (int index = 0; index < ports.size(); index++) {
            nodes.add(start(index));
        }
    }

    /** Starts a node with new external ports. */
    private RelayedNode start(int index) throws IOException {
        int respPort = FreePorts.reserve();
        int clusterModePort = FreePorts.reserve();
        int sentinelPort = FreePorts.reserve();
        int httpPort = FreePorts.reserve();
        PortRelay java = new PortRelay(ports.get(index));
        PortRelay resp = new PortRelay(respPort);
        PortRelay clusterMode = new PortRelay(clusterModePort);
        PortRelay sentinel = new PortRelay(sentinelPort);
        PortRelay http = new PortRelay(httpPort);
        Map<String, String> flags = Map.ofEntries(
                Map.entry("name", "n" + index),
                Map.entry("data", folder.resolve("n" + index).toString()),
                Map.entry(
                        "seeds",
                        ports.stream().map(port -> INTERNAL_HOST + ":" + port).collect(Collectors.joining(","))),
                Map.entry("port", ports.get(index).toString()),
                Map.entry("resp.port", Integer.toString(respPort)),
                Map.entry("resp.cluster-mode-port", Integer.toString(clusterModePort)),
                Map.entry("resp.sentinel-port", Integer.toString(sentinelPort)),
                Map.entry("http.port", Integer.toString(httpPort)),
                Map.entry("external.host", PortRelay.HOST),
                Map.entry("external.port", Integer.toString(java.port())),
                Map.entry("external.resp-port", Integer.toString(resp.port())),
                Map.entry("external.resp-cluster-mode-port", Integer.toString(clusterMode.port())),
                Map.entry("external.resp-sentinel-port", Integer.toString(sentinel.port())),
                Map.entry("external.http-port", Integer.toString(http.port())),
                Map.entry("internal-networks", INTERNAL_HOST + "/32"),
                Map.entry("resp.hold-sockets", "false"),
                Map.entry("shards", "3"),
                Map.entry("partitions", "16"),
                Map.entry("storage.free-disk-floor", "0"));
        Node node = Node.start(ConfigurationReader.read(null, Map.of(), flags), (reason, cause) -> {
            throw new AssertionError(reason, cause);
        });
        node.engine().requestFounding();
        return new RelayedNode(node, java, resp, clusterMode, sentinel, http);
    }

    @BeforeEach
    void awaitAddresses() {
        for (RelayedNode observer : nodes) {
            Await.until("all external addresses are known", TIMEOUT, () -> {
                try (RespClient client = outside(observer.clusterMode());
                        RespClient sentinel = outside(observer.sentinel())) {
                    return addresses(RelayedNode::clusterMode).stream().allMatch(client.run("CLUSTER NODES")::contains)
                            && nodes.stream()
                                    .filter(node -> !node.equals(observer))
                                    .map(node -> "\"" + node.sentinel().port() + "\"")
                                    .allMatch(sentinel.run("SENTINEL SENTINELS m")::contains);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    @AfterAll
    void stopCluster() throws IOException {
        for (RelayedNode node : nodes) {
            node.stop();
        }
    }

    private List<String> addresses(Function<RelayedNode, PortRelay> relay) {
        return nodes.stream().map(relay).map(PortRelay::address).toList();
    }

    private static RespClient outside(PortRelay relay) throws IOException {
        return new RespClient(new Socket(PortRelay.HOST, relay.port()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "MURMUR NODES",
                "CLUSTER SLOTS",
                "CLUSTER SHARDS",
                "CLUSTER NODES",
                "SENTINEL MASTERS",
                "SENTINEL MASTER m",
                "SENTINEL GET-MASTER-ADDR-BY-NAME m",
                "SENTINEL SENTINELS m"
            })
    void replyDependsOnNetworkOfClient(String command) throws IOException {
        RelayedNode first = nodes.getFirst();
        boolean isSentinel = command.startsWith("SENTINEL");
        int port = isSentinel ? first.node().sentinelPort() : first.node().clusterModePort();
        try (RespClient outside = outside(isSentinel ? first.sentinel() : first.clusterMode());
                RespClient inside = new RespClient(port)) {
            assertThat(outside.run(command)).contains(PortRelay.HOST).doesNotContain(INTERNAL_HOST);
            assertThat(inside.run(command)).contains(INTERNAL_HOST).doesNotContain(PortRelay.HOST);
        }
    }

    @Test
    void redisLibrariesUseRelays() {
        int port = nodes.getFirst().clusterMode().port();
        int sentinelPort = nodes.getFirst().sentinel().port();
        try (var jedis = redis.clients.jedis.RedisClusterClient.create(Set.of(new HostAndPort(PortRelay.HOST, port)));
                RedisClusterClient lettuce = RedisClusterClient.create(RedisURI.create(PortRelay.HOST, port));
                RedisClient sentinel = RedisClient.create(RedisURI.Builder.sentinel(PortRelay.HOST, sentinelPort, "m")
                        .build())) {
            var reader = lettuce.connect().sync();
            for (int key = 0; key < 20; key++) {
                jedis.set("key-" + key, "value");
                assertThat(reader.get("key-" + key)).isEqualTo("value");
            }

            assertThat(jedis.getClusterNodes()).containsOnlyKeys(addresses(RelayedNode::clusterMode));
            assertThat(reader.keys("key-*")).hasSize(20);
            assertThat(lettuce.getPartitions())
                    .hasSize(3)
                    .allMatch(node -> node.getUri().getHost().equals(PortRelay.HOST));
            assertThat(sentinel.connect().sync().clientInfo()).contains(" addr=" + PortRelay.HOST);
        }
    }

    @Test
    void commandLineIsGivenExternalAddresses() {
        StringWriter out = new StringWriter();

        Main.commandLine()
                .setOut(new PrintWriter(out))
                .execute("status", "--json", "--http", nodes.getFirst().http().address());

        assertThat(out.toString())
                .contains(addresses(RelayedNode::java))
                .contains(addresses(RelayedNode::http))
                .doesNotContain(INTERNAL_HOST);
    }

    @Test
    void idleClientsFollowNodeToNewExternalPorts() throws IOException {
        try (MurmurClient outside = MurmurClient.builder()
                        .seed(nodes.getFirst().java().address())
                        .build();
                MurmurClient inside = MurmurClient.builder()
                        .seed(INTERNAL_HOST + ":" + ports.getFirst())
                        .build();
                RespClient subscriber = outside(nodes.getFirst().sentinel())) {
            assertThat(outside.nodes().values()).hasSameElementsAs(addresses(RelayedNode::java));
            assertThat(inside.nodes().values()).allMatch(address -> address.startsWith(INTERNAL_HOST));
            subscriber.run("SENTINEL MASTERS");
            subscriber.run("SUBSCRIBE +switch-master");

            nodes.get(2).stop();
            assertThat(subscriber.receive())
                    .contains(PortRelay.HOST + " " + nodes.get(2).resp().port())
                    .doesNotContain(INTERNAL_HOST);
            nodes.set(2, start(2));

            Await.until(
                    "the client knows the new address",
                    TIMEOUT,
                    () -> outside.nodes().containsValue(nodes.get(2).java().address()));
            outside.cache("default", Codec.string(), Codec.string()).put("key", "value");
        }
    }
}
