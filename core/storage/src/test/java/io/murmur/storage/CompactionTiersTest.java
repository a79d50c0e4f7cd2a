package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Verifies that SSTables of similar size are compacted when that pays off, and not before. */
class CompactionTiersTest {

    private static final TypedValue VALUE = TypedValue.string(new byte[32_000]);
    /** Gives SSTables just above the smallest tier. */
    private static final int KEYS_PER_TABLE = 110;

    private final SeededStore bench = new SeededStore(new StoreSettings(
            1,
            slot -> 0,
            KEYS_PER_TABLE * 32_000,
            4 << 10,
            1 << 20,
            16,
            Duration.ofMillis(100),
            1 << 20,
            0.05,
            StoreSettings.DEFAULT_PURGE_INTERVAL));
    private long timestamp;

    CompactionTiersTest() throws IOException {}

    @Test
    void rewritesUnreadNewKeysOnlyWhenTheyFillACompaction() {
        for (int table = 0; table < 15; table++) {
            writeTable(table);
        }
        assertThat(bench.store.counters().tables()).isEqualTo(15);

        writeTable(15);
        writeTable(16);

        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isOne();
    }

    @Test
    void compactsFourTablesThatOverwriteEachOther() {
        for (int table = 0; table < 4; table++) {
            writeTable(table % 2);
        }

        assertThat(bench.store.counters().get(StoreCounter.FLUSHES)).isEqualTo(4);
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isOne();
    }

    @Test
    void compactsFourTablesOnceTheyAreSearchedOften() {
        for (int table = 0; table < 4; table++) {
            writeTable(table);
        }
        read(4_000);
        assertThat(bench.store.counters().tables()).isEqualTo(4);

        read(10_000);

        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isOne();
    }

    @Test
    void lookupsDoNotRepeatFailedCompaction() {
        for (int table = 0; table < 4; table++) {
            writeTable(table);
        }
        bench.faults.fill("tables/");
        long before = bench.faults.tableBytesWritten();
        read(14_000);
        long afterFailure = bench.faults.tableBytesWritten();

        read(2_000);

        assertThat(bench.faults.tableBytesWritten()).isEqualTo(afterFailure).isGreaterThan(before);
    }

    @Test
    void purgesTombstonesDespiteFalsePositivesOfOtherTables() {
        writeTable(0);
        int tombstones = 2_000;
        for (int number = 1; number <= tombstones; number++) {
            bench.write(key(-number), StorageContract.tombstone(++timestamp));
        }

        bench.raise(1_000);
        bench.purge();

        assertThat(bench.store.counters().get(StoreCounter.PURGED)).isEqualTo(tombstones);
    }

    private void writeTable(int range) {
        for (int number = 0; number < KEYS_PER_TABLE; number++) {
            bench.write(
                    key(range * KEYS_PER_TABLE + number),
                    new Cell.Live(new Version(++timestamp, new NodeId(1, 1)), Cell.NEVER, VALUE));
        }
        bench.threads.runUntilIdle();
    }

    private void read(int count) {
        for (int read = 0; read < count; read++) {
            bench.read(key(read % (4 * KEYS_PER_TABLE)));
        }
        bench.threads.runUntilIdle();
    }
}
