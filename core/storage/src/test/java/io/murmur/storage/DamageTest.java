package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.simulation.SimulatedCrash;
import io.murmur.spi.CellObserver;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Rebuild;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.log.LogOffsets;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that the store rejects requests for exactly the slots of a damaged file until they are rebuilt (invariant 8).
 */
class DamageTest {

    private static final int LAST_SLOT = Slots.COUNT - 1;
    private static final int KEYS = 100;

    private SeededStore bench;

    @BeforeEach
    void open() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1));
    }

    private Rebuild rebuild() {
        return bench.store.rebuild(0);
    }

    private static Cell cell(int number) {
        return live(1_000 + number, 100);
    }

    private void fillAll() {
        for (int number = 0; number < KEYS; number++) {
            bench.write(key(number), cell(number));
        }
        bench.threads.runUntilIdle();
    }

    private void corruptSsTable(int index) throws IOException {
        String table = bench.files("tables", ".mapdb").get(index);
        bench.disk.flipBit(table, bench.size(table) / 2, 5);
    }

    private WriteOutcome rebuildWrite(Key key, Cell cell) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        bench.threads.shard(0).execute(() -> rebuild().write(key, cell, outcomes::add));
        bench.threads.runUntil(() -> !outcomes.isEmpty());
        return outcomes.get(0);
    }

    private List<KeyedCell> rebuildScan() {
        List<ScanOutcome> outcomes = new ArrayList<>();
        bench.threads.shard(0).execute(() -> rebuild().scan(0, LAST_SLOT, null, 10_000, outcomes::add));
        bench.threads.runUntil(() -> !outcomes.isEmpty());
        return ((ScanOutcome.CellPage) outcomes.get(0)).entries();
    }

    private void done(int firstSlot, int lastSlot) {
        List<Boolean> done = new ArrayList<>();
        bench.threads.shard(0).execute(() -> rebuild().markRebuilt(firstSlot, lastSlot, () -> done.add(true)));
        bench.threads.runUntil(() -> !done.isEmpty());
    }

    private void rebuildAll() {
        for (int number = 0; number < KEYS; number++) {
            assertThat(rebuildWrite(key(number), cell(number))).isEqualTo(new WriteOutcome.Stored(cell(number)));
        }
        done(0, LAST_SLOT);
    }

    private void assertRejected(Key key) {
        ReadOutcome read = bench.read(key);
        assertThat(read).isInstanceOf(ReadOutcome.Refused.class);
        assertThat(((ReadOutcome.Refused) read).fault()).isEqualTo(StorageFault.DAMAGED);
        WriteOutcome write = bench.write(key, live(5_000, 10));
        assertThat(write).isInstanceOf(WriteOutcome.Refused.class);
        assertThat(((WriteOutcome.Refused) write).fault()).isEqualTo(StorageFault.DAMAGED);
        ScanOutcome scan = bench.scan(null, 10);
        assertThat(scan).isInstanceOf(ScanOutcome.Refused.class);
        assertThat(((ScanOutcome.Refused) scan).fault()).isEqualTo(StorageFault.DAMAGED);
    }

    private void assertIntact() {
        assertThat(bench.store.damage()).isEmpty();
        for (int number = 0; number < KEYS; number++) {
            assertThat(bench.read(key(number))).isEqualTo(new ReadOutcome.Found(cell(number)));
        }
        assertThat(bench.scanAll()).hasSize(KEYS);
    }

    // ---- rejected and served slots

    @Test
    void rejectsOnlySlotsOfDamagedSsTable() throws IOException {
        List<Key> keys = new ArrayList<>();
        for (int number = 0; number < 3_000; number++) {
            Key key = key(number);
            if (key.slot() >= 5_000 && key.slot() < 6_000) {
                keys.add(key);
            }
        }
        int writes = 0;
        while (bench.files("tables", ".mapdb").isEmpty()) {
            bench.write(keys.get(writes % 50), live(100 + writes, 100));
            writes++;
            bench.threads.runUntilIdle();
        }
        Key elsewhere = Key.of("default", "{elsewhere}");
        assertThat(elsewhere.slot()).isGreaterThan(6_000);
        bench.write(elsewhere, live(50_000, 10));

        corruptSsTable(0);
        bench.powerCut();

        assertRejected(keys.get(0));
        assertThat(bench.read(elsewhere)).isEqualTo(new ReadOutcome.Found(live(50_000, 10)));
        assertThat(bench.write(elsewhere, live(50_001, 10))).isEqualTo(new WriteOutcome.Stored(live(50_001, 10)));
        assertThat(rebuild().needsRebuild(keys.get(0).slot())).isTrue();
        assertThat(rebuild().needsRebuild(elsewhere.slot())).isFalse();
        assertThat(bench.store.damage()).hasSize(1).first().asString().contains("being rebuilt");
    }

    @Test
    void quarantinesDamagedFiles() throws IOException {
        fillAll();
        String table = bench.files("tables", ".mapdb").get(0);
        corruptSsTable(0);

        bench.powerCut();

        assertThat(bench.files("damaged", "")).contains("damaged" + table.substring("tables".length()));
        assertThat(bench.files("tables", "")).doesNotContain(table);
    }

    @Test
    void remembersDamageAcrossRestarts() throws IOException {
        fillAll();
        corruptSsTable(0);
        for (int run = 0; run < 3; run++) {
            bench.powerCut();
            bench.threads.runUntilIdle();
            assertThat(bench.store.damage()).hasSize(1);
            assertRejected(key(1));
        }
    }

    @Test
    @Tag("slow")
    void remembersDamageAfterCrashDuringRecovery() throws IOException {
        boolean crashed = true;
        for (int call = 1; crashed; call++) {
            open();
            fillAll();
            corruptSsTable(0);
            bench.disk.crash();
            bench.disk.crashInside(call);
            try {
                bench.start();
                crashed = false;
            } catch (SimulatedCrash e) {
                bench.disk.crash();
            }
            bench.disk.heal();
            bench.start();

            assertThat(bench.store.damage()).as("call %d", call).isNotEmpty();
            assertRejected(key(1));
        }
    }

    // ---- rebuilding

    @Test
    void servesRebuiltSlotsAcrossRestarts() throws IOException {
        fillAll();
        corruptSsTable(0);
        bench.powerCut();
        List<KeyedCell> left = rebuildScan();
        assertThat(left.size()).isBetween(1, KEYS - 1);

        rebuildAll();

        for (int run = 0; run < 3; run++) {
            assertIntact();
            bench.powerCut();
        }
    }

    @Test
    void servesRebuiltSlotOnlyAfterMetadataIsDurable() throws IOException {
        fillAll();
        corruptSsTable(0);
        bench.powerCut();
        bench.faults.fill("slots/");
        List<Boolean> done = new ArrayList<>();
        bench.threads.shard(0).execute(() -> rebuild().markRebuilt(0, LAST_SLOT, () -> done.add(true)));
        bench.threads.runUntilIdle();

        assertThat(done).isEmpty();
        assertRejected(key(1));
        bench.faults.fill(null);
        bench.powerCut();
        assertRejected(key(1));
    }

    @Test
    void slotsAreRebuiltOneByOne() throws IOException {
        fillAll();
        corruptSsTable(0);
        bench.powerCut();
        Key low = key(1);

        done(low.slot(), low.slot());

        assertThat(rebuild().needsRebuild(low.slot())).isFalse();
        assertThat(bench.read(low)).isInstanceOf(ReadOutcome.Found.class);
        assertThat(bench.store.damage()).hasSize(1);
        assertThat(bench.scan(null, 10)).isInstanceOf(ScanOutcome.Refused.class);
        bench.powerCut();
        assertThat(rebuild().needsRebuild(low.slot())).isFalse();
        assertThat(bench.store.damage()).hasSize(1);
    }

    @Test
    void damageResetsPurgeBoundary() throws IOException {
        fillAll();
        bench.raise(500);
        corruptSsTable(0);
        bench.powerCut();
        int slot = key(1).slot();

        assertThat(bench.store.purgeBoundaries(0).of(slot)).isEqualTo(PurgeBoundaries.NONE);
        bench.raise(600);
        assertThat(bench.store.purgeBoundaries(0).of(slot)).isEqualTo(PurgeBoundaries.NONE);
        rebuildAll();
        for (int run = 0; run < 2; run++) {
            assertIntact();
            assertThat(bench.store.purgeBoundaries(0).of(slot)).isEqualTo(PurgeBoundaries.NONE);
            bench.powerCut();
        }
        bench.raise(700);
        assertThat(bench.store.purgeBoundaries(0).of(slot)).isEqualTo(700);
    }

    @Test
    void rebuildAcceptsCellsOlderThanPurgeBoundary() throws IOException {
        Cell old = live(10 << 16, 100);
        bench.raise(20);
        assertThat(rebuild().needsRebuild(key(1).slot())).isFalse();
        assertThat(bench.write(key(1), old)).isEqualTo(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
        assertThat(bench.read(key(1))).isEqualTo(ReadOutcome.Found.NOTHING);

        assertThat(rebuildWrite(key(1), old)).isEqualTo(new WriteOutcome.Stored(old));

        for (int run = 0; run < 2; run++) {
            assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(old));
            assertThat(bench.write(key(2), old)).isEqualTo(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
            bench.powerCut();
        }
    }

    @Test
    void runtimeDamageNotifiesObserverAndBypassesRowCache() throws IOException {
        fillAll();
        List<String> events = new ArrayList<>();
        bench.start();
        bench.store.observe(0, new CellObserver() {
            @Override
            public void changed(Key key, @Nullable CellView previous, Cell now) {}

            @Override
            public void overwritten(Key key, Cell written, boolean isRead) {}

            @Override
            public void changed(int firstSlot, int lastSlot) {
                events.add("changed");
            }
        });
        bench.threads.shard(0).execute(() -> rebuild().onRebuildNeeded(() -> events.add("due")));
        for (int number = 0; number < KEYS; number++) {
            bench.read(key(number));
        }
        List<String> tables = bench.files("tables", ".mapdb");
        for (String table : tables) {
            bench.disk.flipBit(table, bench.size(table) - 1, 0);
        }
        scrub();

        assertThat(bench.store.damage()).hasSize(tables.size());
        assertThat(events).hasSize(2 * tables.size()).startsWith("changed", "due");
        assertRejected(key(1));
        rebuildAll();
        rebuildAll();
        assertIntact();
        bench.powerCut();
        assertIntact();
    }

    private void scrub() {
        bench.threads.advance(Duration.ofDays(1));
        for (int step = 0; step < 100; step++) {
            bench.threads.runUntilIdle();
            bench.threads.advance(Duration.ofMillis(50));
        }
    }

    @Test
    void repeatsRebuildAfterFurtherDamage() throws IOException {
        fillAll();
        corruptSsTable(0);
        bench.powerCut();
        List<String> events = new ArrayList<>();
        bench.threads.shard(0).execute(() -> rebuild().onRebuildNeeded(() -> events.add("due")));
        bench.threads.runUntilIdle();
        assertThat(events).hasSize(1);
        for (int number = 0; number < KEYS; number++) {
            rebuildWrite(key(number), cell(number));
        }
        bench.threads.runUntilIdle();

        String table = bench.files("tables", ".mapdb").get(0);
        bench.disk.flipBit(table, bench.size(table) - 1, 0);
        scrub();
        assertThat(events).hasSize(2);
        done(0, LAST_SLOT);

        assertThat(events).hasSize(3);
        assertThat(bench.store.damage()).isNotEmpty();
        assertRejected(key(1));
        rebuildAll();
        assertIntact();
    }

    /** In any interleaving with damage detection and quarantine, a read is either complete or rejected. */
    @Test
    void readsDuringQuarantineAreCompleteOrRejected() throws IOException {
        assertThat(readDuringQuarantine(0))
                .hasAtLeastOneElementOfType(ReadOutcome.Refused.class)
                .hasAtLeastOneElementOfType(ScanOutcome.Refused.class);
    }

    @Test
    @Tag("random")
    void readsDuringQuarantineAreCompleteOrRejectedUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(10), this::readDuringQuarantine);
    }

    /** Verifies the outcomes of reads and scans, and returns them. */
    private List<Object> readDuringQuarantine(long seed) throws IOException {
        bench = new SeededStore(TestSettings.tiny(1), seed);
        fillAll();
        for (String table : bench.files("tables", ".mapdb")) {
            bench.disk.flipBit(table, bench.size(table) - 1, 0);
        }
        List<ReadOutcome> reads = new ArrayList<>();
        List<ScanOutcome> pages = new ArrayList<>();
        bench.threads.advance(Duration.ofDays(1));
        for (int step = 0; step < 60; step++) {
            Key key = key(step % 20);
            bench.threads.shard(0).execute(() -> {
                bench.store.shard(0).read(key, outcome -> {
                    reads.add(outcome);
                    assertThat(outcome).isNotEqualTo(ReadOutcome.Found.NOTHING);
                });
                bench.store.shard(0).scan(0, LAST_SLOT, null, 10_000, pages::add);
            });
            for (int task = 0; task < 3; task++) {
                bench.threads.step();
            }
            bench.threads.advance(Duration.ofMillis(50));
        }
        bench.threads.runUntilIdle();

        for (ScanOutcome page : pages) {
            if (page instanceof ScanOutcome.CellPage whole) {
                assertThat(whole.entries()).as("seed %d", seed).hasSize(KEYS);
            }
        }
        return Stream.<Object>concat(reads.stream(), pages.stream()).toList();
    }

    @Test
    void rejectsDamagedSlotsWhileFullDiskDelaysQuarantine() throws IOException {
        fillAll();
        String table = bench.files("tables", ".mapdb").get(0);
        bench.disk.flipBit(table, bench.size(table) - 1, 0);
        bench.faults.fill("slots/");
        scrub();

        assertThat(bench.store.damage()).hasSize(1);
        assertRejected(key(1));
        assertThat(bench.files("tables", "")).contains(table);

        bench.faults.fill(null);
        bench.threads.advance(Duration.ofSeconds(2));
        bench.threads.runUntilIdle();
        assertThat(bench.files("tables", "")).doesNotContain(table);
        bench.powerCut();
        assertThat(bench.store.damage()).hasSize(1);
    }

    @Test
    void rebuildCannotCompleteWhileDamagedSsTableIsLive() throws IOException {
        fillAll();
        List<String> events = new ArrayList<>();
        bench.threads.shard(0).execute(() -> rebuild().onRebuildNeeded(() -> events.add("due")));
        List<String> tables = bench.files("tables", ".mapdb");
        for (String table : tables) {
            bench.disk.flipBit(table, bench.size(table) - 1, 0);
        }
        bench.faults.fill("manifest/");
        scrub();
        assertThat(bench.files("tables", ".mapdb")).isEqualTo(tables);

        // Simulates rebuilds that write nothing, because the readable cells matched those of the other replicas.
        for (int time = 0; time < 3; time++) {
            bench.threads.shard(0).execute(() -> rebuild().markRebuilt(0, LAST_SLOT, () -> events.add("done")));
            bench.threads.runUntilIdle();
        }
        assertThat(events).isEmpty();
        assertRejected(key(1));

        bench.faults.fill(null);
        bench.threads.advance(Duration.ofSeconds(2));
        bench.threads.runUntilIdle();
        // A rebuild is requested for each removed SSTable, and after each premature completion.
        assertThat(events)
                .startsWith("due", "done", "due", "done", "due", "done", "due")
                .hasSize(6 + tables.size());
        assertThat(bench.files("tables", ".mapdb")).isEmpty();
        assertRejected(key(1));
        rebuildAll();
        rebuildAll();
        assertIntact();
        bench.powerCut();
        assertIntact();
    }

    @Test
    void repeatsRebuildStartedBeforeDamage() throws IOException {
        fillAll();
        List<String> events = new ArrayList<>();
        bench.threads.shard(0).execute(() -> rebuild().onRebuildNeeded(() -> events.add("due")));
        String table = bench.files("tables", ".mapdb").get(0);
        bench.disk.flipBit(table, bench.size(table) - 1, 0);
        scrub();

        bench.threads.shard(0).execute(() -> rebuild().markRebuilt(0, LAST_SLOT, () -> events.add("done")));
        bench.threads.runUntilIdle();

        assertThat(events).containsExactly("due", "done", "due");
        assertRejected(key(1));
        rebuildAll();
        assertIntact();
    }

    @ParameterizedTest
    @CsvSource({"manifest/manifest, 7", "manifest/manifest, 13", "slots/slotMetadata, 7", "slots/slotMetadata, 20"})
    void damagedMetadataKeepsAllCellsAndRebuildsAllSlots(String name, int offset) throws IOException {
        fillAll();
        bench.disk.flipBit(name, offset, 0);

        for (int run = 0; run < 2; run++) {
            bench.powerCut();
            assertThat(bench.store.damage()).singleElement().asString().contains("was damaged; all slots");
            assertRejected(key(1));
        }

        done(0, LAST_SLOT);
        assertIntact();
    }

    // ---- the log

    @Test
    void damagedLogKeepsValidRecordsAndRebuildsAllSlots() throws IOException {
        bench = new SeededStore(TestSettings.logOnly());
        for (int number = 0; number < KEYS; number++) {
            bench.write(key(number), cell(number));
        }
        String segment = bench.files("log", ".log").get(1);
        bench.disk.flipBit(segment, LogOffsets.IN_FIRST_RECORD, 3);

        for (int run = 0; run < 3; run++) {
            bench.powerCut();
            assertThat(bench.store.damage()).hasSize(1).first().asString().contains("log segment 2");
            assertRejected(key(1));
            assertThat(rebuildScan()).hasSize(KEYS - 1);
        }
        assertThat(bench.files("damaged", "")).containsExactly("damaged" + segment.substring("log".length()));

        rebuildAll();
        assertIntact();
        bench.powerCut();
        assertIntact();
        assertThat(bench.write(key(1), live(9_000, 10))).isEqualTo(new WriteOutcome.Stored(live(9_000, 10)));
    }

    @Test
    @Tag("slow")
    void recoveryOfDamagedLogIsCrashSafe() throws IOException {
        boolean crashed = true;
        for (int call = 1; crashed; call++) {
            bench = new SeededStore(TestSettings.logOnly());
            fillAll();
            String segment = bench.files("log", ".log").get(2);
            bench.disk.flipBit(segment, LogOffsets.IN_FIRST_RECORD, 3);
            bench.disk.crash();
            bench.disk.crashInside(call);
            try {
                bench.start();
                crashed = false;
            } catch (SimulatedCrash e) {
                bench.disk.crash();
            }
            bench.disk.heal();
            bench.start();

            assertThat(bench.store.damage()).as("call %d", call).isNotEmpty();
            assertRejected(key(1));
            assertThat(rebuildScan()).as("call %d", call).hasSize(KEYS - 1);
        }
    }

    @Test
    void retainsDamagedLogUntilValidRecordsAreFlushed() throws IOException {
        bench = new SeededStore(TestSettings.logOnly());
        fillAll();
        String segment = bench.files("log", ".log").get(2);
        bench.disk.flipBit(segment, LogOffsets.IN_FIRST_RECORD, 3);

        bench.faults.fill("tables/");
        assertThatThrownBy(bench::powerCut).isInstanceOf(IOException.class).hasMessageContaining("free disk space");
        bench.faults.fill(null);
        bench.powerCut();

        assertThat(bench.store.damage()).isNotEmpty();
        assertThat(rebuildScan()).hasSize(KEYS - 1);
    }

    @Test
    void damageInvalidatesRowCache() throws IOException {
        bench = new SeededStore(TestSettings.tinyWithLargeRowCache());
        fillAll();
        bench.read(key(1));
        for (String table : bench.files("tables", ".mapdb")) {
            bench.disk.flipBit(table, bench.size(table) - 1, 0);
        }
        scrub();
        assertRejected(key(1));

        rebuildWrite(key(1), live(9_000, 10));
        done(0, LAST_SLOT);
        done(0, LAST_SLOT);

        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(live(9_000, 10)));
    }

    @Test
    void storesWriteInFlightWhenDamageIsFound() throws IOException {
        fillAll();
        String table = bench.files("tables", ".mapdb").get(0);
        bench.disk.flipBit(table, bench.size(table) - 1, 0);
        List<WriteOutcome> outcomes = bench.startWrite(key(1), live(9_000, 10), Durability.FSYNC);
        scrub();

        assertThat(outcomes).containsExactly(new WriteOutcome.Stored(live(9_000, 10)));
        bench.powerCut();
        assertThat(rebuildScan()).contains(new KeyedCell(key(1), live(9_000, 10)));
    }
}
