package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import io.murmur.fixtures.RespClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that real nodes push changes to near caches, and confirm unchanged copies. */
@Timeout(60)
class NearInvalidationTest {

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private MurmurClient client;
    private Cache<String, String> cache;

    @BeforeEach
    void connect() throws Exception {
        client = CLUSTER.get().client();
        cache = client.cache(CLUSTER.newCache(), Codec.string(), Codec.string());
    }

    @AfterEach
    void close() {
        client.close();
    }

    private NearCache<String, String> subscribedNearCache() {
        NearCache<String, String> near = cache.near(1 << 20, Duration.ofHours(1));
        near.get("probe");
        // The subscription starts in the background, and may miss the first writes.
        await(() -> {
            cache.put("probe", "value");
            return near.get("probe").isPresent();
        });
        return near;
    }

    @Test
    void pushesRedisWritesAndTransactions() throws Exception {
        NearCache<String, String> near = subscribedNearCache();
        try (RespClient redis = new RespClient(CLUSTER.get().node("b").respPort())) {
            redis.run("MURMUR CACHE " + cache.name());
            for (List<String> commands : List.of(
                    List.of("SET {k} 1"),
                    List.of("INCR {k}"),
                    List.of("MULTI", "INCR {k}", "INCR {k}2", "EXEC"),
                    List.of("RENAME {k}2 {k}"),
                    List.of("PEXPIRE {k} 0"))) {
                Optional<String> before = near.get("{k}");
                for (String command : commands) {
                    redis.run(command);
                }
                await(() -> !near.get("{k}").equals(before));
                assertThat(near.get("{k}")).isEqualTo(cache.get("{k}"));
            }
        }
    }

    @Test
    void pushesEveryKindOfChange() {
        NearCache<String, String> near = subscribedNearCache();
        List<Runnable> changes = List.of(
                () -> cache.put("k", "one"),
                () -> cache.compareAndSet("k", "one", "two"),
                () -> cache.delete("k"),
                () -> cache.putIfAbsent("k", "three"),
                cache::clear);

        for (Runnable change : changes) {
            Optional<String> before = near.get("k");
            change.run();
            await(() -> !near.get("k").equals(before));
            assertThat(near.get("k")).isEqualTo(cache.get("k"));
        }
    }

    @Test
    void servesUnchangedKeysBeyondTheBoundWithoutReading() {
        Duration bound = Duration.ofMillis(400);
        NearCache<String, String> near =
                cache.loading(LoadingOptions.defaults()).near(1 << 20, bound);
        near.put("k", "one");

        long[] reads = {-1};
        long[] lastReadNanos = {0};
        await(() -> {
            long now = System.nanoTime();
            assertThat(near.get("k")).contains("one");
            assertThat(near.get("absent")).isEmpty();
            long total = near.stats().missCount() + near.stats().refreshCount();
            if (total != reads[0]) {
                reads[0] = total;
                lastReadNanos[0] = System.nanoTime();
            }
            return now - lastReadNanos[0] > bound.toNanos();
        });
    }

    private static void await(BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            assertThat(Thread.interrupted()).as("timed out").isFalse();
            LockSupport.parkNanos(1_000_000);
        }
    }
}
