package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.murmur.cli.Main;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Removes a node from the ring while Redis clients use it. */
@Tag("redis")
@Tag("soak")
class DecommissionTest {

    private static final int NODES = 4;
    private static final int LEAVING = NODES - 1;
    private static final int WRITERS = 32;

    @TempDir
    Path folder = Path.of("");

    private LocalCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = NodeProcesses.builder(folder.resolve("cluster"), NODES)
                .jvmOptions("-Xmx256m")
                .start();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void failsNoCommandOfBusyLettuceClient() throws Exception {
        try (RedisClusterClient client =
                RedisClusterClient.create(RedisURI.create("127.0.0.1", cluster.clusterModePort(0)))) {
            client.setOptions(ClusterClientOptions.builder()
                    .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                            .enablePeriodicRefresh(Duration.ofSeconds(1))
                            .build())
                    .build());
            Await.until("the client uses all nodes", () -> {
                client.refreshPartitions();
                return countMasters(client) == NODES;
            });
            RedisAdvancedClusterCommands<String, String> commands =
                    client.connect().sync();
            AtomicBoolean isStopped = new AtomicBoolean();
            List<CompletableFuture<Void>> writers = IntStream.range(0, WRITERS)
                    .mapToObj(writer -> CompletableFuture.runAsync(
                            () -> {
                                for (long count = 1; !isStopped.get(); count++) {
                                    assertThat(commands.incr("counter " + writer))
                                            .isEqualTo(count);
                                }
                            },
                            Thread.ofPlatform().daemon()::start))
                    .toList();

            leave();
            Await.until("the client uses the remaining nodes", () -> countMasters(client) == NODES - 1);
            cluster.process(LEAVING).destroy();
            cluster.process(LEAVING).onExit().join();
            Await.until(
                    "the client has dropped the node",
                    () -> client.getPartitions().size() == NODES - 1);

            isStopped.set(true);
            writers.forEach(CompletableFuture::join);
        }
    }

    @Test
    void disconnectsSubscribersBeforeAndAfterLeaving() throws Exception {
        try (Connection early = subscribe()) {
            assertThat(early.getOne()).isInstanceOf(List.class);
            leave();

            assertIsDisconnected(early);
        }
        try (Connection late = subscribe()) {
            assertIsDisconnected(late);
        }
    }

    private static long countMasters(RedisClusterClient client) {
        return client.getPartitions().stream()
                .map(RedisClusterNode::getSlots)
                .filter(slots -> !slots.isEmpty())
                .count();
    }

    private void leave() throws Exception {
        assertThat(Main.commandLine()
                        .execute(
                                "ring",
                                "leave",
                                LocalCluster.name(LEAVING),
                                "--http",
                                "127.0.0.1:" + cluster.httpPort(0),
                                "--token",
                                cluster.httpToken(0)))
                .isZero();
    }

    private Connection subscribe() {
        Connection connection = new Connection(
                new HostAndPort("127.0.0.1", cluster.respPort(LEAVING)),
                DefaultJedisClientConfig.builder().socketTimeoutMillis(60_000).build());
        connection.sendCommand(Protocol.Command.SUBSCRIBE, "news");
        return connection;
    }

    /** Reads the confirmation of the subscription, if it is still pending, and then the end of the stream. */
    private static void assertIsDisconnected(Connection subscriber) {
        assertThatThrownBy(() -> subscriber.getMany(2))
                .isInstanceOf(JedisConnectionException.class)
                .hasMessageContaining("end of stream");
    }
}
