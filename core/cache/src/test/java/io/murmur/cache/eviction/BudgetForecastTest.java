package io.murmur.cache.eviction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.quorum.Bench;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Hits that another budget would have brought. */
class BudgetForecastTest {

    private static CacheUse.Forecast ofReads(int budget, int keys, int reads) {
        BudgetForecast forecast = new BudgetForecast(budget);
        Random random = new Random(1);
        for (int read = 0; read < reads; read++) {
            forecast.read(Key.of("cache", "key-" + random.nextInt(keys)), true);
        }
        return forecast.result();
    }

    @Test
    void ofFewEntriesItIsExact() {
        BudgetForecast forecast = new BudgetForecast(4);
        for (int round = 0; round < 10; round++) {
            for (int key = 0; key < 6; key++) {
                forecast.read(Key.of("cache", "key-" + key), true);
            }
        }

        // In turns, six keys never are among the last two, and always among the last eight.
        assertThat(forecast.result()).isEqualTo(new CacheUse.Forecast(60, 0, 54));
    }

    @Test
    void whatWasWrittenIsFoundByTheFirstRead() {
        BudgetForecast forecast = new BudgetForecast(4);
        for (int key = 0; key < 10; key++) {
            forecast.written(Key.of("cache", "key-" + key));
        }
        for (int key = 9; key >= 0; key--) {
            forecast.read(Key.of("cache", "key-" + key), true);
        }

        assertThat(forecast.result()).isEqualTo(new CacheUse.Forecast(10, 2, 8));
    }

    /** When all keys are read alike, a cache finds the share of them that it holds. */
    @Test
    void ofManyEntriesSomeKeysTellForAll() {
        CacheUse.Forecast forecast = ofReads(100_000, 400_000, 4_000_000);

        assertThat(forecast.reads()).isLessThan(200_000);
        assertThat((double) forecast.hitsOfHalf() / forecast.reads()).isCloseTo(0.125, within(0.02));
        assertThat((double) forecast.hitsOfTwice() / forecast.reads()).isCloseTo(0.5, within(0.05));
    }

    @Test
    void whatIsNotThereIsFoundWithNoBudget() {
        HitCounters counters = new HitCounters();
        counters.budget("cache", 4);
        Version version = new Version(7, Bench.SELF);
        Map<String, Cell> met = Map.of(
                "deleted", new Cell.Tombstone(version),
                "expired", new Cell.Live(version, 1, new byte[1]),
                "evicted by age", new Cell.Tombstone(ClearMark.evicting(7).version()),
                "evicted alone", new Cell.Live(version.later(1), Cell.ghostExpiry(version.later(1)), new byte[0]));

        for (int read = 0; read < 10; read++) {
            counters.read(Key.of("cache", "never written"), false);
        }
        met.forEach((name, cell) -> {
            Key key = Key.of("cache", name);
            counters.written(key);
            counters.missed(key, cell);
            counters.read(key, false);
        });

        assertThat(counters.hits().values())
                .extracting(CacheUse::forecast)
                .containsExactly(new CacheUse.Forecast(14, 2, 2));
    }

    @Test
    void itFollowsFewKeysOfABudgetThatHasGrownAndAllOfOneThatHasShrunk() {
        BudgetForecast forecast = new BudgetForecast(1_000);
        forecast.written(Key.of("cache", "first"));

        forecast.resize(50_000_000);
        for (int key = 0; key < 100_000; key++) {
            forecast.read(Key.of("cache", "key-" + key), true);
        }
        long reads = forecast.result().reads();
        assertThat(reads).isBetween(1L, 20L);

        forecast.resize(4);
        forecast.written(Key.of("cache", "last"));
        forecast.read(Key.of("cache", "last"), true);
        assertThat(forecast.result()).isEqualTo(new CacheUse.Forecast(reads + 1, 1, 1));
    }
}
