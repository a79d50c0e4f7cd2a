package io.murmur.testing.redis;

import io.lettuce.core.RedisURI;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.models.partitions.Partitions;
import io.lettuce.core.cluster.models.partitions.RedisClusterNode;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.RedisCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Runs the client contract with Lettuce's cluster client and the topology refresh that its manual recommends. */
class LettuceClusterTest extends ClientContract {

    LettuceClusterTest(Servers servers) {
        super(servers);
    }

    /**
     * Refreshes the topology every second and on errors, and drops failed nodes so that their commands are rerouted.
     */
    static ClusterClientOptions options() {
        return ClusterClientOptions.builder()
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                        .enablePeriodicRefresh(Duration.ofSeconds(1))
                        .adaptiveRefreshTriggersTimeout(Duration.ofMillis(200))
                        .refreshTriggersReconnectAttempts(1)
                        .build())
                .timeoutOptions(TimeoutOptions.builder()
                        .timeoutSource(new TopologyRefreshTimeout())
                        .build())
                .nodeFilter(node -> !node.is(RedisClusterNode.NodeFlag.FAIL))
                .build();
    }

    /**
     * Shortens the timeout of topology refreshes, because one that waits for a dead node blocks all later ones
     * ({@code testing/findings/lettuce-refresh-waits-for-a-dead-node.sh}).
     */
    private static final class TopologyRefreshTimeout extends TimeoutOptions.TimeoutSource {

        @Override
        public long getTimeout(RedisCommand<?, ?, ?> command) {
            boolean isTopologyRefresh = command.getType().equals(CommandType.CLUSTER)
                    || command.getType().equals(CommandType.INFO);
            return Duration.ofSeconds(isTopologyRefresh ? 3 : 60).toMillis();
        }
    }

    @Override
    RedisClientAdapter connect(Endpoint server) {
        RedisClusterClient client = RedisClusterClient.create(RedisURI.create(server.host(), server.port()));
        client.setOptions(options());
        return new LettuceCalls(client.connect().sync(), client::shutdown) {
            @Override
            public List<String> slotOwners() {
                return owners(client.getPartitions());
            }
        };
    }

    @Override
    boolean isUnavoidableClientError(Throwable error) {
        return isDroppedCommand(error);
    }

    /**
     * Returns whether Lettuce failed an in-flight command instead of retrying it. It does so after a reset, and when a
     * topology refresh drops the dead node first ({@code testing/findings/lettuce-fails-commands-in-flight.sh}).
     */
    static boolean isDroppedCommand(Throwable error) {
        Throwable cause = error;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String message = String.valueOf(cause.getMessage());
        return cause instanceof IOException
                ? message.contains("Connection reset")
                : message.equals("Connection closed");
    }

    static List<String> owners(Partitions partitions) {
        return IntStream.range(0, Servers.SLOTS)
                .mapToObj(slot -> partitions.getMasterBySlot(slot).getUri())
                .map(node -> new Endpoint(node.getHost(), node.getPort()).toString())
                .toList();
    }

    @Test
    @Override
    @SuppressWarnings("JUnitMethodInvoked") // Overridden only to remove the soak tag.
    void acknowledgedWritesSurviveServerKill() throws Exception {
        super.acknowledgedWritesSurviveServerKill();
    }
}
