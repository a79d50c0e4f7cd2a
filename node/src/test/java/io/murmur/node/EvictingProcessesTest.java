package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.CallOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.Receipt;
import io.murmur.node.demo.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real processes that are killed while they evict and while a cache is cleared, and one that is away through both. */
@Tag("soak")
class EvictingProcessesTest {

    private static final int KEYS = 600;
    private static final int BUDGET = 200;
    private static final int KILLED = 1;
    private static final int AWAY = 2;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final CallOptions QUORUM =
            CallOptions.at(ConsistencyLevel.QUORUM).withTimeout(PATIENCE).withTimeToLive(Duration.ofHours(1));
    private static final List<String> EVICTING = List.of("lfu", "lru", "ttl");
    private static final String CLEARED = "default";

    @TempDir
    Path folder = Path.of("");

    @Test
    void nothingOldComesBackFromANodeThatWasAway() throws Exception {
        try (LocalCluster cluster = AllKilledTest.cluster(folder);
                MurmurClient client = NodeProcesses.client(cluster)) {
            fill(client, CLEARED, "old", QUORUM.withLevel(ConsistencyLevel.ALL));
            for (String name : EVICTING) {
                client.createCache(
                                name,
                                CacheOptions.DEFAULT.withEviction(
                                        CacheOptions.Eviction.valueOf(name.toUpperCase(Locale.ROOT))))
                        .join();
                fill(client, name, "old", QUORUM.withLevel(ConsistencyLevel.ALL));
            }
            cluster.kill(AWAY);
            EVICTING.forEach(name -> fill(client, name, "new", QUORUM));
            EVICTING.forEach(name -> client.changeCache(name, CacheOptions.DEFAULT.withMaxEntries(BUDGET))
                    .join());

            Await.until("evictions have begun", PATIENCE, () -> count(client, "ttl") < KEYS);
            CompletableFuture<Receipt> broken = cache(client, CLEARED).clear();
            cluster.kill(KILLED);
            cluster.start(KILLED);
            cluster.awaitReady(KILLED);
            cluster.awaitReady(0);
            Await.until("the clear has ended", PATIENCE, broken::isDone);
            // One that was acknowledged has to hold by itself.
            if (broken.isCompletedExceptionally()) {
                cache(client, CLEARED)
                        .clear(CallOptions.DEFAULT.withTimeout(PATIENCE))
                        .join();
            }
            for (String name : EVICTING) {
                Await.until(name + " is within its budget", PATIENCE, () -> count(client, name) <= BUDGET);
            }

            // Every quorum has the node with the old values now, and most hints for it are out of reach.
            cluster.kill(0);
            cluster.start(AWAY);
            cluster.awaitReady(AWAY);
            cluster.awaitReady(KILLED);

            assertThat(values(client, CLEARED)).isEmpty();
            for (String name : EVICTING) {
                assertThat(values(client, name)).as(name).hasSizeLessThan(KEYS).containsOnly("new");
            }
        }
    }

    private static Cache<String, String> cache(MurmurClient client, String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }

    private static void fill(MurmurClient client, String name, String value, CallOptions options) {
        IntStream.range(0, KEYS)
                .mapToObj(key -> cache(client, name).put("key-" + key, value, options))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Listing is no use of a value. */
    private static int count(MurmurClient client, String name) {
        return Iterables.size(cache(client, name).blocking().keys());
    }

    private static List<String> values(MurmurClient client, String name) {
        CallOptions read = CallOptions.at(ConsistencyLevel.QUORUM).withTimeout(PATIENCE);
        return IntStream.range(0, KEYS)
                .mapToObj(key -> cache(client, name).blocking().get("key-" + key, read))
                .flatMap(Optional::stream)
                .toList();
    }
}
