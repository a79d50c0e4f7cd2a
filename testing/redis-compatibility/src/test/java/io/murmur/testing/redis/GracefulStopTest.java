package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.sync.RedisAdvancedClusterCommands;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Sends SIGTERM to a node whose clients it cannot redirect, because they use a combined port and only one key. */
@Tag("redis")
@Tag("soak")
class GracefulStopTest {

    private static final int NODES = 3;
    private static final String KEY = "counter";

    @TempDir
    Path folder = Path.of("");

    private LocalCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = NodeProcesses.builder(folder.resolve("cluster"), NODES)
                .settings("resp.cluster-mode-port=off", "resp.combined-port=true")
                .jvmOptions("-Xmx256m")
                .start();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void servesClusterClientUntilItRefreshesItsSlotMap() {
        try (RedisClusterClient client = RedisClusterClient.create(RedisURI.create("127.0.0.1", cluster.respPort(0)))) {
            client.setOptions(ClusterClientOptions.builder()
                    .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                            .disableAllAdaptiveRefreshTriggers()
                            .enablePeriodicRefresh(Duration.ofSeconds(3))
                            .build())
                    .build());
            Await.until("the client knows all nodes", () -> {
                client.refreshPartitions();
                return client.getPartitions().size() == NODES;
            });
            RedisAdvancedClusterCommands<String, String> commands =
                    client.connect().sync();
            IntSupplier masterPort = () -> client.getPartitions()
                    .getMasterBySlot(SlotHash.getSlot(KEY))
                    .getUri()
                    .getPort();
            int port = masterPort.getAsInt();
            Process master = cluster.process(port - cluster.respPort(0));
            long count = commands.incr(KEY);

            master.destroy();
            while (masterPort.getAsInt() == port) {
                assertThat(commands.incr(KEY)).isEqualTo(++count);
            }

            assertThat(master.isAlive()).as("the previous master is running").isTrue();
            master.onExit().join();
            assertThat(commands.incr(KEY)).isEqualTo(count + 1);
        }
    }

    @Test
    void servesStandaloneClientWithoutErrorsWhileWaitingForClusterClients() {
        try (Jedis jedis = new Jedis(
                new HostAndPort("127.0.0.1", cluster.respPort(0)),
                DefaultJedisClientConfig.builder().socketTimeoutMillis(0).build())) {
            jedis.clusterNodes();

            long start = System.nanoTime();
            cluster.process(0).destroy();

            assertThatThrownBy(() -> {
                        for (long count = 1; ; count++) {
                            assertThat(jedis.incr(KEY)).isEqualTo(count);
                            jedis.mset("a", "1", "b", "2");
                        }
                    })
                    .isInstanceOf(JedisConnectionException.class);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(2));
        }
    }
}
