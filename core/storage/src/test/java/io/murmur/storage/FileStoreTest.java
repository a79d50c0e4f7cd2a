package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a store on real files with more data than fits in its memory. */
class FileStoreTest {

    private static final int IN_FLIGHT = 1_000;

    @TempDir
    Path folder = Path.of("");

    private static StoreSettings settings(long memtableBytes, long rowCacheBytes) {
        return new StoreSettings(
                1,
                slot -> 0,
                memtableBytes,
                rowCacheBytes,
                32 << 20,
                16,
                Duration.ofMillis(100),
                64 << 20,
                0.0,
                StoreSettings.DEFAULT_PURGE_INTERVAL);
    }

    /** Writes all cells, and retries those rejected by backpressure. */
    private static void writeAll(FileBench bench, int count, Cells cells) {
        ArrayDeque<Integer> retries = new ArrayDeque<>();
        ArrayDeque<StartedWrite> inFlight = new ArrayDeque<>();
        int next = 0;
        while (next < count || !retries.isEmpty() || !inFlight.isEmpty()) {
            boolean hasMore = next < count || !retries.isEmpty();
            if (inFlight.size() < IN_FLIGHT && hasMore) {
                int number = retries.isEmpty() ? next++ : retries.removeFirst();
                Key key = cells.key(number);
                Cell cell = cells.cell(number);
                inFlight.add(new StartedWrite(
                        number,
                        bench.start((storage, callback) -> storage.write(key, cell, Durability.FSYNC, callback))));
            } else {
                StartedWrite oldest = inFlight.removeFirst();
                if (bench.await(oldest.outcome) instanceof WriteOutcome.Refused refused) {
                    assertThat(refused.fault()).as(refused.detail()).isEqualTo(StorageFault.OVERLOADED);
                    retries.add(oldest.number);
                }
            }
        }
    }

    private record StartedWrite(int number, CompletableFuture<WriteOutcome> outcome) {}

    private interface Cells {
        Key key(int number);

        Cell cell(int number);
    }

    @Test
    void servesDataLargerThanMemoryFromSsTables() throws IOException {
        Cells cells = new Cells() {
            @Override
            public Key key(int number) {
                return StorageContract.key(number);
            }

            @Override
            public Cell cell(int number) {
                return live(1 + number, 100);
            }
        };
        try (FileBench bench = new FileBench(folder, settings(1 << 20, 256 << 10))) {
            writeAll(bench, 20_000, cells);
            bench.restart();

            Random random = new Random(3);
            for (int i = 0; i < 3_000; i++) {
                int number = random.nextInt(20_000);
                ReadOutcome outcome = bench.execute((storage, callback) -> storage.read(key(number), callback));
                assertThat(outcome).isEqualTo(new ReadOutcome.Found(cells.cell(number)));
            }

            assertThat(bench.store().counters().get(StoreCounter.SSTABLE_READS)).isGreaterThan(1_000);
            assertThat(bench.store().counters().memtableBytes()).isLessThan(2 << 20);
        }
    }

    @Test
    @Tag("slow")
    void servesMixedLargeAndSmallValuesFromSsTables() throws IOException {
        try (FileBench bench = new FileBench(folder, settings(20 << 20, 1 << 20))) {
            for (int i = 0; i < 12; i++) {
                Key key = key(i);
                Cell cell = live(1 + i, i % 3 == 0 ? 100 : 8 << 20);
                assertThat(bench.<WriteOutcome>execute(
                                (storage, callback) -> storage.write(key, cell, Durability.FSYNC, callback)))
                        .isInstanceOf(WriteOutcome.Stored.class);
            }
            bench.restart();

            for (int i = 0; i < 12; i++) {
                Key key = key(i);
                ReadOutcome outcome = bench.execute((storage, callback) -> storage.read(key, callback));
                assertThat(outcome).isEqualTo(new ReadOutcome.Found(live(1 + i, i % 3 == 0 ? 100 : 8 << 20)));
            }
            assertThat(bench.store().counters().tables()).isPositive();
        }
    }

    /** A page of large values would not fit in the heap if only its entry count were limited. */
    @Test
    @Tag("slow")
    void scanLimitsPageBytesWithoutSkippingKeys() throws IOException {
        int inTables = 12;
        int total = 2 * inTables;
        Cells cells = new Cells() {
            @Override
            public Key key(int number) {
                return StorageContract.key(number);
            }

            @Override
            public Cell cell(int number) {
                return live(1 + number, number < inTables ? 3 << 20 : 100);
            }
        };
        try (FileBench bench = new FileBench(folder, settings(2 << 20, 1 << 20))) {
            writeAll(bench, inTables, cells);
            bench.restart();
            for (int i = inTables; i < total; i++) {
                Key key = cells.key(i);
                Cell cell = cells.cell(i);
                assertThat(bench.<WriteOutcome>execute(
                                (storage, callback) -> storage.write(key, cell, Durability.FSYNC, callback)))
                        .isInstanceOf(WriteOutcome.Stored.class);
            }

            List<Key> found = new ArrayList<>();
            ScanOutcome.CellPage page;
            do {
                Key last = found.isEmpty() ? null : found.getLast();
                page = (ScanOutcome.CellPage) bench.<ScanOutcome>execute(
                        (storage, callback) -> storage.scan(0, Slots.COUNT - 1, last, 1_000, callback));
                assertThat(page.entries().stream().filter(entry -> entry.cell().weightBytes() > 1 << 20))
                        .hasSizeLessThanOrEqualTo(2);
                page.entries().forEach(entry -> found.add(entry.key()));
            } while (page.more());

            assertThat(found)
                    .containsExactlyElementsOf(IntStream.range(0, total)
                            .mapToObj(StorageContract::key)
                            .sorted()
                            .toList());
        }
    }

    @Test
    @Tag("soak")
    void recoversMillionRecordsAfterRestart() throws IOException {
        int records = 1_000_000;
        byte[] value = new byte[100];
        Cells cells = new Cells() {
            @Override
            public Key key(int number) {
                return Key.of("default", String.format(Locale.ROOT, "key-%020d", number));
            }

            @Override
            public Cell cell(int number) {
                return new Cell.Live(new Version(1L + number, new NodeId(1, 2)), Cell.NEVER, TypedValue.string(value));
            }
        };
        try (FileBench bench = new FileBench(folder, settings(64 << 20, 64 << 20))) {
            writeAll(bench, records, cells);
            bench.restart();

            for (int number = 0; number < records; number += 997) {
                Key key = cells.key(number);
                assertThat(bench.<ReadOutcome>execute((storage, callback) -> storage.read(key, callback)))
                        .isEqualTo(new ReadOutcome.Found(cells.cell(number)));
            }
        }
    }
}
