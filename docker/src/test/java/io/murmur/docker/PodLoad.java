package io.murmur.docker;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.Set;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/**
 * Runs in a pod of {@link KubernetesTest}, and sends requests from the Java client and from Jedis until the file
 * /tmp/stop exists. Both know only the Service. Fails if a request fails or an acknowledged write is lost.
 */
final class PodLoad {

    private PodLoad() {}

    public static void main(String[] args) throws Exception {
        // This setting and those of Jedis are the recommendations of docs/guides/failover.md.
        Security.setProperty("networkaddress.cache.ttl", "1");
        try (VerifyingLoad load = new VerifyingLoad(
                        "java", MurmurClient.builder().seed("murmur:7101").build(), 20);
                RedisClusterClient redis = RedisClusterClient.builder()
                        .nodes(Set.of(new HostAndPort("murmur", 6379)))
                        .maxAttempts(15)
                        .maxTotalRetriesDuration(Duration.ofSeconds(30))
                        .build()) {
            Files.createFile(Path.of("/tmp/started"));
            int written = 0;
            for (; !Files.exists(Path.of("/tmp/stop")); written++) {
                redis.set("redis-" + written, "value " + written);
                Await.elapse(Duration.ofMillis(50));
            }
            load.stop();

            assertThat(load.failures()).isEmpty();
            assertThat(Math.min(written, load.acknowledged())).isPositive();
            load.assertNothingLost();
            for (int i = 0; i < written; i++) {
                assertThat(redis.get("redis-" + i)).isEqualTo("value " + i);
            }
            System.out.println("verified " + load.acknowledged() + " Java and " + written + " Redis writes");
        }
    }
}
