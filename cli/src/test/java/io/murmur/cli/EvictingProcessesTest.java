package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.client.WriteResult;
import io.murmur.fixtures.Await;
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

/** Kills a node process during eviction and a clear, while another node is down for both. */
@Tag("soak")
class EvictingProcessesTest {

    private static final int KEYS = 600;
    private static final int MAX_ENTRIES = 200;
    private static final int KILLED_NODE = 1;
    private static final int STALE_NODE = 2;
    private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(60);
    private static final RequestOptions QUORUM = RequestOptions.defaults()
            .consistency(ConsistencyLevel.QUORUM)
            .timeout(WAIT_TIMEOUT)
            .ttl(Duration.ofHours(1));
    private static final List<String> EVICTING = List.of("lfu", "lru", "ttl");
    private static final String CLEARED = "default";

    @TempDir
    Path folder = Path.of("");

    @Test
    void staleNodeDoesNotResurrectEvictedOrClearedValues() throws Exception {
        try (NodeProcesses cluster = AllKilledTest.cluster(folder);
                MurmurClient client = cluster.client()) {
            fill(client, CLEARED, "old", QUORUM.consistency(ConsistencyLevel.ALL));
            for (String name : EVICTING) {
                client.createCache(
                        name,
                        CacheOptions.defaults().eviction(CacheOptions.Eviction.valueOf(name.toUpperCase(Locale.ROOT))));
                fill(client, name, "old", QUORUM.consistency(ConsistencyLevel.ALL));
            }
            cluster.kill(STALE_NODE);
            EVICTING.forEach(name -> fill(client, name, "new", QUORUM));
            EVICTING.forEach(
                    name -> client.alterCache(name, CacheOptions.defaults().maxEntries(MAX_ENTRIES)));

            Await.until("eviction starts", WAIT_TIMEOUT, () -> count(client, "ttl") < KEYS);
            CompletableFuture<WriteResult> interruptedClear =
                    cache(client, CLEARED).async().clear();
            cluster.kill(KILLED_NODE);
            cluster.start(KILLED_NODE);
            cluster.awaitReady(KILLED_NODE);
            cluster.awaitReady(0);
            Await.until("the clear has ended", WAIT_TIMEOUT, interruptedClear::isDone);
            // Repeat only a failed clear: an acknowledged one must survive the kill.
            if (interruptedClear.isCompletedExceptionally()) {
                cache(client, CLEARED)
                        .async()
                        .clear(RequestOptions.defaults().timeout(WAIT_TIMEOUT))
                        .join();
            }
            for (String name : EVICTING) {
                Await.until(name + " is within its limit", WAIT_TIMEOUT, () -> count(client, name) <= MAX_ENTRIES);
            }

            // From here on, every quorum includes the stale node, and most of its hints are unreachable.
            cluster.kill(0);
            cluster.start(STALE_NODE);
            cluster.awaitReady(STALE_NODE);
            cluster.awaitReady(KILLED_NODE);

            assertThat(values(client, CLEARED)).isEmpty();
            for (String name : EVICTING) {
                assertThat(values(client, name)).as(name).hasSizeLessThan(KEYS).containsOnly("new");
            }
        }
    }

    private static Cache<String, String> cache(MurmurClient client, String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }

    private static void fill(MurmurClient client, String name, String value, RequestOptions options) {
        IntStream.range(0, KEYS)
                .mapToObj(key -> cache(client, name).async().put("key-" + key, value, options))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Counts entries by listing keys, which does not count as an access for eviction. */
    private static int count(MurmurClient client, String name) {
        return Iterables.size(cache(client, name).keys());
    }

    private static List<String> values(MurmurClient client, String name) {
        RequestOptions read =
                RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM).timeout(WAIT_TIMEOUT);
        return IntStream.range(0, KEYS)
                .mapToObj(key -> cache(client, name).get("key-" + key, read))
                .flatMap(Optional::stream)
                .toList();
    }
}
