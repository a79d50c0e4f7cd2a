package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import redis.clients.jedis.Jedis;

/** Tests what Redis monitoring tools report about the servers. */
@Tag("redis")
@ExtendWith(SharedServers.class)
class RedisToolsTest {
    private final Servers servers;

    RedisToolsTest(Servers servers) {
        this.servers = servers;
    }

    @Test
    void redisCliStatCountsKeys() throws IOException {
        Endpoint server = servers.standaloneEndpoints().get(0);
        try (Jedis jedis = new Jedis(server.host(), server.port())) {
            jedis.set("counted", "value");
        }
        String stat = "timeout 60 stdbuf -oL redis-cli -h %s -p %d --stat".formatted(server.host(), server.port());
        Process process =
                new ProcessBuilder(stat.split(" ")).redirectErrorStream(true).start();
        try {
            // The first column is the key count.
            assertThat(process.inputReader().lines().anyMatch(line -> line.matches("[1-9]\\d* .*")))
                    .isTrue();
        } finally {
            process.destroy();
        }
    }

    @Test
    void eachNodeHasFewSlotRangesWhenFullyReplicated() {
        Endpoint server = servers.endpoint(0);
        try (Jedis jedis = new Jedis(server.host(), server.port())) {
            assertThat(jedis.clusterNodes().lines())
                    .hasSizeGreaterThanOrEqualTo(3)
                    .allSatisfy(line -> assertThat(line.split(" "))
                            .as("8 words, then ranges")
                            .hasSizeBetween(8, 11));
        }
    }
}
