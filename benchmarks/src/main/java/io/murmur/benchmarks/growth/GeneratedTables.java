package io.murmur.benchmarks.growth;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.Slots;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.Fatal;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.file.ProgressFile;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.slot.SlotMetadata;
import io.murmur.storage.sstable.Manifest;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableSet;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Writes {@link Entries} straight to the SSTables of stopped, empty nodes, which is many times faster than loading them.
 * The nodes share the files through hard links, and count as repaired.
 */
final class GeneratedTables {

    /** A range has as many overlapping SSTables as compaction leaves there at most. */
    private static final int TABLES_PER_RANGE = 3;

    private static final int MAX_KEYS_PER_TABLE = 300_000;
    private static final int ENTRY_BYTES = 150;
    private static final NodeId WRITER = new NodeId(1, 1);

    /** Keeps the numbers apart from those that a node has used. */
    private static final long FIRST_NUMBER = 1_000;

    private static final Fatal FATAL = (reason, cause) -> {
        throw new IllegalStateException(reason, cause);
    };

    private final long repairedMillis = System.currentTimeMillis();
    private final long writtenMillis = repairedMillis - Duration.ofMinutes(10).toMillis();
    private final char[] slotOfKey;
    private final int ranges;

    GeneratedTables(int keys) {
        slotOfKey = new char[keys];
        IntStream.range(0, keys).parallel().forEach(number -> slotOfKey[number] = (char) Slots.of(Entries.key(number)));
        ranges = Integer.highestOneBit(keys / TABLES_PER_RANGE / MAX_KEYS_PER_TABLE * 2 + 1);
    }

    /** Writes the SSTables to the first data directory, and links them into the others. */
    void addTo(List<Path> folders) throws IOException {
        for (Path folder : folders) {
            try (FileDisk disk = FileDisk.open(folder)) {
                ProgressFile progress = new ProgressFile(disk);
                Manifest manifest = new Manifest(disk, FATAL, progress);
                SlotMetadata slots = SlotMetadata.open(disk, FATAL, progress, manifest.checkVersion());
                SsTableSet tables = SsTableSet.open(disk, manifest, new StoreCounters(), slots);
                tables.replace(
                        List.of(),
                        folder.equals(folders.getFirst()) ? write(disk) : link(folders.getFirst(), folder, disk));
                tables.close();
                slots.raise(0, Slots.COUNT - 1, repairedMillis);
                slots.write();
                progress.close();
            }
        }
    }

    private List<SsTable> write(FileDisk disk) {
        return IntStream.range(0, ranges * TABLES_PER_RANGE)
                .parallel()
                .mapToObj(index -> write(disk, index))
                .toList();
    }

    private SsTable write(FileDisk disk, int index) {
        int layer = index / ranges;
        int[] numbers = IntStream.iterate(
                        layer, number -> number < slotOfKey.length, number -> number + TABLES_PER_RANGE)
                .filter(number -> slotOfKey[number] * ranges / Slots.COUNT == index % ranges)
                .toArray();
        try {
            SsTableWriter writer = new SsTableWriter(
                    disk,
                    FIRST_NUMBER + index,
                    new SsTableWriter.SizeEstimate(numbers.length, (long) numbers.length * ENTRY_BYTES, ENTRY_BYTES));
            // Within a slot, the keys have the order of their numbers.
            for (long slotAndNumber : Arrays.stream(numbers)
                    .mapToLong(number -> (long) slotOfKey[number] << Integer.SIZE | number)
                    .sorted()
                    .toArray()) {
                int number = (int) slotAndNumber;
                Version version = new Version(Version.before(writtenMillis).timestamp() + number, WRITER);
                writer.add(
                        new Key("default", Entries.key(number)),
                        new Cell.Live(version, Cell.NEVER, TypedValue.string(Entries.value(number))));
            }
            return writer.finish();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<SsTable> link(Path from, Path to, FileDisk disk) throws IOException {
        Files.createDirectories(to.resolve(SsTable.FOLDER));
        List<SsTable> linked = new ArrayList<>();
        for (long number = FIRST_NUMBER; number < FIRST_NUMBER + (long) ranges * TABLES_PER_RANGE; number++) {
            for (String file : List.of(SsTable.fileOf(number), SsTable.metadataFileOf(number))) {
                Files.createLink(to.resolve(file), from.resolve(file));
            }
            linked.add(SsTable.open(disk, number, 0));
        }
        return linked;
    }
}
