package io.murmur.engine.size;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.murmur.engine.CacheBench;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyKind;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.ring.Ring;
import io.murmur.quorum.Layouts;
import io.murmur.spi.Storage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardSizesTest {

    private static final int MANY = 40_000;
    private static final Key KEY = CacheBench.KEY;

    private final CacheBench bench = new CacheBench();
    private final ShardSizes sizes = bench.cache.sizes();
    private long lastMillis;

    private Cell.Live cell(TypedValue value) {
        return new Cell.Live(CacheBench.version(++lastMillis, CacheBench.SELF), Cell.NEVER, value);
    }

    /** Returns the root of a collection, which claims a size without taking that memory. */
    private Cell.Live cell(long bytes) {
        return cell(new TypedValue(
                TypedValue.Kind.PAGED_LIST,
                ByteBuffer.allocate(Long.BYTES).putLong(bytes).array()));
    }

    private void store(String prefix, int count, IntToLongFunction bytes) {
        IntStream.range(0, count)
                .forEach(index -> bench.storage.merge(Key.of("cache", prefix + index), cell(bytes.applyAsLong(index))));
    }

    /** Returns the size once any scan has ended. */
    private CacheSize measure() {
        sizes.measure(CacheBench.CACHE);
        bench.advance(Duration.ofSeconds(2));
        return sizes.measure(CacheBench.CACHE);
    }

    private double exactBytes() {
        return bench.storage.held.entrySet().stream()
                .mapToDouble(held ->
                        held.getValue() instanceof Cell.Live live ? CacheSizeLimit.bytesOf(held.getKey(), live) : 0)
                .sum();
    }

    /** The sizes have a Pareto distribution. Its variance is infinite up to a shape of 2, and its mean up to 1. */
    @ParameterizedTest
    @CsvSource({"key-, 100", "key-, 1.5", "key-, 1", "key-, 0.7", "{tag}, 1.2"})
    void measuresHeavyTailedSizesInBoundedMemory(String prefix, double shape) {
        Random random = new Random(1);
        measure();
        for (int round = 0; round < 2; round++) {
            store(prefix, MANY, index -> (long) (100 * Math.pow(random.nextDouble(), -1 / shape)));
            CacheSize size = measure();

            assertThat(size.total().bytes()).isCloseTo(exactBytes(), withinPercentage(5));
            assertThat(size.total().entries()).isCloseTo(MANY, withinPercentage(5));
            assertThat(size.sample()).hasSizeLessThan(9_000);
        }
    }

    @Test
    @Tag("slow")
    void measuresLargeCacheAfterRestartWithoutReadingAllOfIt() {
        Random random = new Random(1);
        store("key-", MANY, index -> (long) (20_000 / random.nextDouble()));
        bench.storage.bytesToScan = (long) exactBytes();
        bench.storage.isSlow = true;
        assertThat(measure().isScanning())
                .as("while a sampled key is being read")
                .isTrue();
        assertThat(bench.storage.reads).isOne();
        bench.storage.isSlow = false;
        bench.storage.catchUp();

        CacheSize size = measure();

        assertThat(size.isScanning()).isFalse();
        assertThat(size.total().bytes()).isCloseTo(exactBytes(), withinPercentage(5));
        assertThat(size.total().entries()).isCloseTo(MANY, withinPercentage(5));
        assertThat(bench.storage.scannedEntries).isLessThan(MANY / 2);
    }

    @Test
    void countsLargeCollectionOnce() {
        measure();
        store("key-", 6_000, index -> 8);
        bench.storage.merge(KEY, cell(1L << 30));
        assertThat(measure().total().bytes()).isCloseTo(1 << 30, withinPercentage(0.1));

        bench.storage.merge(KEY, new Cell.Tombstone(cell(0).version()));

        assertThat(measure().total().bytes()).isCloseTo(exactBytes(), withinPercentage(5));
    }

    @Test
    void isExactAgainAfterMostValuesHaveExpired() {
        measure();
        for (int index = 0; index < MANY; index++) {
            sizes.changed(
                    Key.of("cache", "brief-" + index),
                    null,
                    new Cell.Live(cell(0).version(), bench.clock().wallMillis() + 1, cell(0).value()));
        }
        assertThat(sizes.measure(CacheBench.CACHE).total().entries()).isEqualTo(MANY);
        store("key-", 7, index -> 100);
        bench.advance(Duration.ofMillis(1));

        assertThat(measure().total()).isEqualTo(new Amount(7, exactBytes()));
    }

    @Test
    void ignoresWriteThatStoredCellSupersedes() {
        measure();
        Cell stale = cell(1000);
        bench.storage.merge(KEY, new Cell.Tombstone(cell(0).version()));

        sizes.overwritten(KEY, stale, false);

        assertThat(measure().total()).isEqualTo(Amount.ZERO);
    }

    @Test
    void forgetsLostValuesAndScansOnceTheStorageIsRebuilt() {
        store("lost-", 5, index -> 100);
        assertThat(measure().total().entries()).isEqualTo(5);
        bench.storage.held.clear();
        bench.storage.held.put(KEY, cell(100));
        bench.storage.fault = Storage.StorageFault.DAMAGED;

        bench.cache.sizeObserver().lost(0, Slots.COUNT - 1);

        assertThat(measure().total()).isEqualTo(Amount.ZERO);
        bench.storage.fault = null;
        assertThat(measure().total().entries()).isOne();
    }

    @Test
    void countsOnlyOwnedPartitions() {
        store("key-", 200, index -> 100);
        for (int nodes : List.of(3, 6, 3)) {
            Ring ring = Layouts.ring(nodes);
            bench.adopt(ring);

            assertThat(measure().total().entries()).isEqualTo((double) bench.storage.held.keySet().stream()
                    .filter(key -> ring.isOwner(CacheBench.SELF, ring.partitionOf(key.slot()), 3))
                    .count());
        }
    }

    @Test
    void extrapolatesPartialScanWithoutItsOutlier() {
        store("key-", 2_000, index -> 100);
        bench.storage.merge(Key.inSlot("cache", KeyKind.ENTRY, 0, "large"), cell(4 << 20));

        KeyCount count = KeyCount.of(measure().sample(), Slots.COUNT / 4, slot -> true, 0);

        assertThat(count.keys()).isCloseTo(2_001, withinPercentage(10));
        assertThat((double) count.bytes()).isCloseTo(exactBytes(), withinPercentage(1));
    }

    @Test
    void keepsItsEstimateWhileRefiningTheSample() {
        measure();
        store("key-", 10_000, index -> 100);
        measure();
        IntStream.range(0, 6_000)
                .forEach(index ->
                        bench.storage.merge(Key.of("cache", "key-" + index), new Cell.Tombstone(cell(0).version())));
        Amount before = measure().total();

        sizes.refine(CacheBench.CACHE);

        assertThat(sizes.measure(CacheBench.CACHE).total()).isEqualTo(before);
        assertThat(measure().sample()).hasSizeGreaterThan(3_800);
    }
}
