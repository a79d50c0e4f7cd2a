package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.spi.BulkWrites;
import io.murmur.spi.CellObserver;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BulkWritesTest {

    private SeededStore bench = new SeededStore(StoreSettings.of(1, slot -> 0));
    private final Map<Key, WriteOutcome> outcomes = new HashMap<>();

    BulkWritesTest() throws IOException {}

    private BulkWrites bulk() {
        return bench.store.rebuild(0).bulkWrites();
    }

    private void write(Key key, Cell cell) {
        bulk().write(key, cell, (written, ignored, outcome) -> outcomes.put(written, outcome));
    }

    private List<KeyedCell> writeSorted(int count) {
        List<KeyedCell> entries = IntStream.range(0, count)
                .mapToObj(i -> new KeyedCell(key(i), live((100L + i) << 16, 100)))
                .sorted(Comparator.comparing(KeyedCell::key))
                .toList();
        entries.forEach(entry -> write(entry.key(), entry.cell()));
        return entries;
    }

    /** Runs all tasks, including those that follow a pause without a delay. */
    private void settle() {
        do {
            bench.threads.runUntilIdle();
            bench.threads.advance(Duration.ZERO);
        } while (bench.threads.step());
    }

    private void flush() {
        bulk().flush();
        settle();
    }

    @Test
    void storesCellsDurablyWithoutTheCommitLog() throws IOException {
        List<KeyedCell> entries = writeSorted(2_000);
        settle();
        assertThat(outcomes).isEmpty();

        flush();

        entries.forEach(
                entry -> assertThat(outcomes).containsEntry(entry.key(), new WriteOutcome.Stored(entry.cell())));
        assertThat(bench.store.counters().get(StoreCounter.BULK_TABLES)).isEqualTo(1);
        assertThat(bench.store.counters().get(StoreCounter.LOG_BYTES)).isZero();
        bench.powerCut();
        assertThat(bench.scanAll()).isEqualTo(entries);
    }

    @Test
    void storesCellsAfterADelayWithoutFlush() {
        writeSorted(3);

        bench.threads.advance(Duration.ofSeconds(2));
        settle();

        assertThat(outcomes).hasSize(3);
    }

    @Test
    void readSeesPendingCellWithItsFlagAndMakesItDurable() throws IOException {
        Cell cell = live(20, 10).withUnsettled(true);
        bench.write(key(1), live(10, 10));
        write(key(1), cell);

        assertThat(bench.store.shard(0).readFromMemory(key(1))).isNull();
        assertThat(bench.store.shard(0).peek(key(1))).isNull();
        assertThat(bench.store.shard(0).highestVersion(key(1))).isNull();
        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(cell));
        assertThat(bench.store.counters().get(StoreCounter.BULK_TABLES)).isZero();

        bench.powerCut();
        assertThat(bench.scanAll())
                .singleElement()
                .matches(entry -> entry.cell().isUnsettled());
    }

    @Test
    void rejectsReadIfPendingCellCannotBeLogged() {
        write(key(1), live(20, 10));
        bench.faults.fill("log");

        assertThat(bench.read(key(1))).isInstanceOf(ReadOutcome.Refused.class);
    }

    @Test
    void mergesWithCachedCellsAndNotifiesObserver() {
        List<KeyedCell> observed = new ArrayList<>();
        bench.store.observe(0, new CellObserver() {
            @Override
            public void overwritten(Key key, Cell written, boolean isVisible) {
                assertThat(isVisible).isTrue();
                observed.add(new KeyedCell(key, written));
            }

            @Override
            public void changed(int firstSlot, int lastSlot) {}
        });
        bench.write(key(1), live(10, 10));
        bench.write(key(2), live(30, 10));
        observed.clear();

        IntStream.rangeClosed(1, 3).forEach(number -> write(key(number), live(20, 10)));
        flush();

        assertThat(bench.store.shard(0).readFromMemory(key(1))).isEqualTo(new ReadOutcome.Found(live(20, 10)));
        assertThat(bench.read(key(2))).isEqualTo(new ReadOutcome.Found(live(30, 10)));
        assertThat(outcomes).containsEntry(key(2), new WriteOutcome.Stored(live(30, 10), true));
        assertThat(observed)
                .containsExactlyInAnyOrder(new KeyedCell(key(1), live(20, 10)), new KeyedCell(key(3), live(20, 10)));
    }

    @Test
    void logsRangeTombstonesAndKeysOutOfOrder() {
        Key rangeTombstone = RangeTombstone.key("other", 0, Slots.COUNT - 1);
        write(Key.of("default", "{tag}2"), live(10, 10));
        write(Key.of("default", "{tag}1"), live(10, 10));
        write(rangeTombstone, RangeTombstone.cell(live(10, 0).version()));

        settle();

        assertThat(outcomes).containsOnlyKeys(Key.of("default", "{tag}1"), rangeTombstone);
        assertThat(bench.store.rangeTombstones().clearedUpTo("other", 0)).isNotNull();
    }

    @Test
    void lowersWatermarksDurably() throws IOException {
        bench.store.repairWatermarks().raise(0, Slots.COUNT - 1, 500);
        settle();

        writeSorted(1);
        flush();
        bench.powerCut();

        assertThat(bench.store.repairWatermarks().of(key(0).slot())).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rejectsCellsWhenDiskIsFull(boolean isBelowFloor) {
        if (isBelowFloor) {
            bench.faults.limitFreeBytes(1_000);
        } else {
            bench.faults.fill("tables");
        }

        writeSorted(10);
        flush();

        assertThat(outcomes.values())
                .hasSize(10)
                .allMatch(
                        it -> it instanceof WriteOutcome.Refused refused && refused.fault() == StorageFault.DISK_FULL);
        assertThat(bench.scanAll()).isEmpty();
        assertThat(bench.disk.list("tables")).isEmpty();
    }

    @Test
    void holdsAtMostTwoBatches() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1));
        List<Integer> ready = new ArrayList<>();

        for (int page = 0; page < 2; page++) {
            int number = page;
            write(key(page), live(10, 5_000));
            bulk().whenReady(() -> ready.add(number));
        }

        assertThat(ready).containsExactly(0);
        settle();
        assertThat(ready).containsExactly(0, 1);
    }

    @Test
    void removalOfRangesWaitsForPendingCells() {
        writeSorted(10);
        List<Integer> completedBefore = new ArrayList<>();

        bench.store.remover().remove(List.of(), freedBytes -> completedBefore.add(outcomes.size()));
        settle();

        assertThat(completedBefore).containsExactly(10);
    }

    /**
     * A read returns at least the cells that arrived before it, and a crash keeps the cells that were read or
     * confirmed.
     */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void survivesRandomReadsWritesAndCrashes(long seed) throws IOException {
        bench = new SeededStore(TestSettings.tinyWithLargeRowCache(), seed);
        Random random = new Random(seed);
        Map<Key, Cell> durable = new HashMap<>();
        Map<Key, Cell> arrived = new HashMap<>();
        long tables = 0;
        int[] reads = {0};
        for (int call = 1; call <= 1_500; call++) {
            Key key = key(random.nextInt(40));
            Cell cell = live(1L + call + random.nextInt(200), 200);
            switch (random.nextInt(4)) {
                case 0 ->
                    bench.store.shard(0).write(key, cell, Durability.FSYNC, outcome -> {
                        if (outcome instanceof WriteOutcome.Stored) {
                            durable.merge(key, cell, Cell::mergePresent);
                        }
                    });
                case 1 -> {
                    Cell expected = Cell.merge(arrived.get(key), durable.get(key));
                    bench.store.shard(0).read(key, outcome -> {
                        if (expected != null && outcome instanceof ReadOutcome.Found found) {
                            Cell read = found.cell();
                            assertThat(Cell.merge(read, expected)).isEqualTo(read);
                            durable.merge(key, read == null ? expected : read, Cell::mergePresent);
                            reads[0]++;
                        }
                    });
                }
                default -> {
                    boolean[] isRejected = {false};
                    bulk().write(key, cell, (written, ignored, outcome) -> {
                        isRejected[0] = outcome instanceof WriteOutcome.Refused;
                        if (!isRejected[0]) {
                            durable.merge(key, cell, Cell::mergePresent);
                        }
                    });
                    if (!isRejected[0]) {
                        arrived.merge(key, cell, Cell::mergePresent);
                    }
                    if (random.nextInt(8) == 0) {
                        bulk().flush();
                    }
                }
            }
            for (int step = random.nextInt(5); step > 0; step--) {
                bench.threads.step();
            }
            if (call % 250 == 0) {
                tables += bench.store.counters().get(StoreCounter.BULK_TABLES);
                bench.powerCut();
                arrived.clear();
                Map<Key, Cell> stored = new HashMap<>();
                bench.scanAll().forEach(entry -> stored.put(entry.key(), entry.cell()));
                durable.forEach((one, kept) ->
                        assertThat(Cell.merge(stored.get(one), kept)).isEqualTo(stored.get(one)));
            }
        }
        assertThat(tables).isGreaterThan(20);
        assertThat(reads[0]).isGreaterThan(200);
    }
}
