package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.NearCache;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the staleness bound of a near cache over millions of reads while nodes restart. */
@Tag("slow")
@Timeout(120)
class NearStalenessTest {

    private static final Duration MAX_STALENESS = Duration.ofMillis(300);
    private static final int MAX_WRITES = 1_000_000;
    private static final int READS = 2_000_000;

    @TempDir
    Path folder = Path.of("");

    /** The {@code nanoTime} at which each value was acknowledged, or 0 if it was not. */
    private final AtomicLongArray acknowledged = new AtomicLongArray(MAX_WRITES + 2);

    private final AtomicBoolean isStopped = new AtomicBoolean();

    @Test
    void readsNeverExceedStalenessBound() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                MurmurClient writing = cluster.client();
                MurmurClient reading = cluster.client()) {
            Cache<String, Long> cache = writing.cache("default", Codec.string(), Codec.decimal());
            NearCache<String, Long> near =
                    reading.cache("default", Codec.string(), Codec.decimal()).near(1 << 20, MAX_STALENESS);
            CompletableFuture<Void> writer =
                    CompletableFuture.runAsync(() -> write(cache), task -> new Thread(task, "writer").start());
            CompletableFuture<Void> faults =
                    CompletableFuture.runAsync(() -> stopAndStart(cluster), task -> new Thread(task, "faults").start());

            long maxStalenessNanos = 0;
            long reads = 0;
            while (reads < READS || !faults.isDone()) {
                long before = System.nanoTime();
                try {
                    long found = near.get("k").orElse(0L);
                    long since = acknowledged.get((int) found + 1);
                    maxStalenessNanos = Math.max(maxStalenessNanos, since == 0 ? 0 : before - since);
                    reads++;
                } catch (MurmurException e) {
                    // A failed read does not violate the staleness bound.
                    assertThat(e).isNotInstanceOf(InvalidRequestException.class);
                }
            }
            isStopped.set(true);
            writer.join();
            faults.join();

            assertThat(Duration.ofNanos(maxStalenessNanos)).isPositive().isLessThan(MAX_STALENESS);
        }
    }

    private void write(Cache<String, Long> cache) {
        for (long number = 1; number < MAX_WRITES && !isStopped.get(); number++) {
            try {
                cache.put("k", number);
                acknowledged.set((int) number, System.nanoTime());
            } catch (MurmurException e) {
                // The outcome is unknown, so this write does not make the previous value stale.
                acknowledged.set((int) number, 0);
            }
        }
    }

    private static void stopAndStart(TestCluster cluster) {
        try {
            for (String name : new String[] {"b", "c"}) {
                cluster.stop(name);
                cluster.start(name);
                cluster.awaitConnected();
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }
}
