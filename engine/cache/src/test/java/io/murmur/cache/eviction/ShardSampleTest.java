package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cluster.atomic.PinnedCells;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SystemCache;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.quorum.ShardTestBench;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Tests cache size estimates, including for keys that hash tags crowd into one slot. */
class ShardSampleTest {

    private static final int SAMPLE_SIZE = 256;
    private static final int CROWDED_SLOT = Key.of("cache", "{tag}").slot();

    private final ShardTestBench bench = new ShardTestBench();

    private void storeValues(String cache, String prefix, int count) {
        for (int number = 0; number < count; number++) {
            bench.storage.held.put(
                    Key.of(cache, prefix + number),
                    new Cell.Live(new Version(1, ShardTestBench.SELF), Cell.NEVER, TypedValue.string(new byte[1])));
        }
    }

    private ShardSample.Result sampleFrom(int slot) {
        List<ShardSample.Result> found = new ArrayList<>();
        Queue<Runnable> loop = new ArrayDeque<>();
        ShardSample.take(
                bench.storage,
                bench.clock(),
                loop::add,
                bench.ring,
                partition -> true,
                cache -> true,
                PinnedCells::isPinned,
                new ShardSample.Extent(slot, SAMPLE_SIZE, Long.MAX_VALUE),
                result -> found.add(Objects.requireNonNull(result)));
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
        return found.getFirst();
    }

    private static double estimate(ShardSample.Result found, String cache) {
        return found.of(cache).size() * found.scale();
    }

    @Test
    void extrapolatesEvenlySpreadKeys() {
        storeValues("cache", "key-", 5_000);

        ShardSample.Result found = sampleFrom(CROWDED_SLOT);

        assertThat(found.of("cache")).hasSizeBetween(SAMPLE_SIZE, SAMPLE_SIZE + 10);
        assertThat(estimate(found, "cache")).isBetween(4_000.0, 6_000.0);
        assertThat(found.crowdedSlot()).isEmpty();
    }

    @Test
    void countsAllKeysOfLargeSlotWithBoundedSample() {
        storeValues("cache", "{tag}", 10_000);
        storeValues("cache", "key-", 1_000);

        ShardSample.Result found = sampleFrom(CROWDED_SLOT);

        assertThat(estimate(found, "cache")).isBetween(10_950.0, 11_050.0);
        assertThat(found.of("cache")).hasSizeLessThanOrEqualTo(8 * SAMPLE_SIZE);
        assertThat(found.crowdedSlot()).hasValue(CROWDED_SLOT);
    }

    @Test
    void doesNotExtrapolateOutlierSlot() {
        storeValues("crowded", "{tag}", 1_000);
        storeValues("cache", "key-", 16_000);

        ShardSample.Result found = sampleFrom(CROWDED_SLOT);

        assertThat(found.of("cache")).hasSizeLessThan(4_000);
        assertThat(estimate(found, "crowded")).isBetween(950.0, 1_050.0);
        assertThat(estimate(found, "cache")).isBetween(14_000.0, 18_000.0);
    }

    @Test
    void extrapolatesLargeSlotsOfSimilarSize() {
        for (int tag = 0; tag < 60; tag++) {
            storeValues("crowded", "{tag-" + tag + "}", 20);
        }
        storeValues("cache", "key-", 16_000);

        ShardSample.Result found = sampleFrom(CROWDED_SLOT);

        assertThat(found.of("crowded")).hasSizeLessThan(500);
        assertThat(estimate(found, "crowded")).isBetween(800.0, 1_600.0);
    }

    @Test
    void skipsThePagesOfCollections() {
        storeValues(SystemCache.of("cache"), "{tag}", 1_000);
        storeValues("other", "{tag}", 3);
        ShardSample.Result found = sampleFrom(0);
        assertThat(found.of(SystemCache.of("cache"))).hasSizeLessThan(10);
        assertThat(found.of("other")).hasSize(3);
    }
}
