package io.murmur.engine.eviction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.quorum.ShardTestBench;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class HitRatioForecastTest {

    private static CacheUsage.Forecast forecastUniformReads(int capacity, int keys, int reads) {
        HitRatioForecast forecast = new HitRatioForecast(capacity);
        Random random = new Random(1);
        for (int read = 0; read < reads; read++) {
            forecast.recordRead(Key.of("cache", "key-" + random.nextInt(keys)), true);
        }
        return forecast.result();
    }

    @Test
    void isExactForSmallCache() {
        HitRatioForecast forecast = new HitRatioForecast(4);
        for (int round = 0; round < 10; round++) {
            for (int key = 0; key < 6; key++) {
                forecast.recordRead(Key.of("cache", "key-" + key), true);
            }
        }

        // Six keys read in a cycle always miss an LRU cache of two, and always hit one of eight.
        assertThat(forecast.result()).isEqualTo(new CacheUsage.Forecast(60, 0, 54));
    }

    @Test
    void firstReadAfterWriteIsHit() {
        HitRatioForecast forecast = new HitRatioForecast(4);
        for (int key = 0; key < 10; key++) {
            forecast.recordWrite(Key.of("cache", "key-" + key));
        }
        for (int key = 9; key >= 0; key--) {
            forecast.recordRead(Key.of("cache", "key-" + key), true);
        }

        assertThat(forecast.result()).isEqualTo(new CacheUsage.Forecast(10, 2, 8));
    }

    /** With uniform reads, the hit ratio equals the fraction of keys that fit in the cache. */
    @Test
    void estimatesLargeCacheFromSampledKeys() {
        CacheUsage.Forecast forecast = forecastUniformReads(8_000, 32_000, 400_000);

        assertThat(forecast.reads()).isLessThan(80_000);
        assertThat((double) forecast.hitsOfHalf() / forecast.reads()).isCloseTo(0.125, within(0.02));
        assertThat((double) forecast.hitsOfTwice() / forecast.reads()).isCloseTo(0.5, within(0.05));
    }

    @Test
    void deletedAndExpiredKeysMissAtAnySizeLimit() {
        HitCounters counters = new HitCounters();
        counters.setCapacity("cache", 4);
        Version version = new Version(7, ShardTestBench.SELF);
        Map<String, Cell> cells = Map.of(
                "deleted", new Cell.Tombstone(version),
                "expired", new Cell.Live(version, 1, TypedValue.string(new byte[1])),
                "evicted by age", new Cell.Tombstone(RangeTombstone.evicting(7).version()),
                "evicted alone",
                        new Cell.Live(
                                version.later(1), Cell.evictionTombstoneExpiry(version.later(1)), TypedValue.EVICTED));

        for (int read = 0; read < 10; read++) {
            counters.recordRead(Key.of("cache", "never written"), false);
        }
        cells.forEach((name, cell) -> {
            Key key = Key.of("cache", name);
            counters.recordWrite(key);
            counters.missed(key, cell);
            counters.recordRead(key, false);
        });

        assertThat(counters.hits().values())
                .extracting(CacheUsage::forecast)
                .containsExactly(new CacheUsage.Forecast(14, 2, 2));
    }

    @Test
    void adaptsSamplingRateToSizeLimit() {
        HitRatioForecast forecast = new HitRatioForecast(1_000);
        forecast.recordWrite(Key.of("cache", "first"));

        forecast.resize(50_000_000);
        for (int key = 0; key < 100_000; key++) {
            forecast.recordRead(Key.of("cache", "key-" + key), true);
        }
        long reads = forecast.result().reads();
        assertThat(reads).isBetween(1L, 20L);

        forecast.resize(4);
        forecast.recordWrite(Key.of("cache", "last"));
        forecast.recordRead(Key.of("cache", "last"), true);
        assertThat(forecast.result()).isEqualTo(new CacheUsage.Forecast(reads + 1, 1, 1));
    }
}
