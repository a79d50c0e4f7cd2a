package io.murmur.testing.redis;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/** Runs the client contract with Jedis's cluster client, the successor of {@code JedisCluster}. */
class JedisClusterTest extends ClientContract {

    private static final int ATTEMPTS = 20;
    private static final Duration MAX_RETRY_DURATION = Duration.ofSeconds(60);

    JedisClusterTest(Servers servers) {
        super(servers);
    }

    @Override
    RedisClientAdapter connect(Endpoint server) {
        RedisClusterClient jedis = RedisClusterClient.builder()
                .nodes(Set.of(new HostAndPort(server.host(), server.port())))
                .clientConfig(JedisCalls.CONFIG)
                .maxAttempts(ATTEMPTS)
                .maxTotalRetriesDuration(MAX_RETRY_DURATION)
                .topologyRefreshPeriod(Duration.ofSeconds(1))
                .build();
        return new JedisCalls(jedis) {
            @Override
            public List<String> slotOwners() {
                return IntStream.range(0, Servers.SLOTS)
                        .mapToObj(slot -> ownerOf(jedis, slot))
                        .toList();
            }
        };
    }

    static String ownerOf(RedisClusterClient jedis, int slot) {
        try (Connection connection = jedis.getConnectionFromSlot(slot)) {
            return connection.getHostAndPort().toString();
        }
    }

    @Test
    @Override
    @SuppressWarnings("JUnitMethodInvoked") // Overridden only to remove the soak tag.
    @Tag("faults")
    void acknowledgedWritesSurviveServerKill() throws Exception {
        super.acknowledgedWritesSurviveServerKill();
    }
}
