package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Durability;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.ScanOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what incremental repair needs from the storage: durable watermarks, and scans that skip old files. */
class RepairWatermarksTest {
    private final SeededStore bench = new SeededStore(StoreSettings.of(1, slot -> 0));

    RepairWatermarksTest() throws IOException {}

    @Test
    void raisedWatermarkSurvivesRestart() throws IOException {
        raise(500);

        bench.powerCut();

        assertThat(bench.store.repairWatermarks().of(7)).isEqualTo(500);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void watermarkStaysBelowLateCellAfterCrash(boolean isFlushed) throws IOException {
        raise(500);
        bench.write(key(1), writtenAt(100));
        bench.store.repairWatermarks().lower(key(1).slot(), 100);
        if (isFlushed) {
            flush();
        }

        bench.powerCut();

        assertThat(bench.store.repairWatermarks().of(key(1).slot())).isEqualTo(100);
        assertThat(bench.store.repairWatermarks().of(key(2).slot())).isEqualTo(500);
    }

    @Test
    void lateCellIsDurableWhateverItsDurability() throws IOException {
        raise(500);
        for (int number = 0; number < 20; number++) {
            List<WriteOutcome> outcomes = bench.startWrite(key(number), writtenAt(100), Durability.INTERVAL);
            bench.threads.runUntil(() -> !outcomes.isEmpty());
            bench.powerCut();

            assertThat(bench.read(key(number))).isEqualTo(new ReadOutcome.Found(writtenAt(100)));
        }
    }

    @Test
    void resetWatermarkSurvivesRestart() throws IOException {
        raise(500);
        bench.store.repairWatermarks().lower(7, 0);
        bench.threads.runUntilIdle();
        bench.powerCut();

        assertThat(bench.store.repairWatermarks().of(7)).isZero();
    }

    @Test
    void damageResetsWatermark() {
        raise(500);

        bench.store.markAllDamaged("test", () -> {});
        raise(600);

        assertThat(bench.store.repairWatermarks().highest()).isZero();
    }

    @Test
    void scanSkipsOlderFilesExceptForTheirRangeTombstones() {
        Key rangeTombstone = RangeTombstone.key("other", 0, Slots.COUNT - 1);
        bench.write(key(1), writtenAt(100));
        bench.write(rangeTombstone, RangeTombstone.cell(writtenAt(100).version()));
        flush();
        bench.write(key(2), writtenAt(200));
        flush();
        bench.write(key(3), writtenAt(300));

        assertThat(keysSince(100)).containsExactlyInAnyOrder(rangeTombstone, key(1), key(2), key(3));
        assertThat(keysSince(101)).containsExactlyInAnyOrder(rangeTombstone, key(2), key(3));
        assertThat(keysSince(201)).containsExactlyInAnyOrder(rangeTombstone, key(3));
    }

    @Test
    void scanSkipsOldCellsThatCompactionHasMergedWithNewOnes() throws IOException {
        Key rangeTombstone = RangeTombstone.key("other", 0, Slots.COUNT - 1);
        bench.write(rangeTombstone, RangeTombstone.cell(writtenAt(1).version()));
        for (int number = 0; number < 4_000; number++) {
            bench.startWrite(key(number), writtenAt(100 + number), Durability.FSYNC);
            if (number % 1_000 == 999) {
                bench.threads.runUntilIdle();
                flush();
            }
        }
        bench.powerCut();
        assertThat(bench.files("tables", ".mapdb")).hasSize(1);

        assertThat(keysSince(4_097)).containsExactlyInAnyOrder(rangeTombstone, key(3_997), key(3_998), key(3_999));
        assertThat(bench.store.counters().get(StoreCounter.SCANNED_BYTES))
                .isLessThan(bench.store.shard(0).bytesToScan(0, Slots.COUNT - 1) / 5);
        for (int first = 2_800; first < 4_000; first += 300) {
            assertThat(keysSince(100 + first))
                    .containsAll(IntStream.range(first, 4_000)
                            .mapToObj(StorageContract::key)
                            .toList());
        }
    }

    private static Cell writtenAt(long wallMillis) {
        return new Cell.Live(
                new Version(wallMillis << 16, new NodeId(1, 1)), Cell.NEVER, TypedValue.string(new byte[1]));
    }

    private void raise(long wallMillis) {
        bench.store.repairWatermarks().raise(0, Slots.COUNT - 1, wallMillis);
        bench.threads.runUntilIdle();
    }

    /** Moves all cells from the commit log into an SSTable, without writing the slot metadata for another reason. */
    private void flush() {
        bench.store.remover().remove(List.of(), freedBytes -> {});
        bench.threads.runUntilIdle();
    }

    /** Scans in pages of one entry. */
    private List<Key> keysSince(long wallMillis) {
        List<Key> keys = new ArrayList<>();
        Key after = null;
        do {
            Key from = after;
            List<ScanOutcome> pages = new ArrayList<>();
            bench.threads
                    .shard(0)
                    .execute(() -> bench.store.shard(0).scanSince(wallMillis, 0, Slots.COUNT - 1, from, 1, pages::add));
            bench.threads.runUntil(() -> !pages.isEmpty());
            ScanOutcome.CellPage page = (ScanOutcome.CellPage) pages.getFirst();
            page.entries().stream().map(KeyedCell::key).forEach(keys::add);
            after = page.continueAfter();
        } while (after != null);
        return keys;
    }
}
