package io.murmur.storage;

import io.murmur.spi.Fatal;
import java.time.Duration;

/** Store settings so small that a few hundred writes trigger flushes, compactions and new log segments. */
final class TestSettings {

    /** Fails the test on a fatal error. */
    static final Fatal FAIL_ON_FATAL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    private TestSettings() {}

    /** Returns settings under which nothing is flushed. */
    static StoreSettings logOnly() {
        return new StoreSettings(
                1,
                slot -> 0,
                1 << 20,
                4 << 10,
                1 << 10,
                1000,
                Duration.ofMillis(100),
                1 << 20,
                0.05,
                StoreSettings.DEFAULT_PURGE_INTERVAL);
    }

    /**
     * Returns settings for real files, where flushes wait for several fsyncs. Memtables are large enough that a few
     * hundred writes cause no backpressure.
     */
    static StoreSettings small(int shards) {
        return new StoreSettings(
                shards,
                slot -> slot % shards,
                28 << 10,
                4 << 10,
                16 << 10,
                3,
                Duration.ofMillis(100),
                1 << 20,
                0.0,
                StoreSettings.DEFAULT_PURGE_INTERVAL);
    }

    /** Returns tiny settings with a row cache large enough for all cells. */
    static StoreSettings tinyWithLargeRowCache() {
        return new StoreSettings(
                1,
                slot -> 0,
                1_800,
                1 << 20,
                600,
                3,
                Duration.ofMillis(100),
                1 << 20,
                0.05,
                StoreSettings.DEFAULT_PURGE_INTERVAL);
    }

    static StoreSettings tiny(int shards) {
        return new StoreSettings(
                shards,
                slot -> slot % shards,
                1_800,
                4 << 10,
                600,
                3,
                Duration.ofMillis(100),
                1 << 20,
                0.05,
                StoreSettings.DEFAULT_PURGE_INTERVAL);
    }

    static StoreSettings tiny(int shards, Duration purgeInterval) {
        StoreSettings tiny = tiny(shards);
        return new StoreSettings(
                shards,
                tiny.shardOfSlot(),
                tiny.memtableBytes(),
                tiny.rowCacheBytes(),
                tiny.logSegmentBytes(),
                tiny.maxLogSegments(),
                tiny.syncInterval(),
                tiny.maxPendingBytes(),
                tiny.freeDiskFloor(),
                purgeInterval);
    }
}
