package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import io.murmur.model.CacheSizeLimit;
import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.NodeId;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that SSTables, compactions and the loss of a file stay small when the data grows. */
class BoundedTablesTest {
    private static final TypedValue VALUE = TypedValue.string(new byte[32_000]);
    private static final TypedValue SMALL_VALUE = TypedValue.string(new byte[100]);
    private static final int MEMTABLE_BYTES = 1 << 20;

    /** Gives 64 MB, which is 16 times the size limit of an SSTable. */
    private static final int KEYS = 2_000;

    /** The size limit, plus the imbalance between slot ranges and the unused end of a MapDB file. */
    private static final long MAX_FILE_BYTES = 8 << 20;

    private final SeededStore bench = new SeededStore(new StoreSettings(
            1,
            slot -> 0,
            MEMTABLE_BYTES,
            4 << 10,
            1 << 20,
            16,
            Duration.ofMillis(100),
            1 << 20,
            0.05,
            StoreSettings.DEFAULT_PURGE_INTERVAL));

    private long timestamp;

    BoundedTablesTest() throws IOException {}

    @Test
    void damagedFileLosesOnlyItsSlotRange() throws IOException {
        write(KEYS, StorageContract::key);
        List<String> files = bench.files("tables", ".mapdb");
        for (String file : files) {
            assertThat(bench.size(file)).isLessThanOrEqualTo(MAX_FILE_BYTES);
        }
        assertThat(bench.scanAll()).isNotEmpty();
        assertThat(readableKeys()).isEqualTo(KEYS);

        bench.disk.flipBit(files.getFirst(), bench.size(files.getFirst()) - 1, 0);
        bench.powerCut();

        assertThat(readableKeys()).isBetween(KEYS / 2L, KEYS - 1L);
    }

    @Test
    @Tag("slow")
    void freesGarbageWithLessFreeSpaceThanLiveData() {
        write(KEYS, StorageContract::key);
        long liveBytes = bench.store.counters().tableBytes();
        for (int number = 0; number < KEYS; number += 2) {
            bench.write(key(number), StorageContract.tombstone(++timestamp));
        }
        bench.faults.limitFreeBytes((long) (bench.store.diskSpace().totalBytes() * 0.05) + liveBytes / 8);

        idle(3);

        assertThat(bench.store.counters().tableBytes()).isLessThan(liveBytes * 3 / 4);
        assertThat(readableKeys()).isEqualTo(KEYS / 2);
    }

    @Test
    void retainsTombstonesOnceIfTheirValuesCannotBeRewritten() {
        write(KEYS, StorageContract::key);
        idle(2);
        for (int number = 0; number < KEYS; number += 6) {
            bench.write(key(number), StorageContract.tombstone(++timestamp));
        }
        bench.faults.limitFreeBytes((long) (bench.store.diskSpace().totalBytes() * 0.05) + MEMTABLE_BYTES * 9 / 4);
        long before = bench.store.counters().get(StoreCounter.COMPACTIONS);
        bench.raise(1_000);

        for (int round = 0; round < 3; round++) {
            bench.threads.advance(StoreSettings.DEFAULT_PURGE_INTERVAL);
            while (bench.threads.step()) {
                assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS) - before)
                        .isLessThan(100);
            }
        }
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isGreaterThan(before);
    }

    @Test
    void reportsMergeThatDoesNotFitAndRunsItLater() {
        bench.faults.limitFreeBytes((long) (bench.store.diskSpace().totalBytes() * 0.05) + 4 * MEMTABLE_BYTES);
        write(300, StorageContract::key);
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isZero();
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS_WITHOUT_SPACE))
                .isPositive();

        bench.faults.limitFreeBytes(Long.MAX_VALUE);
        idle(2);

        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isPositive();
    }

    @Test
    void delaysWritesOnlyWhileCompactionIsFarBehind() {
        bench.threads.holdCompactions(true);
        Cell cell = new Cell.Live(
                new Version(1, new NodeId(1, 1)), Cell.NEVER, TypedValue.string(new byte[MEMTABLE_BYTES / 4]));
        List<WriteOutcome> outcomes;
        int number = 0;
        do {
            outcomes = bench.startWrite(key(number++), cell, Durability.FSYNC);
            bench.threads.runUntilIdle();
        } while (!outcomes.isEmpty() && number < KEYS);

        assertThat(bench.store.counters().tables()).isBetween(65L, 66L);
        bench.threads.advance(Duration.ofMillis(4));
        bench.threads.runUntilIdle();
        assertThat(outcomes).singleElement().isInstanceOf(WriteOutcome.Stored.class);

        bench.threads.holdCompactions(false);
        bench.threads.runUntilIdle();
        assertThat(bench.write(key(number), cell)).isInstanceOf(WriteOutcome.Stored.class);
    }

    @Test
    void keyScanReadsNoValues() {
        write(KEYS, StorageContract::key);
        for (int number = 0; number < KEYS; number += 3) {
            bench.write(key(number), StorageContract.tombstone(++timestamp));
        }
        List<ScanOutcome> outcomes = new ArrayList<>();

        bench.threads
                .shard(0)
                .execute(() -> bench.store.shard(0).scanKeys("default", SlotSet.ALL, null, 2 * KEYS, outcomes::add));
        bench.threads.runUntilIdle();

        // With values, a page would end after 4 MiB.
        ScanOutcome.CellPage page = (ScanOutcome.CellPage) outcomes.getFirst();
        assertThat(page.more()).isFalse();
        List<Key> live = page.entries().stream()
                .filter(entry -> entry.cell() instanceof Cell.Live)
                .map(KeyedCell::key)
                .toList();
        assertThat(live)
                .containsExactlyInAnyOrderElementsOf(IntStream.range(0, KEYS)
                        .filter(number -> number % 3 != 0)
                        .mapToObj(StorageContract::key)
                        .toList());
    }

    @Test
    void scanOfSmallCacheSkipsOtherCachesInMemtablesAndSsTables() {
        List<Key> small = new ArrayList<>();
        for (int number = 0; number < 20_000; number++) {
            String cache = number % 1_000 == 999 ? "small" : number % 2 == 0 ? "large" : "vast";
            Key key = Key.of(cache, "key-" + number);
            bench.write(key, new Cell.Live(new Version(++timestamp, new NodeId(1, 1)), Cell.NEVER, SMALL_VALUE));
            if (cache.equals("small")) {
                small.add(key);
            }
        }
        assertThat(bench.files("tables", ".mapdb")).isNotEmpty();
        List<ScanOutcome> outcomes = new ArrayList<>();

        bench.threads
                .shard(0)
                .execute(() -> bench.store.shard(0).scanKeys("small", SlotSet.ALL, null, 100, outcomes::add));
        bench.threads.runUntilIdle();

        // A long run of skipped entries would add a tombstone.
        ScanOutcome.CellPage page = (ScanOutcome.CellPage) outcomes.getFirst();
        assertThat(page.entries()).map(KeyedCell::key).containsExactlyInAnyOrderElementsOf(small);
        assertThat(page.more()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"1, 16384", "20, 100000", "600, 1000000"})
    void sampleScanFindsEachIncludedValueAndFewOthers(int maxWeight, int thresholdBytes) {
        SampleRate rate = new SampleRate(maxWeight, thresholdBytes);
        Map<Key, Long> sizes = new HashMap<>();
        for (int number = 0; number < 2 * KEYS; number++) {
            byte[] rootOfLargeList = Arrays.copyOf(Longs.toByteArray(1 << 20), TypedValue.ROOT_FIXED_BYTES);
            TypedValue value = number % 100 == 0
                    ? new TypedValue(TypedValue.Kind.PAGED_LIST, rootOfLargeList)
                    : number % 4 == 0 ? VALUE : TypedValue.string(new byte[100]);
            Cell.Live cell = new Cell.Live(new Version(++timestamp, new NodeId(1, 1)), Cell.NEVER, value);
            sizes.put(key(number), CacheSizeLimit.bytesOf(key(number), cell));
            bench.write(key(number), cell);
            bench.threads.runUntilIdle();
        }
        List<Key> included = sizes.entrySet().stream()
                .filter(size -> rate.includes(KeyHash.of(size.getKey()), size.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        List<Key> found = new ArrayList<>();
        List<ScanOutcome> pages = new ArrayList<>();

        for (Key after = null; pages.isEmpty() || after != null; ) {
            Key from = after;
            bench.threads
                    .shard(0)
                    .execute(() -> bench.store.shard(0).scanSample("default", rate, SlotSet.ALL, from, 64, pages::add));
            bench.threads.runUntilIdle();
            ScanOutcome.CellPage page = (ScanOutcome.CellPage) pages.getLast();
            page.entries().forEach(entry -> found.add(entry.key()));
            after = page.continueAfter();
        }

        assertThat(found).doesNotHaveDuplicates().containsAll(included);
        assertThat(found).hasSizeLessThan(included.size() + 50);
        assertThat(bench.store.counters().get(StoreCounter.SCANNED_BYTES)).isLessThan(1 << 20);
    }

    @Test
    void keepsOneHashTagInFewFiles() {
        write(KEYS / 2, number -> Key.of("default", "{tag}" + number));

        assertThat(bench.store.counters().tables()).isLessThan(8);
        assertThat(bench.faults.tableBytesWritten())
                .isLessThan(5 * bench.store.counters().tableBytes());
    }

    private void write(int count, IntFunction<Key> keys) {
        for (int number = 0; number < count; number++) {
            bench.write(
                    keys.apply(number), new Cell.Live(new Version(++timestamp, new NodeId(1, 1)), Cell.NEVER, VALUE));
            bench.threads.runUntilIdle();
        }
    }

    private long readableKeys() {
        return IntStream.range(0, KEYS)
                .filter(number ->
                        bench.read(key(number)) instanceof ReadOutcome.Found found && found.cell() instanceof Cell.Live)
                .count();
    }

    private void idle(int minutes) {
        for (int minute = 0; minute < minutes; minute++) {
            bench.threads.advance(Duration.ofMinutes(1));
            bench.threads.runUntilIdle();
        }
    }
}
