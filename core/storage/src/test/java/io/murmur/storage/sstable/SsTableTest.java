package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.google.common.collect.ImmutableList;
import com.sun.management.ThreadMXBean;
import io.murmur.model.Cell;
import io.murmur.model.InvariantError;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.simulation.ForwardingDisk;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.StorageFault;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.slot.SlotMetadata;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mapdb.DBException;

class SsTableTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mapsFileAfterManyLookupsUnlessDeleted(boolean isDeleted, @TempDir Path folder) throws IOException {
        Key key = Key.of("default", "key");
        Cell cell = new Cell.Live(new Version(7, new NodeId(1, 2)), Cell.NEVER, TypedValue.string(new byte[10]));
        try (FileDisk disk = FileDisk.open(folder)) {
            SsTableWriter writer = new SsTableWriter(disk, 1, new SsTableWriter.SizeEstimate(1, 100, 100));
            writer.add(new KeyedCell(key, cell));
            SsTable table = writer.finish();
            if (isDeleted) {
                SsTable.delete(disk, 1);
            }
            for (int i = 1; i < SsTable.LOOKUPS_BEFORE_MAPPING; i++) {
                table.get(key);
            }
            assertThat(isMapped(table)).isFalse();

            assertThat(table.get(key)).isEqualTo(cell);
            assertThat(isMapped(table)).isEqualTo(!isDeleted);
            table.release();
            assertThat(disk.list(SsTable.FOLDER)).hasSize(isDeleted ? 0 : 2);
        }
    }

    @Test
    void mapsFilesOnlyWhileAllOfThemFitInMemory(@TempDir Path folder) throws IOException {
        KeyedCell entry = new KeyedCell(Key.of("default", "key"), new Cell.Tombstone(new Version(7, new NodeId(1, 2))));
        try (FileDisk files = FileDisk.open(folder)) {
            Disk disk = new ForwardingDisk(files) {
                @Override
                public long cacheBytes() {
                    return 3 << 20;
                }
            };
            Fatal fatal = (reason, cause) -> fail(reason);
            ProgressFile progress = new ProgressFile(disk);
            Manifest manifest = new Manifest(disk, fatal, progress);
            SlotMetadata slots = SlotMetadata.open(disk, fatal, progress, manifest.checkVersion());
            SsTableSet tables = SsTableSet.open(disk, manifest, new StoreCounters(), slots);
            for (int count = 0; count < 2; count++) {
                SsTableWriter writer =
                        new SsTableWriter(disk, tables.nextNumber(), new SsTableWriter.SizeEstimate(1, 100, 100));
                writer.add(entry);
                tables.replace(List.of(), List.of(writer.finish()));
            }
            SsTable table = tables.tables().getFirst();
            for (int i = 0; i < SsTable.LOOKUPS_BEFORE_MAPPING; i++) {
                table.get(entry.key());
            }
            assertThat(isMapped(table)).isFalse();

            tables.replace(List.of(tables.tables().getLast()), List.of());

            assertThat(table.get(entry.key())).isEqualTo(entry.cell());
            assertThat(isMapped(table)).isTrue();
            tables.close();
        }
    }

    @Test
    void lookupOfMediumValueDoesNotLoadItsNeighbours(@TempDir Path folder) throws IOException {
        int valueBytes = 8_000;
        Cell cell =
                new Cell.Live(new Version(7, new NodeId(1, 2)), Cell.NEVER, TypedValue.string(new byte[valueBytes]));
        try (FileDisk disk = FileDisk.open(folder)) {
            SsTableWriter writer =
                    new SsTableWriter(disk, 1, new SsTableWriter.SizeEstimate(90, 90L * valueBytes, valueBytes));
            for (int number = 10; number < 100; number++) {
                writer.add(new KeyedCell(Key.of("default", "{slot}" + number), cell));
            }
            SsTable table = writer.finish();
            table.get(Key.of("default", "{slot}10"));
            ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            long before = threads.getCurrentThreadAllocatedBytes();

            Cell found = table.get(Key.of("default", "{slot}50"));

            assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(10L * valueBytes);
            assertThat(found).isEqualTo(cell);
            table.release();
        }
    }

    /** The estimated cell size selects whether the rows are stored in the leaves. */
    @ParameterizedTest
    @CsvSource({"1, 100", "12, 100", "13, 100", "2000, 100", "1, 20000", "2000, 20000"})
    void findsEveryKeyAndNoneBetweenThem(int entries, int estimatedBytes, @TempDir Path folder) throws IOException {
        // Half of the keys share a slot, so that some are prefixes of their neighbours.
        List<Key> keys = IntStream.rangeClosed(0, 2 * entries)
                .mapToObj(number -> Key.of("default", (number < entries ? "{slot}" : "") + number))
                .sorted()
                .toList();
        Map<Key, Cell> stored = new HashMap<>();
        try (FileDisk disk = FileDisk.open(folder)) {
            SsTableWriter writer =
                    new SsTableWriter(disk, 1, new SsTableWriter.SizeEstimate(entries, 100L * entries, estimatedBytes));
            for (int index = 1; index < keys.size(); index += 2) {
                // The first leaf is too large for one MapDB record.
                TypedValue value = TypedValue.string(new byte[index < 50 ? 8_000 : index % 300]);
                Cell cell = new Cell.Live(new Version(index, new NodeId(1, 2)), Cell.NEVER, value);
                writer.add(new KeyedCell(keys.get(index), cell));
                stored.put(keys.get(index), cell);
            }
            SsTable table = writer.finish();

            assertThat(new MergingIterator(List.of(table), SsTable::iterateAll))
                    .toIterable()
                    .hasSize(entries)
                    .allMatch(entry -> entry.cell().equals(stored.get(entry.key())));
            for (int index = 0; index < keys.size(); index++) {
                int next = index + 1 + index % 2;
                byte[] from = SsTableKey.after(keys.get(index));
                assertThat(new MergingIterator(List.of(table), it -> it.iterateFrom(from)).nextKey())
                        .isEqualTo(next < keys.size() ? keys.get(next) : null);
            }
            // The last pass over a large table reads its mapping.
            for (int pass = 0; pass < 4; pass++) {
                for (Key key : keys) {
                    assertThat(table.get(key)).isEqualTo(stored.get(key));
                }
            }
            table.release();
        }
    }

    @Test
    void scanLoadsOnlyTheNewestOfLargeCells(@TempDir Path folder) throws IOException {
        int valueBytes = 20_000;
        try (FileDisk disk = FileDisk.open(folder)) {
            List<SsTable> tables = new ArrayList<>();
            for (int number = 1; number <= 2; number++) {
                SsTableWriter writer =
                        new SsTableWriter(disk, number, new SsTableWriter.SizeEstimate(200, 200, valueBytes));
                Version version = new Version(number, new NodeId(1, 2));
                Cell cell = number == 1
                        ? new Cell.Live(version, Cell.NEVER, TypedValue.string(new byte[valueBytes]))
                        : new Cell.Tombstone(version);
                for (int key = 100; key < 300; key++) {
                    writer.add(new KeyedCell(Key.of("default", "{slot}" + key), cell));
                }
                tables.add(writer.finish());
            }
            ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            long before = threads.getCurrentThreadAllocatedBytes();

            List<KeyedCell> entries = ImmutableList.copyOf(new MergingIterator(tables, SsTable::iterateAll));

            assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(100L * valueBytes);
            assertThat(entries).hasSize(200).allMatch(entry -> entry.cell() instanceof Cell.Tombstone);
            tables.forEach(SsTable::release);
        }
    }

    /** Misreporting damage would make the replica reject requests until it is rebuilt. */
    @Test
    void outOfMemoryIsNotDamage() {
        OutOfMemoryError full = new OutOfMemoryError("planted");

        assertThatThrownBy(() -> SsTable.toIoException(7, new DBException.OutOfMemory(full)))
                .isSameAs(full);
    }

    @Test
    void otherMapDbExceptionsAreDamage() {
        assertThat(SsTable.toIoException(7, new DBException.DataCorruption("planted")))
                .hasMessageContaining("is damaged");
        assertThat(SsTable.toIoException(7, new IllegalStateException("planted")))
                .hasMessageContaining("is damaged");
    }

    /** A node that runs out of file descriptors must not quarantine its SSTables. */
    @Test
    void resourceExhaustionIsNotDamage() {
        assertThat(SsTable.toIoException(
                        7, new DBException.VolumeIOError(new FileSystemException("7", null, "Too many open files"))))
                .isNotInstanceOf(DamagedTableException.class);
        assertThat(DamagedTableException.isEnvironmentFailure(new NoSuchFileException("7")))
                .isFalse();
        assertThat(DamagedTableException.isEnvironmentFailure(
                        new IOException("Map failed", new OutOfMemoryError("planted"))))
                .isTrue();
        assertThat(SsTable.toIoException(7, new DBException.DataCorruption("planted")))
                .isInstanceOf(DamagedTableException.class);
    }

    @Test
    void reportsDamagedFaultOnlyForCorruptFile() {
        assertThat(DamagedTableException.faultOf(SsTable.toIoException(7, new DBException.DataCorruption("planted"))))
                .isEqualTo(StorageFault.DAMAGED);
        assertThat(DamagedTableException.faultOf(SsTable.toIoException(
                        7, new DBException.VolumeIOError(new FileSystemException("7", null, "Too many open files")))))
                .isEqualTo(StorageFault.OVERLOADED);
    }

    @Test
    void keyOutOfOrderAndSecondReleaseFailChecks(@TempDir Path folder) throws IOException {
        KeyedCell entry = new KeyedCell(Key.of("default", "key"), new Cell.Tombstone(new Version(7, new NodeId(1, 2))));
        try (FileDisk disk = FileDisk.open(folder)) {
            SsTableWriter writer = new SsTableWriter(disk, 1, new SsTableWriter.SizeEstimate(1, 100, 100));
            writer.add(entry);
            assertThatThrownBy(() -> writer.add(entry)).isInstanceOf(InvariantError.class);

            SsTable table = writer.finish();
            table.release();
            assertThatThrownBy(table::release).isInstanceOf(InvariantError.class);
        }
    }

    static boolean isMapped(SsTable table) {
        return FieldSupport.extraction().fieldValue("mapped", Object.class, table) != null;
    }
}
