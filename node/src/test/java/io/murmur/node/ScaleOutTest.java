package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.model.ring.RingChange;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the removal of unowned data with real files. Each key has one replica, so no other can hide a loss. */
@Tag("soak")
class ScaleOutTest {

    private static final int KEYS = 600;
    private static final int VALUE_BYTES = 50_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void freesDiskSpaceAndNeitherLosesNorRestoresKeys() throws Exception {
        try (TestCluster cluster =
                TestCluster.started(folder, Map.of("replicas", "1", "caches", "default:compression=none"), "a")) {
            Node former = cluster.node("a");
            try (MurmurClient client = cluster.client()) {
                Cache<String, String> cache = TestCluster.strings(client);
                for (int i = 0; i < KEYS; i++) {
                    cache.put("key-" + i, value(i));
                }
                cluster.add("b");
                Node joined = cluster.start("b", "zone", "zone-a");
                Await.until(
                        "a has removed data",
                        TIMEOUT,
                        () -> former.engine().cleanup().freedBytes() > 0);
                assertThat(former.store().counters().tableBytes()).isLessThan(KEYS * VALUE_BYTES * 3L / 4);
                assertThat(former.store().counters().get(StoreCounter.DELETED_TABLES))
                        .isPositive();
                Await.until("a collection unmaps the deleted files", () -> {
                    System.gc();
                    return !isDeletedFileMapped();
                });
                assertContents(cache, i -> true);

                for (int i = 0; i < KEYS; i += 3) {
                    cache.delete("key-" + i);
                }
                joined.engine().change(new RingChange.Leave(joined.self()), (ring, rejection) -> {});
                Await.until(
                        "b has left",
                        TIMEOUT,
                        () -> Objects.requireNonNull(former.ringIfFormed()).member(joined.self()) == null);
            }
            cluster.stop("b");
            cluster.stop("a");
            cluster.start("a");
            cluster.awaitConnected();
            try (MurmurClient client = cluster.client()) {
                assertContents(TestCluster.strings(client), i -> i % 3 != 0);
            }
        }
    }

    private static void assertContents(Cache<String, String> cache, IntPredicate isPresent) {
        for (int i = 0; i < KEYS; i++) {
            assertThat(cache.get("key-" + i).orElse(null))
                    .as("key-" + i)
                    .isEqualTo(isPresent.test(i) ? value(i) : null);
        }
    }

    private static String value(int number) {
        return number + "x".repeat(VALUE_BYTES);
    }

    /** Returns whether a deleted file of the cluster is memory-mapped. Only Linux reports that. */
    private boolean isDeletedFileMapped() {
        Path maps = Path.of("/proc/self/maps");
        try {
            return Files.exists(maps)
                    && Files.readAllLines(maps).stream()
                            .anyMatch(line -> line.contains(folder.toString()) && line.endsWith("(deleted)"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
