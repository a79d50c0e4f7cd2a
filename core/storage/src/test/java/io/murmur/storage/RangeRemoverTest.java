package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.CacheRange;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that removing a range frees its space, and that the range can return at any step of the removal. */
class RangeRemoverTest {

    private static final CacheRange RANGE = new CacheRange("moved", 0, Slots.COUNT / 2 - 1);
    private static final List<Key> KEYS = IntStream.range(0, 36)
            .mapToObj(i -> Key.of(List.of("a", "moved", "z").get(i % 3), i + "-key"))
            .toList();
    private static final List<Key> REMOVED = KEYS.stream()
            .filter(key -> key.cache().equals(RANGE.cache()) && key.slot() <= RANGE.lastSlot())
            .toList();
    private static final Cell OLD = StorageContract.live(1, 100);
    private static final Cell NEW = StorageContract.live(2, 1);

    private final List<Long> freed = new ArrayList<>();

    private static SeededStore filled() throws IOException {
        SeededStore bench = new SeededStore(TestSettings.tinyWithLargeRowCache());
        KEYS.forEach(key -> bench.write(key, OLD));
        REMOVED.forEach(key -> bench.write(key, NEW));
        return bench;
    }

    private Runnable startRemoval(SeededStore bench) {
        freed.clear();
        return bench.store.remover().remove(List.of(RANGE), freed::add);
    }

    private void run(SeededStore bench, int maxSteps) {
        for (int step = 0; step < maxSteps && freed.isEmpty(); step++) {
            if (!bench.threads.step()) {
                bench.threads.advance(Duration.ofSeconds(1));
            }
        }
    }

    private static List<CacheRange> stored(SeededStore bench) {
        List<CacheRange> found = new ArrayList<>();
        bench.store.remover().findStored(cache -> List.of(RANGE), found::addAll);
        bench.threads.runUntilIdle();
        return found;
    }

    @Test
    void removesOnlyTheRangeAndDoesNotReplayIt() throws IOException {
        SeededStore bench = filled();
        startRemoval(bench);
        assertThat(bench.write(REMOVED.getFirst(), OLD)).isInstanceOf(WriteOutcome.Refused.class);
        run(bench, 1_000);
        bench.powerCut();

        assertThat(stored(bench)).isEmpty();
        assertThat(bench.scanAll())
                .extracting(KeyedCell::key)
                .hasSize(KEYS.size() - REMOVED.size())
                .doesNotContainAnyElementsOf(REMOVED);
    }

    @Test
    void canBeRepeatedAfterDiskWasFull() throws IOException {
        SeededStore bench = filled();
        stored(bench);
        List<String> oldLog = bench.files("log", "");
        startRemoval(bench);
        bench.threads.runUntil(() -> !bench.files("log", "").contains(oldLog.getLast()));
        bench.disk.setFull(true);
        run(bench, 1_000);
        assertThat(freed).containsExactly(0L);

        bench.disk.setFull(false);
        startRemoval(bench);
        run(bench, 1_000);
        assertThat(stored(bench)).isEmpty();
        assertThat(bench.scanAll()).hasSize(KEYS.size() - REMOVED.size());
    }

    /** Returns a store with one SSTable of 2 MiB, of which about a sixth is in the range. */
    private static SeededStore withOneTable() throws IOException {
        SeededStore bench = new SeededStore(TestSettings.logOnly());
        KEYS.forEach(key -> bench.write(key, StorageContract.live(1, 10_000)));
        stored(bench);
        return bench;
    }

    @Test
    void rewritesOnlyIfTheRemainingCellsFitAboveTheFloor() throws IOException {
        SeededStore bench = withOneTable();
        long tableBytes = bench.store.counters().tableBytes();
        long written = bench.faults.tableBytesWritten();
        long floorBytes = bench.disk.totalBytes() / 20;
        bench.faults.limitFreeBytes(floorBytes + tableBytes / 2);
        startRemoval(bench);
        run(bench, 1_000);
        assertThat(freed).containsExactly(0L);
        assertThat(bench.faults.tableBytesWritten()).isEqualTo(written);

        bench.faults.limitFreeBytes(floorBytes + tableBytes - 1);
        startRemoval(bench);
        run(bench, 1_000);
        assertThat(stored(bench)).isEmpty();
    }

    @Test
    void usesTheReserveIfTheDiskIsAlreadyBelowTheFloor() throws IOException {
        SeededStore bench = withOneTable();
        bench.faults.limitFreeBytes(bench.disk.totalBytes() / 40);
        startRemoval(bench);
        run(bench, 1_000);

        assertThat(stored(bench)).isEmpty();
    }

    @Test
    void scrubStopsReadingReplacedTable() throws IOException {
        SeededStore bench = withOneTable();
        bench.threads.advance(Duration.ofDays(1));
        bench.threads.runUntilIdle();
        startRemoval(bench);
        bench.threads.runUntil(() -> !freed.isEmpty());
        for (int step = 0; step < 5; step++) {
            bench.threads.advance(Duration.ofSeconds(1));
            bench.threads.runUntilIdle();
        }

        assertThat(bench.store.counters().get(StoreCounter.TABLES_SCRUBBED)).isZero();
    }

    @Test
    void findsCellsInMemtables() throws IOException {
        SeededStore bench = new SeededStore(TestSettings.logOnly());
        bench.write(REMOVED.getFirst(), OLD);
        assertThat(stored(bench)).containsExactly(RANGE);

        startRemoval(bench);
        run(bench, 1_000);
        assertThat(freed.getFirst()).isPositive();
        assertThat(bench.files("tables", "")).isEmpty();
    }

    @Test
    @Tag("slow")
    void cellsNeitherVanishNorReturnAfterCancellationAtAnyStep() throws IOException {
        boolean wasFinished = false;
        for (int steps = 0; !wasFinished; steps++) {
            SeededStore bench = filled();
            Runnable cancel = startRemoval(bench);
            run(bench, steps / 2);
            REMOVED.forEach(key -> bench.store.shard(0).read(key, outcome -> {}));
            run(bench, steps - steps / 2);
            wasFinished = !freed.isEmpty();
            cancel.run();

            // A catch-up writes cells that this store has had before.
            Key returned = REMOVED.getFirst();
            assertThat(bench.write(returned, NEW)).isEqualTo(new WriteOutcome.Stored(NEW));
            List<KeyedCell> afterReturn = bench.scanAll();
            assertThat(afterReturn).contains(new KeyedCell(returned, NEW));
            bench.purge();
            bench.powerCut();
            assertThat(bench.scanAll()).as("after %d steps", steps).isEqualTo(afterReturn);
        }
    }
}
