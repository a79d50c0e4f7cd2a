package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClusterClient;

/** Tests what Redis tools and Redisson report about the servers. */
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

    /** Replaces the servers' contents with 30 keys, and returns them. */
    private List<String> writeKeys() {
        List<String> keys = IntStream.range(0, 30).mapToObj(i -> "key:" + i).toList();
        Endpoint seed = servers.endpoint(0);
        try (RedisClusterClient jedis = RedisClusterClient.create(new HostAndPort(seed.host(), seed.port()))) {
            jedis.flushAll();
            keys.forEach(key -> jedis.set(key, "value"));
        }
        return keys;
    }

    @Test
    void redisCliClusterCheckCountsEachKeyOnce() throws IOException {
        writeKeys();
        String check =
                "timeout 60 redis-cli --cluster check " + servers.endpoint(0) + " --cluster-search-multiple-owners";
        Process process =
                new ProcessBuilder(check.split(" ")).redirectErrorStream(true).start();

        assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("30 keys in 3 masters", "All nodes agree about slots", "All 16384 slots covered")
                .doesNotContain("[WARNING]", "[ERR]");
    }

    @Test
    void redissonSeesEachKeyOnce() {
        List<String> keys = writeKeys();
        Config config = new Config();
        config.useClusterServers().addNodeAddress("redis://" + servers.endpoint(0));
        RedissonClient redisson = Redisson.create(config);
        try {
            assertThat(redisson.getKeys().count()).isEqualTo(keys.size());
            assertThat(redisson.getKeys().getKeysStream()).containsExactlyInAnyOrderElementsOf(keys);
        } finally {
            redisson.shutdown();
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
