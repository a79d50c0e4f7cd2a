package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cache.CacheBench;
import io.murmur.cluster.atomic.TransactionLock;
import io.murmur.model.CacheSettings;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.quorum.Layouts;
import io.murmur.quorum.common.QuorumSettings;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the size estimate of a cache that has one huge collection among more keys than a sample covers. */
class LargeRootsTest {
    private static final long COLLECTION_BYTES = 1L << 30;
    private static final long MAX_OTHER_BYTES = 2 << 20;
    private static final Key QUEUE = Key.of("cache", "queue");

    private final CacheBench bench = new CacheBench(
            Layouts.ring(3),
            settings -> QuorumSettings.of(
                    Map.of(
                            "cache",
                            CacheSettings.named("cache")
                                    .withSizeLimit(new CacheSizeLimit(
                                            100 * COLLECTION_BYTES, Long.MAX_VALUE, CacheSizeLimit.Eviction.LRU))),
                    CacheBench.SHARD));

    private static Cell.Live cell(TypedValue value) {
        return new Cell.Live(new Version(1, CacheBench.SELF), Cell.NEVER, value);
    }

    private void store(Key key, Cell cell) {
        bench.storage.held.put(key, cell);
        bench.cache.largeRoots().overwritten(key, cell, true);
    }

    private long nextEstimate() {
        bench.advance(Duration.ofSeconds(1));
        return Objects.requireNonNull(bench.cache.usageByCache().get("cache")).bytes();
    }

    @Test
    void countsTheCollectionOnceUntilItIsDeleted() {
        bench.adopt(bench.ring);
        IntStream.range(0, 6_000)
                .forEach(index -> store(Key.of("cache", "key-" + index), cell(TypedValue.string(new byte[1]))));
        Cell.Live root = cell(new TypedValue(
                TypedValue.Kind.PAGED_LIST,
                ByteBuffer.allocate(64).putLong(COLLECTION_BYTES).array()));
        for (Cell cell : List.of(
                root,
                cell(new TransactionLock(Version.ZERO, Key.of("default", "decision"), root, null, null).value()),
                root)) {
            store(QUEUE, cell);
            assertThat(nextEstimate()).isBetween(COLLECTION_BYTES, COLLECTION_BYTES + MAX_OTHER_BYTES);
        }
        store(QUEUE, new Cell.Tombstone(root.version()));
        assertThat(nextEstimate()).isBetween(1L, MAX_OTHER_BYTES);
    }
}
