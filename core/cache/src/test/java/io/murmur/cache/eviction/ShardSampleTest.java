package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.quorum.Bench;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** Estimates of how much a cache holds, also when hash tags crowd its keys into a slot. */
class ShardSampleTest {

    private static final int ENOUGH = 256;
    private static final int CROWDED = Key.of("cache", "{tag}").slot();

    private final Bench bench = new Bench();

    private void hold(String cache, String prefix, int count) {
        for (int number = 0; number < count; number++) {
            bench.storage.held.put(
                    Key.of(cache, prefix + number), new Cell.Live(new Version(1, Bench.SELF), Cell.NEVER, new byte[1]));
        }
    }

    private ShardSample.Found sampleFrom(int slot) {
        List<ShardSample.Found> found = new ArrayList<>();
        Queue<Runnable> loop = new ArrayDeque<>();
        ShardSample.take(
                bench.storage,
                bench.clock(),
                loop::add,
                bench.ring,
                partition -> true,
                cache -> true,
                new ShardSample.Extent(slot, ENOUGH, Long.MAX_VALUE),
                one -> found.add(Objects.requireNonNull(one)));
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
        return found.getFirst();
    }

    private static double estimate(ShardSample.Found found, String cache) {
        return found.of(cache).size() * found.times();
    }

    @Test
    void someKeysThatAreSpreadTellForAll() {
        hold("cache", "key-", 5_000);

        ShardSample.Found found = sampleFrom(CROWDED);

        assertThat(found.of("cache")).hasSizeBetween(ENOUGH, ENOUGH + 10);
        assertThat(estimate(found, "cache")).isBetween(4_000.0, 6_000.0);
        assertThat(found.crowdedSlot()).isEmpty();
    }

    @Test
    void aCrowdedSlotIsCountedToItsEndAndOnceThoughFewOfItsValuesAreKept() {
        hold("cache", "{tag}", 10_000);
        hold("cache", "key-", 1_000);

        ShardSample.Found found = sampleFrom(CROWDED);

        assertThat(estimate(found, "cache")).isBetween(10_950.0, 11_050.0);
        assertThat(found.of("cache")).hasSizeLessThanOrEqualTo(8 * ENOUGH);
        assertThat(found.crowdedSlot()).hasValue(CROWDED);
    }

    @Test
    void aCrowdedSlotStandsForItselfAloneWhereTheOthersAreTooManyToBeLookedAt() {
        hold("crowded", "{tag}", 1_000);
        hold("cache", "key-", 16_000);

        ShardSample.Found found = sampleFrom(CROWDED);

        assertThat(found.of("cache")).hasSizeLessThan(4_000);
        assertThat(estimate(found, "crowded")).isBetween(950.0, 1_050.0);
        assertThat(estimate(found, "cache")).isBetween(14_000.0, 18_000.0);
    }

    @Test
    void manyCrowdedSlotsThatAreAlikeTellForAll() {
        for (int tag = 0; tag < 60; tag++) {
            hold("crowded", "{tag-" + tag + "}", 20);
        }
        hold("cache", "key-", 16_000);

        ShardSample.Found found = sampleFrom(CROWDED);

        assertThat(found.of("crowded")).hasSizeLessThan(500);
        assertThat(estimate(found, "crowded")).isBetween(800.0, 1_600.0);
    }
}
