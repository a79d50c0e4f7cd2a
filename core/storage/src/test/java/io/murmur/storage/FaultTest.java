package io.murmur.storage;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Durability;
import io.murmur.simulation.SimulatedCrash;
import io.murmur.spi.CurrentVersion;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.spi.Storage.WriteOutcome;
import io.murmur.storage.file.ChecksummedFile;
import io.murmur.storage.log.LogOffsets;
import io.murmur.storage.runtime.StoreCounter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that full disks, failed fsyncs, flipped bits and missing files make the store reject requests or stop with a
 * specific fault (invariant 8).
 */
class FaultTest {

    private SeededStore bench;

    @BeforeEach
    void open() throws IOException {
        bench = new SeededStore(TestSettings.tiny(1));
    }

    private static StorageFault faultOf(WriteOutcome outcome) {
        assertThat(outcome).isInstanceOf(WriteOutcome.Refused.class);
        return ((WriteOutcome.Refused) outcome).fault();
    }

    private static StorageFault faultOf(ReadOutcome outcome) {
        assertThat(outcome).isInstanceOf(ReadOutcome.Refused.class);
        return ((ReadOutcome.Refused) outcome).fault();
    }

    // ---- visibility and durability

    @Test
    void writeIsInvisibleUntilDurable() {
        bench.threads.runUntilIdle();
        List<WriteOutcome> result = bench.startWrite(key(1), live(10, 20), Durability.FSYNC);

        // The log thread has not run yet, so the failure hits this write's fsync.
        bench.disk.failNextSync();
        bench.threads.runUntil(() -> !result.isEmpty());

        assertThat(faultOf(result.get(0))).isEqualTo(StorageFault.STOPPED);
        assertThat(bench.read(key(1))).isEqualTo(ReadOutcome.Found.NOTHING);
    }

    @Test
    void intervalWriteIsAcknowledgedFirstAndSyncedLater() throws IOException {
        List<WriteOutcome> result = bench.startWrite(key(1), live(10, 20), Durability.INTERVAL);
        bench.threads.runUntil(() -> !result.isEmpty());
        long syncsAtAck = bench.store.counters().logSyncs().count();

        bench.threads.runUntilIdle();
        bench.threads.advance(Duration.ofMillis(100));
        bench.threads.runUntilIdle();
        bench.powerCut();

        assertThat(syncsAtAck).isZero();
        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(live(10, 20)));
    }

    @Test
    void commitLogRejectsWritesWithoutFileDescriptorsAndRecovers() throws IOException {
        bench.faults.setOutOfDescriptors(true);
        assertThat(bench.write(key(1), live(10, 20)).toString()).contains("Too many open files");
        assertThat(bench.fatal).isEmpty();

        bench.faults.setOutOfDescriptors(false);
        bench.write(key(1), live(11, 20));
        bench.powerCut();
        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(live(11, 20)));
    }

    // ---- full disk

    @Test
    void fullDiskRejectsWritesServesReadsAndRecovers() throws IOException {
        bench.write(key(1), live(10, 20));

        bench.disk.setFull(true);
        assertThat(faultOf(bench.write(key(1), live(11, 20)))).isEqualTo(StorageFault.DISK_FULL);
        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(live(10, 20)));

        bench.disk.setFull(false);
        assertThat(bench.write(key(1), live(12, 20))).isEqualTo(new WriteOutcome.Stored(live(12, 20)));
        bench.powerCut();
        assertThat(bench.store.damage()).isEmpty();
        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(live(12, 20)));
        assertThat(bench.fatal).isEmpty();
    }

    @Test
    void partialAppendLosesNoAcknowledgedWrite() throws IOException {
        for (int round = 0; round < 30; round++) {
            assertThat(bench.write(key(round), live(100 + round, 20))).isInstanceOf(WriteOutcome.Stored.class);
            bench.faults.failNextAppend("log/");
            assertThat(faultOf(bench.write(key(100 + round), live(200, 20)))).isEqualTo(StorageFault.DISK_FULL);
        }

        bench.powerCut();

        assertThat(bench.store.damage()).isEmpty();
        for (int round = 0; round < 30; round++) {
            assertThat(bench.read(key(round))).isEqualTo(new ReadOutcome.Found(live(100 + round, 20)));
        }
    }

    @Test
    void retriesFailedFlushes() {
        bench.threads.runUntilIdle();
        int refused = 0;
        for (int i = 0; refused == 0; i++) {
            // The commit log has space, but SSTables do not.
            bench.faults.fill("tables/");
            refused += bench.write(key(i), live(100 + i, 100)) instanceof WriteOutcome.Refused ? 1 : 0;
            bench.threads.runUntilIdle();
            assertThat(i).isLessThan(10_000);
        }

        bench.faults.fill(null);
        bench.threads.advance(Duration.ofSeconds(2));
        bench.threads.runUntilIdle();

        assertThat(bench.write(key(1), live(60_000, 100))).isInstanceOf(WriteOutcome.Stored.class);
        assertThat(bench.store.counters().get(StoreCounter.FLUSHES)).isPositive();
    }

    // ---- failed sync

    @Test
    void failedFsyncStopsNode() throws IOException {
        bench.write(key(1), live(10, 20));

        bench.disk.failNextSync();
        assertThat(faultOf(bench.write(key(1), live(11, 20)))).isEqualTo(StorageFault.STOPPED);
        assertThat(bench.fatal).hasSize(1);
        assertThat(faultOf(bench.write(key(2), live(12, 20)))).isEqualTo(StorageFault.STOPPED);

        bench.powerCut();
        assertThat(bench.read(key(1))).isEqualTo(new ReadOutcome.Found(live(10, 20)));
        assertThat(bench.read(key(2))).isEqualTo(ReadOutcome.Found.NOTHING);
    }

    // ---- damage

    @Test
    void detectsBitFlipInSyncedLogRecord() throws IOException {
        for (int i = 0; i < 6; i++) {
            bench.write(key(i), live(100 + i, 20));
        }
        String segment = bench.files("log", ".log").get(0);

        bench.disk.flipBit(segment, LogOffsets.IN_FIRST_RECORD, 3);
        bench.powerCut();

        assertThat(bench.store.damage()).hasSize(1).first().asString().contains("log segment 1");
        assertThat(faultOf(bench.read(key(5)))).isEqualTo(StorageFault.DAMAGED);
        assertThat(faultOf(bench.write(key(9), live(200, 20)))).isEqualTo(StorageFault.DAMAGED);
    }

    @Test
    void detectsAnyBitFlipInClosedSegment() throws IOException {
        bench = new SeededStore(TestSettings.logOnly());
        bench.fill(30, 100);
        List<String> segments = bench.files("log", ".log");
        String ended = segments.get(segments.size() - 2);
        long size = bench.size(ended);
        bench.powerCut();
        assertThat(bench.store.damage()).isEmpty();

        for (long at = 0; at < size; at += 37) {
            bench = new SeededStore(TestSettings.logOnly());
            bench.fill(30, 100);
            bench.disk.flipBit(ended, at, 1);
            bench.powerCut();
            assertThat(bench.store.damage()).as("bit of byte %d", at).isNotEmpty();
        }
    }

    @Test
    void detectsMissingSegment() throws IOException {
        bench = new SeededStore(TestSettings.logOnly());
        bench.fill(30, 100);
        List<String> segments = bench.files("log", ".log");
        assertThat(segments).hasSizeGreaterThan(2);

        bench.disk.delete(segments.get(1));
        bench.start();

        assertThat(bench.store.damage()).hasSize(1).first().asString().contains("missing");
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "-1, 1", "0, 100"})
    void detectsMissingSegmentsAtEitherEnd(int from, int count) throws IOException {
        bench = new SeededStore(TestSettings.logOnly());
        bench.fill(30, 100);
        List<String> segments = bench.files("log", ".log");
        segments.stream()
                .skip(Math.floorMod(from, segments.size()))
                .limit(count)
                .forEach(bench.disk::delete);

        for (int start = 0; start < 2; start++) {
            bench.start();
            assertThat(faultOf(bench.read(key(1)))).isEqualTo(StorageFault.DAMAGED);
        }
    }

    @Test
    void detectsLossOfLastRecord() throws IOException {
        bench.fill(1, 100);
        String segment = bench.files("log", ".log").getLast();
        byte[] shorter = bench.disk.readAll(segment);
        bench.fill(1, 200);
        replace(segment, shorter);

        bench.start();

        assertThat(faultOf(bench.read(key(0)))).isEqualTo(StorageFault.DAMAGED);
    }

    @ParameterizedTest
    @CsvSource({"manifest/manifest", "slots/slotMetadata"})
    void failsToOpenWithOlderMetadata(String name) throws IOException {
        byte[] older = bench.disk.readAll(name);
        bench.fill(100, 100);
        bench.raise(1);
        List<String> tables = bench.files("tables", "");
        replace(name, older);

        assertThatThrownBy(bench::start).isInstanceOf(IOException.class).hasMessageContainingAll("older", name);
        assertThat(bench.files("tables", "")).isEqualTo(tables);
    }

    @Test
    void crashAtAnyStepIsNotMistakenForDamage() throws IOException {
        for (int step = 1; step < 150; step++) {
            long timestamp = 1_000L * step;
            bench.disk.crashInside(step);
            assertThatThrownBy(() -> bench.fill(1_000, timestamp)).isInstanceOf(SimulatedCrash.class);

            bench.powerCut();

            assertThat(bench.store.damage()).as("step %d", step).isEmpty();
        }
    }

    private void replace(String name, byte[] content) throws IOException {
        bench.disk.delete(name);
        try (Disk.Appender file = bench.disk.create(name)) {
            file.appendDurably(ByteBuffer.wrap(content));
        }
    }

    @Test
    void detectsCorruptSsTableAtStartup() throws IOException {
        bench.fill(100, 100);
        String table = bench.files("tables", ".mapdb").get(0);

        bench.disk.flipBit(table, bench.size(table) / 2, 5);
        bench.powerCut();

        assertThat(bench.store.damage()).hasSize(1).first().asString().contains(table);
        assertThat(faultOf(bench.read(key(1)))).isEqualTo(StorageFault.DAMAGED);
    }

    @Test
    void rejectsSnapshotWhileDataIsMissing() throws IOException {
        bench.fill(100, 100);
        String table = bench.files("tables", ".mapdb").get(0);
        bench.disk.flipBit(table, bench.size(table) / 2, 5);
        bench.powerCut();

        assertThat(bench.store.snapshot(Path.of("snapshot")).exceptionNow())
                .hasMessageContainingAll("would be incomplete", table);
    }

    @Test
    void detectsCorruptSsTableMetadataAtStartup() throws IOException {
        bench.fill(100, 100);
        String facts = bench.files("tables", ".facts").get(0);

        bench.disk.flipBit(facts, bench.size(facts) / 2, 5);
        bench.powerCut();

        assertThat(bench.store.damage()).hasSize(1).first().asString().contains(facts);
    }

    @Test
    void slotsStayDamagedWhenSsTablesChange() throws IOException {
        bench.fill(100, 100);
        String table = bench.files("tables", ".mapdb").get(0);
        bench.disk.flipBit(table, bench.size(table) / 2, 5);

        for (int start = 0; start < 3; start++) {
            bench.powerCut();
            bench.threads.runUntilIdle();
            assertThat(bench.store.damage()).isNotEmpty();
        }
    }

    @Test
    void scrubDetectsBitFlip() throws IOException {
        bench.fill(100, 100);
        List<String> tables = bench.files("tables", ".mapdb");
        String table = tables.get(tables.size() - 1);

        bench.disk.flipBit(table, bench.size(table) - 1, 0);
        assertThat(bench.store.damage()).isEmpty();
        scrub();

        assertThat(bench.store.damage()).hasSize(1);
        assertThat(bench.store.counters().get(StoreCounter.TABLES_SCRUBBED)).isEqualTo(tables.size() - 1);
        assertThat(IntStream.range(0, 100).mapToObj(number -> bench.read(key(number))))
                .as("the keys in that table's range of slots")
                .anySatisfy(outcome -> assertThat(faultOf(outcome)).isEqualTo(StorageFault.DAMAGED));
    }

    @Test
    void scrubDetectsDamagedMetadataFile() throws IOException {
        bench.fill(100, 100);
        String facts = bench.files("tables", ".facts").getFirst();
        bench.disk.flipBit(facts, bench.size(facts) / 2, 5);

        scrub();

        assertThat(bench.store.damage()).singleElement().asString().contains(facts);
    }

    @Test
    void scrubClosesUnreadableFile() throws IOException {
        bench.fill(100, 100);
        bench.faults.failReadsOf(bench.files("tables", ".mapdb").get(0));

        scrub();

        assertThat(bench.store.damage()).hasSize(1);
        assertThat(bench.faults.openUnreadableSources()).isZero();
    }

    private void scrub() {
        bench.threads.advance(Duration.ofDays(1));
        for (int step = 0; step < 100; step++) {
            bench.threads.runUntilIdle();
            bench.threads.advance(Duration.ofMillis(50));
        }
    }

    @Test
    void failsToOpenWithMissingManifest() throws IOException {
        bench.fill(100, 100);

        bench.disk.delete("manifest/manifest");
        assertThatThrownBy(bench::start).isInstanceOf(IOException.class).hasMessageContaining("manifest is missing");
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 7})
    void rejectsDataDirectoryOfAnotherFormatVersion(int version) throws IOException {
        bench.fill(100, 100);
        List<String> tables = bench.files("tables", "");
        bench.disk.delete("progress/store");
        ChecksummedFile manifest = new ChecksummedFile(
                bench.disk, TestSettings.FAIL_ON_FATAL, "manifest/manifest", "the manifest", CurrentVersion.ANY);
        manifest.prepare(0x4D75_726D_4D61_6E30L + version, new byte[12]);
        manifest.commit();

        assertThatThrownBy(bench::start)
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll(
                        "manifest/manifest has format version " + version,
                        "reads only version 6",
                        "use the build that wrote it");
        assertThat(bench.files("tables", "")).isNotEmpty().isEqualTo(tables);
    }

    @Test
    void syncsManifestOfKilledProcess() throws IOException {
        assertManifestIsSyncedAfterKill(5);
    }

    @Test
    @Tag("soak")
    void syncsManifestOfKilledProcessInManyRounds() throws IOException {
        assertManifestIsSyncedAfterKill(20);
    }

    private void assertManifestIsSyncedAfterKill(int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            bench.fill(60, 100 + 1_000L * round);
            bench.fill(60, 500 + 1_000L * round);
            // The process dies after renaming the manifest, before syncing its directory.
            bench.faults.dieInSyncOf("manifest");
            assertThatThrownBy(() -> bench.fill(300, 5_000)).isInstanceOf(FaultyDisk.ProcessDeath.class);
            bench.disk.kill();
            bench.start();
            // Make the deletion of unlisted SSTables durable.
            bench.disk.syncFolder("tables");
            bench.powerCut();
            assertThat(bench.store.damage()).isEmpty();
        }
    }

    // ---- bounds

    @Test
    void rejectsWritesAbovePendingBytesLimit() {
        List<List<WriteOutcome>> results = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            results.add(bench.startWrite(key(i), live(100 + i, 100_000), Durability.FSYNC));
        }
        bench.threads.runUntilIdle();

        List<WriteOutcome> outcomes =
                results.stream().map(result -> result.get(0)).toList();
        assertThat(outcomes).anyMatch(outcome -> outcome instanceof WriteOutcome.Stored);
        assertThat(outcomes)
                .anyMatch(outcome ->
                        outcome instanceof WriteOutcome.Refused refused && refused.fault() == StorageFault.OVERLOADED);
        assertThat(results).allSatisfy(result -> assertThat(result).hasSize(1));
    }

    @Test
    void commitLogSizeStaysBounded() {
        bench.fill(60, 100);
        for (int round = 1; round < 20; round++) {
            bench.fill(60, 100L + 1000L * round);
        }

        assertThat(bench.files("log", ".log")).hasSizeLessThan(12);
        assertThat(bench.store.counters().get(StoreCounter.COMPACTIONS)).isPositive();
        assertThat(bench.files("tables", ".mapdb")).hasSizeLessThan(8);
    }
}
