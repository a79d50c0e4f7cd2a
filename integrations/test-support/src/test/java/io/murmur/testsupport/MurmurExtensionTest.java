package io.murmur.testsupport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Uses an embedded cluster of three nodes through the extension. */
@Timeout(60)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MurmurExtensionTest {

    @RegisterExtension
    static final MurmurExtension MURMUR = new MurmurExtension(3);

    private static Cache<String, String> strings(MurmurClient client) {
        return client.cache("default", Codec.string(), Codec.string()).withTimeout(Duration.ofSeconds(20));
    }

    @Test
    @Order(1)
    void survivesTheLossOfOneNodeButNotOfTwo(EmbeddedCluster cluster, MurmurClient client) {
        strings(client).put("key", "before");

        cluster.kill(0);
        assertThat(strings(client).getAndPut("key", "after")).contains("before");

        cluster.stop(1);
        assertThatThrownBy(() ->
                        strings(client).withTimeout(Duration.ofMillis(200)).get("other"))
                .isInstanceOf(MurmurException.class);
    }

    @Test
    @Order(2)
    void nextTestHasAllNodesWithTheirData(MurmurClient client) {
        assertThat(strings(client).get("key", ConsistencyLevel.ALL)).contains("after");
    }

    @Test
    @Order(3)
    void runsScriptsWithoutARedisPort(MurmurClient client) {
        assertThat(strings(client)
                        .eval("return redis.call('INCRBY', KEYS[1], 2)", List.of("n"), List.of())
                        .asLong())
                .isEqualTo(2);
    }
}
