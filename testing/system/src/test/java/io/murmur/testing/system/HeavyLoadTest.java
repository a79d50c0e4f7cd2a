package io.murmur.testing.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.sync.RedisCommands;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that healthy nodes with small heaps fail no request under high contention and large volumes of data. */
@Tag("soak")
class HeavyLoadTest {

    private static Nodes nodes;
    private static RedisClient redis;

    @BeforeAll
    static void startCluster() throws Exception {
        nodes = Nodes.start("heavy-load", "storage.memtable-bytes=4MiB", "storage.log-segment-bytes=1MiB");
        redis = RedisClient.create();
    }

    @AfterAll
    static void stopCluster() {
        redis.close();
        nodes.close();
    }

    @Test
    void countsExactlyWhen200ConnectionsIncrementOneKey() {
        List<RedisCommands<String, String>> connections = IntStream.range(0, 200)
                .mapToObj(connection -> connect(connection % Nodes.FOUNDERS))
                .toList();
        Set<Long> replies = ConcurrentHashMap.newKeySet();

        try (Load load = new Load(connections.size(), thread -> {
            long reply = connections.get(thread).incr("counter");
            assertThat(replies.add(reply)).as("%d is returned only once", reply).isTrue();
        })) {
            load.awaitMore("increments", replies::size, 5_000);
        }

        assertThat(connect(0).get("counter")).isEqualTo(String.valueOf(replies.size()));
    }

    @Test
    void flushAllEmptiesCacheThatSpansManySsTables() {
        int keys = 200_000;
        int batchSize = 1_000;
        try (MurmurClient client = nodes.client()) {
            Cache<String, String> cache = client.cache("default", Codec.string(), Codec.string());
            for (int first = 0; first < keys; first += batchSize) {
                Map<String, String> batch = IntStream.range(first, first + batchSize)
                        .boxed()
                        .collect(Collectors.toMap(key -> "key-" + key, key -> "value"));
                assertThat(cache.putAll(batch).failed()).isEmpty();
            }
        }
        assertThat(connect(0).dbsize()).isGreaterThanOrEqualTo(keys);

        assertThat(connect(1).flushall()).isEqualTo("OK");

        assertThat(connect(2).dbsize()).isZero();
    }

    /** Writes more than a node's heap can hold, so a node that kept evicted values in memory would fail too. */
    @Test
    void evictionFreesDiskWhileFortyTimesTheSizeLimitIsWritten() {
        long maxBytes = 8 << 20;
        byte[] value = new byte[16 << 10];
        Random random = new Random(1);
        try (MurmurClient client = nodes.client()) {
            client.createCache("bounded", CacheOptions.defaults().maxBytes(maxBytes));
            Cache<Long, byte[]> cache = client.cache("bounded", Codec.decimal(), Codec.bytes());
            for (long key = 0; key < 40 * maxBytes / value.length; key++) {
                random.nextBytes(value);
                cache.put(key, value.clone());
            }
        }

        Nodes.await(
                "each data folder is smaller than ten times the size limit",
                () -> IntStream.range(0, Nodes.FOUNDERS).allMatch(node -> nodes.diskBytes(node) < 10 * maxBytes));
        assertThat(nodes.diskBytes(0)).isPositive();
    }

    private static RedisCommands<String, String> connect(int node) {
        return redis.connect(RedisURI.create("redis://" + nodes.redisAddresses().get(node)))
                .sync();
    }
}
