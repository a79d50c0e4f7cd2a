package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import io.murmur.fixtures.Seeds;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Deadline;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.file.FileDisk;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Flips bits in an open SSTable. Each reader must return what it did before, or report the damage. */
class RecordChecksumTest {

    private static final byte[] START = SsTableKey.startOf(0);

    /** MapDB's header and index are in the first megabyte, and the records follow. */
    private static final int INDEX_BYTES = 1 << 20;

    enum Layout {
        INLINE(200, 20),
        MAPPED(200, 20),
        OUTSIDE_LEAVES(60, 2_000),
        SPLIT(3, 150_000);

        final int entries;
        final int valueBytes;

        Layout(int entries, int valueBytes) {
            this.entries = entries;
            this.valueBytes = valueBytes;
        }
    }

    /** Every way to read an SSTable. */
    enum Reader {
        LOOKUP,
        VERSION,
        SCAN,
        COMPACTION,
        KEYS,
        SAMPLE,
        DEADLINES
    }

    @TempDir
    Path folder = Path.of("");

    @ParameterizedTest
    @EnumSource
    void everyReaderDetectsFlippedBits(Layout layout) throws IOException {
        assertThat(flipBits(layout, 1)).contains(Reader.LOOKUP, Reader.VERSION, Reader.SCAN, Reader.COMPACTION);
    }

    @Test
    void readersOfTheAdditionalTreesDetectFlippedBits() throws IOException {
        assertThat(flipBits(Layout.OUTSIDE_LEAVES, 2)).contains(Reader.KEYS, Reader.SAMPLE, Reader.DEADLINES);
    }

    @Test
    @Tag("random")
    void everyReaderDetectsFlippedBitsUnderManySeeds() {
        Seeds.runFor(Duration.ofSeconds(10), seed -> flipBits(Layout.values()[Math.floorMod(seed, 4)], seed));
    }

    /** A lost write can leave the block of a deleted SSTable, whose records have valid checksums. */
    @Test
    void recordOfAnotherSsTableIsDamage() throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            List<KeyedCell> entries = entries(Layout.INLINE, new Random(1));
            SsTable table = write(disk, 1, Layout.INLINE, entries);
            write(disk, 2, Layout.INLINE, entries(Layout.INLINE, new Random(2))).release();

            Files.write(folder.resolve(SsTable.fileOf(1)), disk.readAll(SsTable.fileOf(2)));

            assertThat(readOrReport(Reader.LOOKUP, table, entries)).isEmpty();
            table.release();
        }
    }

    /** Returns the readers that have reported damage. */
    private Set<Reader> flipBits(Layout layout, long seed) throws IOException {
        Random random = new Random(seed);
        List<KeyedCell> entries = entries(layout, random);
        Set<Reader> reporting = EnumSet.noneOf(Reader.class);
        try (FileDisk disk = FileDisk.open(folder)) {
            SsTable table = write(disk, 1, layout, entries);
            for (int i = 0; layout == Layout.MAPPED && i < SsTable.LOOKUPS_BEFORE_MAPPING; i++) {
                table.get(entries.getFirst().key());
            }
            assertThat(SsTableTest.isMapped(table)).isEqualTo(layout == Layout.MAPPED);
            Map<Reader, List<Object>> intact = new EnumMap<>(Reader.class);
            EnumSet.allOf(Reader.class).forEach(reader -> intact.put(reader, readOrReport(reader, table, entries)));
            assertThat(intact.get(Reader.LOOKUP))
                    .isEqualTo(entries.stream().map(KeyedCell::cell).toList());
            byte[] bytes = disk.readAll(SsTable.fileOf(1));
            try (RandomAccessFile file =
                    new RandomAccessFile(folder.resolve(SsTable.fileOf(1)).toFile(), "rw")) {
                for (int offset : offsets(bytes, random)) {
                    file.seek(offset);
                    file.write(bytes[offset] ^ (1 << random.nextInt(Byte.SIZE)));
                    for (Reader reader : Reader.values()) {
                        List<Object> result = readOrReport(reader, table, entries);
                        if (!result.equals(intact.get(reader))) {
                            assertThat(result)
                                    .as("%s with a flipped bit at %d", reader, offset)
                                    .isEmpty();
                            reporting.add(reader);
                        }
                    }
                    file.seek(offset);
                    file.write(bytes[offset]);
                }
            }
            table.release();
        }
        return reporting;
    }

    /** Returns random offsets of used bytes: in the index, in all records, and in the B-tree nodes at the end. */
    private static int[] offsets(byte[] bytes, Random random) {
        int[] used =
                IntStream.range(0, bytes.length).filter(at -> bytes[at] != 0).toArray();
        int inIndex = (int) IntStream.of(used).filter(at -> at < INDEX_BYTES).count();
        int tail = Math.min(4_000, used.length - inIndex);
        return IntStream.concat(
                        random.ints(25, inIndex - Math.min(inIndex, 300), inIndex),
                        IntStream.concat(
                                random.ints(25, inIndex, used.length),
                                random.ints(40, used.length - tail, used.length)))
                .map(index -> used[index])
                .toArray();
    }

    private static List<KeyedCell> entries(Layout layout, Random random) {
        return IntStream.range(0, layout.entries)
                .mapToObj(number -> Key.of("default", "key" + number))
                .sorted()
                .map(key -> {
                    byte[] value = new byte[layout.valueBytes];
                    random.nextBytes(value);
                    return new KeyedCell(
                            key, new Cell.Live(new Version(7, new NodeId(1, 2)), 99, TypedValue.string(value)));
                })
                .toList();
    }

    private static SsTable write(FileDisk disk, long number, Layout layout, List<KeyedCell> entries)
            throws IOException {
        // The estimate is large enough for the additional trees, and selects where the cells are stored.
        SsTableWriter writer = new SsTableWriter(
                disk,
                number,
                new SsTableWriter.SizeEstimate(layout.valueBytes > 1_000 ? 100 : 10_000, 1 << 20, layout.valueBytes));
        for (KeyedCell entry : entries) {
            writer.add(entry);
        }
        return writer.finish();
    }

    /** Returns the results of a reader, or an empty list if it has reported damage. */
    private static List<Object> readOrReport(Reader reader, SsTable table, List<KeyedCell> entries) {
        try {
            return read(reader, table, entries);
        } catch (IOException | UncheckedIOException e) {
            assertThat(Throwables.getCausalChain(e)).hasAtLeastOneElementOfType(DamagedTableException.class);
            return List.of();
        }
    }

    private static List<Object> read(Reader reader, SsTable table, List<KeyedCell> entries) throws IOException {
        List<Object> results = new ArrayList<>();
        switch (reader) {
            case LOOKUP, VERSION -> {
                for (KeyedCell entry : entries) {
                    results.add(reader == Reader.LOOKUP ? table.get(entry.key()) : table.versionOf(entry.key()));
                }
                return results;
            }
            case SCAN -> addAll(table.iterateFrom(START), results);
            case COMPACTION -> addAll(table.iterateAll(), results);
            case KEYS -> addAll(table.iterateCache("default", true, SlotSet.ALL, START), results);
            case SAMPLE -> addAll(table.iterateSample("default", SampleRate.ALL, SlotSet.ALL, START), results);
            case DEADLINES ->
                table.visitDeadlines(
                        "default",
                        SlotRange.ALL,
                        new Deadline(0, entries.getFirst().key()),
                        results::add);
        }
        results.add("end");
        return results;
    }

    private static void addAll(Iterator<SsTable.LazyEntry> entries, List<Object> results) {
        entries.forEachRemaining(
                entry -> results.add(new KeyedCell(entry.key(), entry.cell().get())));
    }
}
