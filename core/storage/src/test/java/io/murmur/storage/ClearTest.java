package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that cleared cells disappear and never reappear. */
class ClearTest {

    private static final NodeId NODE = new NodeId(1, 2);
    private static final int HALF = Slots.COUNT / 2;
    private static final Key MARK = RangeTombstone.key("cache", 0, HALF - 1);

    /** A key in the cleared slots. The next two are in other slots and in another cache. */
    private static final Key CLEARED = keyIn("cache", 0, HALF - 1);

    private static final Key NOT_CLEARED = keyIn("cache", HALF, Slots.COUNT - 1);
    private static final Key OTHER = new Key("other", CLEARED.bytes());

    private SeededStore bench;

    @BeforeEach
    void open() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1, Duration.ofSeconds(1)));
    }

    private static Key keyIn(String cache, int first, int last) {
        int number = 0;
        Key key = Key.of(cache, "key");
        while (key.slot() < first || key.slot() > last) {
            key = Key.of(cache, "key" + ++number);
        }
        return key;
    }

    private static Version version(long millis) {
        return new Version(millis << 16, NODE);
    }

    private static Cell live(long millis) {
        return new Cell.Live(version(millis), Cell.NEVER, TypedValue.string(new byte[100]));
    }

    private static Cell tombstone(long millis) {
        return new Cell.Tombstone(version(millis));
    }

    private void clear(long millis) {
        Cell rangeTombstone = RangeTombstone.cell(version(millis));
        assertThat(bench.write(MARK, rangeTombstone)).isEqualTo(new WriteOutcome.Stored(rangeTombstone));
    }

    private @Nullable Cell read(Key key) {
        return ((ReadOutcome.Found) bench.read(key)).cell();
    }

    /** Writes enough keys to another cache to flush and compact all earlier writes. */
    private void forceCompaction(int number) {
        for (int i = 0; i < 60; i++) {
            bench.write(Key.of("filler", "key" + (number + i)), live(1));
        }
        bench.threads.runUntilIdle();
    }

    @Test
    void hidesClearedCellsAcrossRestarts() throws IOException {
        bench.write(CLEARED, live(10));
        bench.write(NOT_CLEARED, live(10));
        bench.write(OTHER, live(10));

        clear(20);

        for (int run = 0; run < 4; run++) {
            assertThat(read(CLEARED)).as("the tombstone of the clear").isEqualTo(tombstone(20));
            assertThat(read(NOT_CLEARED)).isEqualTo(live(10));
            assertThat(read(OTHER)).isEqualTo(live(10));
            assertThat(bench.scanAll())
                    .extracting(KeyedCell::key)
                    .contains(MARK, NOT_CLEARED, OTHER)
                    .doesNotContain(CLEARED);
            // The range tombstone is recovered first from the log, then from a flushed SSTable, then from a compacted
            // one.
            forceCompaction(100 * run);
            bench.powerCut();
        }
    }

    @Test
    void storesOnlyWritesNewerThanClear() {
        clear(20);

        assertThat(bench.write(CLEARED, live(19))).isEqualTo(new WriteOutcome.Stored(tombstone(20)));
        assertThat(read(CLEARED)).isEqualTo(tombstone(20));
        assertThat(bench.write(CLEARED, tombstone(20)))
                .as("the tombstone of the clear can be written back")
                .isEqualTo(new WriteOutcome.Stored(tombstone(20)));
        assertThat(bench.write(CLEARED, live(21))).isEqualTo(new WriteOutcome.Stored(live(21)));
        assertThat(read(CLEARED)).isEqualTo(live(21));
        assertThat(bench.write(CLEARED, live(15))).isEqualTo(new WriteOutcome.Stored(live(21)));
    }

    /** A read waits for an earlier clear just as for an earlier write of its key. */
    @Test
    void readWaitsForPendingClear() {
        bench.write(CLEARED, live(10));
        List<ReadOutcome> outcomes = new ArrayList<>();

        bench.threads.shard(0).execute(() -> {
            Storage storage = bench.store.shard(0);
            storage.write(MARK, RangeTombstone.cell(version(20)), Durability.FSYNC, ignored -> {});
            assertThat(storage.readFromMemory(CLEARED)).isNull();
            storage.read(CLEARED, outcomes::add);
        });
        bench.threads.runUntilIdle();

        assertThat(outcomes).containsExactly(new ReadOutcome.Found(tombstone(20)));
        assertThat(read(CLEARED)).isEqualTo(tombstone(20));
    }

    @Test
    void olderMarkDoesNotClearNewerCells() {
        clear(20);
        bench.write(CLEARED, live(25));

        Cell late = RangeTombstone.cell(version(15));
        assertThat(bench.write(MARK, late)).isEqualTo(new WriteOutcome.Stored(RangeTombstone.cell(version(20))));

        assertThat(read(CLEARED)).isEqualTo(live(25));
        assertThat(bench.write(CLEARED, live(18))).isEqualTo(new WriteOutcome.Stored(live(25)));
    }

    @Test
    void returnsNoTombstoneForClearBeforePurgeBoundary() throws IOException {
        bench.write(CLEARED, live(10));
        clear(20);

        bench.raise(30);

        for (int run = 0; run < 2; run++) {
            assertThat(read(CLEARED)).isNull();
            assertThat(bench.scanAll()).extracting(KeyedCell::key).containsExactly(MARK);
            bench.powerCut();
        }
    }

    @Test
    void appliesEvictionOlderThanPurgeBoundary() throws IOException {
        bench.write(CLEARED, live(10));
        bench.write(NOT_CLEARED, live(12));
        bench.raise(30);

        bench.write(MARK, RangeTombstone.evicting(version(11).timestamp()));

        for (int run = 0; run < 2; run++) {
            assertThat(read(CLEARED))
                    .as("newer than the value on a replica that missed the range tombstone")
                    .isEqualTo(new Cell.Tombstone(new Version(version(11).timestamp(), NodeId.GREATEST)));
            assertThat(read(NOT_CLEARED)).isEqualTo(live(12));
            bench.powerCut();
        }
    }

    @Test
    void compactionReclaimsClearedCells() {
        for (int i = 0; i < 400; i++) {
            bench.write(Key.of("cache", "key" + i), live(10));
        }
        bench.threads.runUntilIdle();
        long before = bench.store.counters().tableBytes();

        clear(20);
        bench.write(RangeTombstone.key("cache", HALF, Slots.COUNT - 1), RangeTombstone.cell(version(20)));
        bench.purge();

        // The smallest SSTable takes 1 MiB.
        assertThat(bench.store.counters().tableBytes()).isLessThan(before / 2);
        assertThat(bench.store.counters().get(StoreCounter.PURGED)).isGreaterThan(300);
        assertThat(bench.scanAll()).hasSize(2);
    }

    @Test
    void deletedMarkClearsNothing() throws IOException {
        clear(20);
        bench.write(MARK, tombstone(25));

        for (int run = 0; run < 2; run++) {
            assertThat(bench.write(CLEARED, live(10 + run))).isEqualTo(new WriteOutcome.Stored(live(10 + run)));
            assertThat(read(CLEARED)).isEqualTo(live(10 + run));
            bench.powerCut();
        }
    }
}
