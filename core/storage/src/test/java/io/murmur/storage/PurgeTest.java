package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.CellObserver;
import io.murmur.spi.PurgeBoundaries;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that tombstones and expired cells are dropped only if they precede the purge boundary, and that deleted values
 * never reappear (invariant 5).
 */
class PurgeTest {

    private static final NodeId NODE = new NodeId(1, 2);
    private static final int KEYS = 150;

    private SeededStore bench;

    @BeforeEach
    void open() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1, Duration.ofSeconds(1)));
    }

    private static Cell live(long millis) {
        return expiring(millis, Cell.NEVER);
    }

    private static Cell expiring(long millis, long expiresAt) {
        return new Cell.Live(new Version(millis << 16, NODE), expiresAt, TypedValue.string(new byte[100]));
    }

    private static Cell tombstone(long millis) {
        return new Cell.Tombstone(new Version(millis << 16, NODE));
    }

    private @Nullable Cell read(Key key) {
        ReadOutcome outcome = bench.read(key);
        assertThat(outcome).isInstanceOf(ReadOutcome.Found.class);
        return ((ReadOutcome.Found) outcome).cell();
    }

    /** Writes enough other keys to flush and compact all earlier writes. */
    private void forceCompaction(long millis, int number) {
        for (int i = 0; i < 60; i++) {
            bench.write(key(number + i), live(millis));
        }
        bench.threads.runUntilIdle();
    }

    // ---- visibility

    @Test
    void hidesTombstonesAndExpiredValuesBeforeBoundary() throws IOException {
        bench.write(key(1), tombstone(10));
        bench.write(key(2), expiring(10, 15));
        bench.write(key(3), live(10));
        bench.write(key(4), expiring(10, 30));
        bench.write(key(5), tombstone(20));

        for (int run = 0; run < 2; run++) {
            bench.raise(20);

            assertThat(read(key(1))).isNull();
            assertThat(read(key(2))).isNull();
            assertThat(read(key(3))).isEqualTo(live(10));
            assertThat(read(key(4))).isEqualTo(expiring(10, 30));
            assertThat(read(key(5))).isEqualTo(tombstone(20));
            assertThat(bench.scanAll()).extracting(KeyedCell::key).containsExactlyInAnyOrder(key(3), key(4), key(5));
            bench.powerCut();
        }
    }

    @Test
    void purgeBoundarySurvivesRestart() throws IOException {
        bench.write(key(1), tombstone(10));
        bench.raise(20);

        bench.powerCut();

        assertThat(bench.store.purgeBoundaries(0).of(5)).isEqualTo(20);
        assertThat(read(key(1))).isNull();
        bench.raise(15);
        assertThat(bench.store.purgeBoundaries(0).of(5)).isEqualTo(20);
    }

    @Test
    void decidesVisibilityOnNewestCell() throws IOException {
        bench.write(key(1), live(5));
        bench.write(key(2), tombstone(5));
        forceCompaction(1, 1000);
        bench.write(key(1), tombstone(10));
        bench.write(key(2), live(10));
        forceCompaction(2, 2000);
        bench.raise(20);

        for (int run = 0; run < 2; run++) {
            assertThat(read(key(1))).isNull();
            assertThat(read(key(2))).isEqualTo(live(10));
            assertThat(bench.scanAll())
                    .extracting(KeyedCell::key)
                    .contains(key(2))
                    .doesNotContain(key(1));
            bench.powerCut();
        }
    }

    @Test
    void onlyLastScanPageMayBeEmpty() {
        for (int i = 0; i < KEYS; i++) {
            bench.write(key(i), i % 50 == 0 ? live(10) : tombstone(10));
        }
        bench.raise(20);
        List<Key> found = new ArrayList<>();
        ScanOutcome.CellPage page = (ScanOutcome.CellPage) bench.scan(null, 3);
        while (page.more()) {
            assertThat(page.entries()).isNotEmpty();
            page.entries().forEach(entry -> found.add(entry.key()));
            page = (ScanOutcome.CellPage) bench.scan(found.get(found.size() - 1), 3);
        }
        page.entries().forEach(entry -> found.add(entry.key()));

        assertThat(found).containsExactlyInAnyOrder(key(0), key(50), key(100));
    }

    @Test
    void scanSeesConcurrentWriteToSkippedRange() throws IOException {
        assertPageShowsConcurrentWrite(3);
    }

    @Test
    @Tag("soak")
    void scanSeesConcurrentWriteInAnyInterleaving() throws IOException {
        assertPageShowsConcurrentWrite(1);
    }

    private void assertPageShowsConcurrentWrite(int stride) throws IOException {
        int writtenFirst = 0;
        for (int steps = 2; steps < 40; steps += stride) {
            open();
            TreeSet<Key> keys = new TreeSet<>();
            for (int i = 0; i < KEYS; i++) {
                keys.add(key(i));
                bench.write(key(i), tombstone(10));
            }
            bench.raise(20);
            bench.threads.runUntilIdle();
            List<Boolean> wasWritten = new ArrayList<>();
            List<ScanOutcome> pages = new ArrayList<>();
            List<WriteOutcome> outcomes = new ArrayList<>();
            bench.threads
                    .shard(0)
                    .execute(() -> bench.store.shard(0).scan(0, Slots.COUNT - 1, null, 3, page -> {
                        wasWritten.add(!outcomes.isEmpty());
                        pages.add(page);
                    }));
            for (int step = 0; step < steps; step++) {
                bench.threads.step();
            }
            bench.threads
                    .shard(0)
                    .execute(() -> bench.store.shard(0).write(keys.first(), live(30), Durability.FSYNC, outcomes::add));
            bench.threads.runUntilIdle();

            List<KeyedCell> expected = wasWritten.get(0) ? List.of(new KeyedCell(keys.first(), live(30))) : List.of();
            assertThat(((ScanOutcome.CellPage) pages.get(0)).entries()).isEqualTo(expected);
            writtenFirst += wasWritten.get(0) ? 1 : 0;
        }
        assertThat(writtenFirst).isGreaterThan(10 / stride);
    }

    // ---- late writes

    @Test
    void dropsWriteOlderThanPurgeBoundaryIfKeyIsAbsent() throws IOException {
        bench.write(key(1), tombstone(10));
        bench.raise(20);

        for (int number : List.of(1, 2)) {
            assertThat(bench.write(key(number), live(8)))
                    .isEqualTo(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
            assertThat(bench.write(key(number), live(19)))
                    .isEqualTo(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
            assertThat(read(key(number))).isNull();
        }
        bench.powerCut();
        assertThat(read(key(1))).isNull();
        assertThat(read(key(2))).isNull();
        assertThat(bench.scanAll()).isEmpty();

        assertThat(bench.write(key(1), live(20))).isEqualTo(new WriteOutcome.Stored(live(20)));
        assertThat(read(key(1))).isEqualTo(live(20));
    }

    @Test
    void checksLateWriteAgainstSsTables() throws IOException {
        bench.write(key(1), live(10));
        bench.write(key(2), tombstone(10));
        forceCompaction(30, 1000);
        bench.raise(20);
        bench.powerCut();

        assertThat(bench.write(key(1), live(15))).isEqualTo(new WriteOutcome.Stored(live(15)));
        assertThat(bench.write(key(2), live(15))).isEqualTo(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
        assertThat(bench.write(key(1), live(12))).isEqualTo(new WriteOutcome.Stored(live(15)));
        assertThat(read(key(1))).isEqualTo(live(15));
    }

    @Test
    void secondLateWriteSeesResultOfFirst() {
        bench.write(key(1), live(10));
        bench.raise(20);

        List<WriteOutcome> deletion = bench.startWrite(key(1), tombstone(15), Durability.FSYNC);
        List<WriteOutcome> value = bench.startWrite(key(1), live(12), Durability.FSYNC);
        bench.threads.runUntilIdle();

        assertThat(deletion).containsExactly(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
        assertThat(value).containsExactly(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
        assertThat(read(key(1))).isNull();
    }

    @Test
    void writeBarrierWaitsForLateWrites() {
        bench.write(key(1), live(10));
        forceCompaction(31, 1000);
        bench.raise(20);
        List<ReadOutcome> read = new ArrayList<>();
        bench.threads.shard(0).execute(() -> {
            var storage = bench.store.shard(0);
            storage.write(key(1), live(15), Durability.FSYNC, outcome -> {});
            storage.afterPendingWrites(() -> storage.read(key(1), read::add));
        });
        bench.threads.runUntilIdle();

        assertThat(read).containsExactly(new ReadOutcome.Found(live(15)));
    }

    // ---- raising the boundary

    @Test
    void raisingBoundaryKeepsAcknowledgedValues() throws IOException {
        bench.write(key(1), live(10));
        bench.raise(20);
        bench.powerCut();

        assertThat(read(key(1))).isEqualTo(live(10));
    }

    @Test
    void raisingBoundarySyncsIntervalWritesFirst() throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            bench = new SeededStore(TestSettings.tiny(1), seed);
            bench.write(key(1), live(10));
            List<WriteOutcome> outcomes = bench.startWrite(key(1), tombstone(15), Durability.INTERVAL);
            bench.threads.runUntil(() -> !outcomes.isEmpty());
            bench.raise(20);
            bench.powerCut();

            assertThat(bench.store.purgeBoundaries(0).of(key(1).slot())).isEqualTo(20);
            assertThat(read(key(1))).as("seed %d", seed).isNull();
        }
    }

    @Test
    void boundaryTakesEffectOnlyWhenDurable() throws IOException {
        bench.write(key(1), tombstone(10));
        bench.faults.fill("slots/");
        List<Boolean> raised = new ArrayList<>();
        bench.threads
                .shard(0)
                .execute(() -> bench.store.purgeBoundaries(0).raise(0, Slots.COUNT - 1, 20, () -> raised.add(true)));
        bench.threads.runUntilIdle();

        assertThat(raised).isEmpty();
        assertThat(bench.store.purgeBoundaries(0).of(7)).isEqualTo(PurgeBoundaries.NONE);
        assertThat(read(key(1))).isEqualTo(tombstone(10));

        bench.faults.fill(null);
        bench.threads.advance(Duration.ofSeconds(2));
        bench.threads.runUntilIdle();
        assertThat(raised).containsExactly(true);
        bench.powerCut();
        assertThat(read(key(1))).isNull();
    }

    @Test
    void notifiesObserverOnlyIfBoundaryMayHideCells() {
        List<String> events = new ArrayList<>();
        bench.store.observe(0, new CellObserver() {
            @Override
            public void changed(Key key, @Nullable CellView previous, Cell now) {
                events.add(previous == null ? "new" : "changed");
            }

            @Override
            public void overwritten(Key key, Cell written, boolean isRead) {
                events.add("overwritten");
            }

            @Override
            public void changed(int firstSlot, int lastSlot) {
                events.add(firstSlot + ".." + lastSlot);
            }
        });
        bench.write(key(1), live(10));
        bench.raise(15);
        bench.write(key(1), tombstone(20));
        bench.raise(20);
        bench.raise(21);
        bench.write(key(1), live(30));

        assertThat(events).containsExactly("new", "changed", "0..16383", "new");
    }

    @Test
    void failsToOpenWithMissingSlotMetadata() throws IOException {
        bench.raise(20);

        bench.disk.delete("slots/slotMetadata");
        assertThatThrownBy(bench::start).isInstanceOf(IOException.class).hasMessageContaining("is missing");
    }

    // ---- compaction

    @Test
    void compactionDropsPurgeableCells() throws IOException {
        for (int i = 0; i < KEYS; i++) {
            bench.write(key(i), i % 3 == 0 ? expiring(5, 9) : live(5));
        }
        for (int i = 0; i < KEYS; i++) {
            if (i % 3 == 1) {
                bench.write(key(i), tombstone(10));
            }
        }
        bench.raise(20);
        bench.purge();
        bench.purge();

        assertThat(bench.store.counters().get(StoreCounter.PURGED)).isGreaterThan(KEYS / 2);
        for (int run = 0; run < 2; run++) {
            assertThat(bench.scanAll()).hasSize(KEYS / 3);
            for (int i = 0; i < KEYS; i++) {
                assertThat(read(key(i))).isEqualTo(i % 3 == 2 ? live(5) : null);
            }
            bench.powerCut();
        }
        assertThat(bench.write(key(1), live(5))).isEqualTo(new WriteOutcome.Stored(PurgeBoundaries.tombstone(20)));
    }

    /** The older cells are only in the memtable and the commit log when the boundary is raised. */
    @Test
    void keepsTombstoneWhileLogContainsShadowedValue() throws IOException {
        assertDeletionSurvivesPowerCut(7);
    }

    @Test
    @Tag("soak")
    void keepsDeletionAfterPowerCutAtEveryStep() throws IOException {
        assertDeletionSurvivesPowerCut(1);
    }

    private void assertDeletionSurvivesPowerCut(int stride) throws IOException {
        long purged = 0;
        for (int seed = 0; seed < 120; seed += stride) {
            bench = new SeededStore(TestSettings.tiny(1, Duration.ofSeconds(1)), seed);
            int steps = seed;
            for (int i = 0; i < 12; i++) {
                bench.write(key(i), tombstone(10));
            }
            forceCompaction(11, 1000);
            for (int i = 0; i < 12; i++) {
                bench.write(key(i), live(5));
            }
            bench.raise(20);
            bench.threads.runUntilIdle();
            bench.threads.advance(Duration.ofSeconds(1));
            for (int step = 0; step < steps; step++) {
                bench.threads.step();
            }
            purged += bench.store.counters().get(StoreCounter.PURGED);
            bench.powerCut();

            for (int i = 0; i < 12; i++) {
                assertThat(read(key(i))).as("key %d, seed %d", i, seed).isNull();
            }
        }
        assertThat(purged).isPositive();
    }

    @Test
    void compactsOverlappingSsTablesToPurgeTombstones() {
        for (int i = 0; i < 25; i++) {
            bench.write(key(i), live(5));
        }
        bench.threads.runUntilIdle();
        for (int i = 0; i < 25; i++) {
            bench.write(key(i), tombstone(10));
        }
        bench.raise(20);
        bench.purge();

        assertThat(bench.files("tables", ".mapdb")).isEmpty();
        assertThat(bench.scanAll()).isEmpty();
    }

    @Test
    void deletesSsTableWithOnlyPurgeableCells() {
        for (int i = 0; i < KEYS; i++) {
            bench.write(key(i), tombstone(5));
        }
        bench.raise(20);
        bench.purge();

        assertThat(bench.store.counters().get(StoreCounter.PURGED)).isEqualTo(KEYS);
        assertThat(bench.files("tables", ".mapdb")).isEmpty();
        assertThat(bench.scanAll()).isEmpty();
    }

    @Test
    void retriesFailedCompactionAfterNextFlush() throws IOException {
        assertFailedCompactionIsRetried(3);
    }

    @Test
    @Tag("soak")
    void retriesCompactionThatFailsAtAnyStep() throws IOException {
        assertFailedCompactionIsRetried(1);
    }

    private void assertFailedCompactionIsRetried(int stride) throws IOException {
        int failed = 0;
        for (int steps = 0; steps < 40; steps += stride) {
            open();
            for (int i = 0; i < 30; i++) {
                bench.write(key(i), i < 15 ? tombstone(10) : live(10));
            }
            bench.raise(20);
            bench.threads.runUntilIdle();
            bench.threads.advance(Duration.ofSeconds(1));
            for (int step = 0; step < steps; step++) {
                bench.threads.step();
            }
            bench.faults.fill("tables/");
            advance(Duration.ofSeconds(10));
            bench.faults.fill(null);
            long flushes = bench.store.counters().get(StoreCounter.FLUSHES);
            long purged = bench.store.counters().get(StoreCounter.PURGED);
            advance(Duration.ofSeconds(10));
            // Count the runs in which the flush succeeded but the compaction failed.
            failed += flushes == bench.store.counters().get(StoreCounter.FLUSHES) && purged == 0 ? 1 : 0;

            flushes = bench.store.counters().get(StoreCounter.FLUSHES);
            for (int i = 0; flushes == bench.store.counters().get(StoreCounter.FLUSHES); i++) {
                bench.write(key(1000 + i), live(30));
                bench.threads.runUntilIdle();
            }

            assertThat(bench.store.counters().get(StoreCounter.PURGED))
                    .as("%d steps", steps)
                    .isEqualTo(15);
        }
        assertThat(failed).isPositive();
    }

    // ---- purge rounds

    private void writePurgeableTombstones() {
        for (int i = 0; i < KEYS; i++) {
            bench.write(key(i), tombstone(5));
        }
        bench.raise(20);
    }

    private void advance(Duration time) {
        for (int step = 0; step < 10; step++) {
            bench.threads.advance(time.dividedBy(10));
            bench.threads.runUntilIdle();
        }
    }

    @Test
    void purgeRoundResumesAfterDiskFault() throws IOException {
        List<BiConsumer<FaultyDisk, Boolean>> faults = List.of(
                (disk, isActive) -> disk.fill(isActive ? "tables/" : null),
                (disk, isActive) -> disk.fill(isActive ? "log/" : null),
                (disk, isActive) -> disk.failDeletesIn(isActive ? "log" : null));
        for (BiConsumer<FaultyDisk, Boolean> fault : faults) {
            open();
            writePurgeableTombstones();
            fault.accept(bench.faults, true);
            bench.purge();
            advance(Duration.ofSeconds(10));
            assertThat(bench.store.counters().get(StoreCounter.PURGED)).isZero();

            fault.accept(bench.faults, false);
            advance(Duration.ofSeconds(10));
            assertThat(bench.store.counters().get(StoreCounter.PURGED)).isEqualTo(KEYS);
            assertThat(bench.files("tables", ".mapdb")).isEmpty();
        }
    }

    @Test
    void purgeRoundsLeakNoTimers() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1, Duration.ofMillis(10)));
        bench.threads.runUntilIdle();
        int before = bench.threads.pendingTimers();
        for (int round = 1; round < 20; round++) {
            bench.write(key(round), tombstone(round));
            bench.raise(round + 1);
            bench.purge();
        }
        assertThat(bench.threads.pendingTimers()).isEqualTo(before);
    }

    @Test
    void closingStoreStopsStalledPurgeRound() throws IOException {
        for (String folder : List.of("tables/", "log/")) {
            open();
            writePurgeableTombstones();
            bench.faults.fill(folder);
            bench.purge();

            bench.close();
            advance(Duration.ofSeconds(10));
            // The only remaining timer is the daily scrub.
            assertThat(bench.threads.pendingTimers()).isEqualTo(1);
        }
    }
}
