package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.simulation.SimulatedCrash;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.log.ForgedRecords;
import io.murmur.storage.log.LogOffsets;
import io.murmur.storage.log.LogReplay;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests commit log segments that overwrite the files of obsolete ones. */
class LogRecyclingTest {

    private static final int MAX_SEGMENTS = 3;
    private static final StoreSettings SETTINGS = new StoreSettings(
            1,
            slot -> 0,
            1 << 20,
            4 << 10,
            4 << 10,
            MAX_SEGMENTS,
            Duration.ofMillis(100),
            1 << 20,
            0.05,
            StoreSettings.DEFAULT_PURGE_INTERVAL);
    private static final Key FORGED = key(-1);
    private static final TypedValue FORGERIES = TypedValue.string(ForgedRecords.of(FORGED, live(1, 1), 12));

    private SeededStore bench = new SeededStore(SETTINGS);
    private int written;

    LogRecyclingTest() throws IOException {}

    @Test
    void createsNoFilesOnceTheLogHasReachedItsSize() {
        writeUntilSpare();
        write(40);
        int created = bench.faults.createdLogFiles();

        write(100);

        assertThat(segments().getLast()).isGreaterThan("log/000000000030");
        assertThat(bench.faults.createdLogFiles() - created).isLessThanOrEqualTo(1);
        assertThat(bench.files("log", "")).hasSizeLessThanOrEqualTo(MAX_SEGMENTS + 3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void neverReplaysOldContentAfterCrashAtAnyPoint(boolean isPowerCut) throws IOException {
        for (int call = 1; call <= 24; call++) {
            bench = new SeededStore(SETTINGS, call);
            written = 0;
            writeUntilSpare();
            bench.disk.crashInside(call);
            try {
                write(20);
            } catch (SimulatedCrash expected) {
                bench.disk.kill();
            }
            if (isPowerCut) {
                bench.disk.crash();
            }
            bench.start();

            assertThat(bench.store.damage()).as("call %d", call).isEmpty();
            assertThat(bench.read(FORGED)).isEqualTo(ReadOutcome.Found.NOTHING);
            assertThat(bench.scanAll()).hasSizeBetween(written, written + 1);
            assertThat(spares()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"true,false", "false,true", "true,true"})
    void detectsCorruptionOfReusedFileWithoutReplayingOldContent(boolean inHeader, boolean inRecord)
            throws IOException {
        writeUntilSpare();
        int spares = spares().size();
        while (spares().size() == spares) {
            write(1);
        }
        write(1);
        if (inHeader) {
            bench.disk.flipBit(segments().getLast(), LogOffsets.IN_SALT, 1);
        }
        if (inRecord) {
            bench.disk.flipBit(segments().getLast(), LogOffsets.IN_FIRST_RECORD, 1);
        }
        List<Key> replayed = new ArrayList<>();

        LogReplay.Replayed result = LogReplay.replay(
                bench.disk, new ProgressFile(bench.disk), (segment, write) -> replayed.add(write.key()));

        assertThat(result.damage()).isNotEmpty();
        assertThat(replayed).doesNotContain(FORGED);
        assertThat(replayed.contains(key(written - 1))).isEqualTo(!inHeader || !inRecord);
    }

    @Test
    void deletesSparesInsteadOfRejectingWrite() throws IOException {
        writeUntilSpare();
        bench.disk.fillUpTo(bench.disk.totalBytes() / 20 - 1_000);

        write(1);

        assertThat(spares()).isEmpty();
    }

    @Test
    void idleStoreDeletesSparesWhenOtherFilesFillTheDisk() {
        writeUntilSpare();
        bench.disk.fillUpTo(bench.disk.totalBytes() / 25);

        bench.store.checkDiskSpace();
        bench.purge();

        assertThat(bench.files("log", "")).hasSize(1);
    }

    @Test
    void deletesSparesWhenAppendFails() {
        writeUntilSpare();
        bench.faults.failNextAppend("log/");

        assertThat(bench.write(key(written), nextCell())).isInstanceOf(WriteOutcome.Refused.class);

        assertThat(spares()).isEmpty();
        write(1);
    }

    @Test
    void continuesWithNewFileIfSpareIsMissing() throws IOException {
        writeUntilSpare();
        spares().forEach(bench.disk::delete);
        for (int attempt = 0; attempt < 10; attempt++) {
            bench.write(key(written), nextCell());
        }

        write(10);
        bench.powerCut();

        assertThat(bench.scanAll()).hasSize(written);
    }

    @Test
    void deletesSparesWhenWritesPause() throws IOException {
        bench = new SeededStore(new StoreSettings(
                1,
                slot -> 0,
                64 << 20,
                4 << 10,
                1 << 20,
                16,
                Duration.ofMillis(100),
                64 << 20,
                0.05,
                StoreSettings.DEFAULT_PURGE_INTERVAL));
        for (int number = 0; number < 5; number++) {
            bench.write(key(number), live(1 + number, 1 << 20));
        }
        bench.threads.runUntilIdle();

        for (int interval = 0; interval < 2; interval++) {
            bench.threads.advance(IdleFlush.IDLE_TIME);
            bench.threads.runUntilIdle();
        }

        assertThat(bench.files("log", "")).hasSize(1);
    }

    @Test
    void logOfSmallStoreStaysFarBelowItsMaximum() throws IOException {
        bench = new SeededStore(StoreSettings.of(1, slot -> 0));

        for (int number = 1; number <= 10; number++) {
            bench.write(key(0), live(number, 8 << 20));
            bench.threads.runUntilIdle();
        }

        assertThat(bench.files("log", "")).hasSizeLessThanOrEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({"0, 5", "80, 5", "400, 25", "100000, 64"})
    void logGrowsWithTheSsTables(long tableMebibytes, int segments) {
        assertThat(StoreSettings.of(2, slot -> slot % 2).logSegments(tableMebibytes << 20))
                .isEqualTo(segments);
    }

    @Test
    void deletesSparesBeforeTombstonesArePurged() {
        writeUntilSpare();

        bench.raise(1);
        bench.purge();

        assertThat(spares()).isEmpty();
    }

    @Test
    void deletesSparesOnClose() {
        writeUntilSpare();

        bench.close();

        assertThat(spares()).isEmpty();
    }

    private void writeUntilSpare() {
        while (spares().isEmpty()) {
            assertThat(written).isLessThan(100);
            write(1);
        }
    }

    private void write(int count) {
        for (int left = count; left > 0; left--) {
            assertThat(bench.write(key(written), nextCell())).isInstanceOf(WriteOutcome.Stored.class);
            written++;
            bench.threads.runUntilIdle();
        }
    }

    private Cell nextCell() {
        return new Cell.Live(new Version(1 + written, new NodeId(1, 1)), Cell.NEVER, FORGERIES);
    }

    private List<String> segments() {
        return bench.files("log", ".log");
    }

    private List<String> spares() {
        return bench.files("log", ".spare");
    }
}
