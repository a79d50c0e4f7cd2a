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

/** Lettuce's cluster client, with the refresh of its map that its manual advises. */
class LettuceClusterTest extends ClientContract {

    LettuceClusterTest(Servers servers) {
        super(servers);
    }

    /** A map read each second and when something is amiss, without the dead: calls that wait for one of these go to another then. */
    static ClusterClientOptions options() {
        return ClusterClientOptions.builder()
                .topologyRefreshOptions(ClusterTopologyRefreshOptions.builder()
                        .enablePeriodicRefresh(Duration.ofSeconds(1))
                        .adaptiveRefreshTriggersTimeout(Duration.ofMillis(200))
                        .refreshTriggersReconnectAttempts(1)
                        .build())
                .timeoutOptions(
                        TimeoutOptions.builder().timeoutSource(new MapTimeout()).build())
                .nodeFilter(node -> !node.is(RedisClusterNode.NodeFlag.FAIL))
                .build();
    }

    /** A refresh that a dying node leaves unanswered holds up all others until it times out ({@code findings/lettuce-refresh-waits-for-a-dead-node.sh}). */
    private static final class MapTimeout extends TimeoutOptions.TimeoutSource {

        @Override
        public long getTimeout(RedisCommand<?, ?, ?> command) {
            boolean isOfRefresh = command.getType().equals(CommandType.CLUSTER)
                    || command.getType().equals(CommandType.INFO);
            return Duration.ofSeconds(isOfRefresh ? 3 : 60).toMillis();
        }
    }

    @Override
    Client connect(Endpoint server) {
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
    boolean isItsOwn(Throwable error) {
        return brokeInFlight(error);
    }

    /** A call whose connection breaks by an error while it waits for its answer is not sent again. */
    static boolean brokeInFlight(Throwable error) {
        Throwable cause = error;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause instanceof IOException
                && String.valueOf(cause.getMessage()).contains("Connection reset");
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
    void everyAcknowledgedWriteIsFoundThoughAServerWasKilled() throws Exception {
        super.everyAcknowledgedWriteIsFoundThoughAServerWasKilled();
    }
}
