package io.murmur.storage.sstable;

import io.murmur.cluster.Disk;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.storage.cell.TombstoneTimes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.Serializer;

/**
 * A write-once MapDB file, and beside it a {@link SsTableMetadata small file} of what must be known without looking into it. Readable by
 * several threads; closed when it has been replaced and the last reader is done.
 */
public final class SsTable {

    public static final String FOLDER = "tables";
    static final String MAP = "cells";

    private final long number;
    private final Facts facts;
    private final boolean verified;
    private final DB db;
    private final BTreeMap<byte[], byte[]> cells;
    private final BlockedBloomFilter filter;
    private final AtomicInteger readers = new AtomicInteger(1);

    private SsTable(
            long number,
            Facts facts,
            boolean verified,
            DB db,
            BTreeMap<byte[], byte[]> cells,
            BlockedBloomFilter filter) {
        this.number = number;
        this.facts = facts;
        this.verified = verified;
        this.db = db;
        this.cells = cells;
        this.filter = filter;
    }

    /**
     * What is known of a table without opening it.
     *
     * @param greatestTimestamp of all versions in it: a newer cell than that needs no look into it
     * @param largestCellBytes no cell in it is larger
     * @param fileChecksum CRC32C over the whole MapDB file
     */
    public record Facts(
            long entries,
            int firstSlot,
            int lastSlot,
            long greatestTimestamp,
            int largestCellBytes,
            long fileBytes,
            int fileChecksum,
            TombstoneTimes deaths,
            SsTableCaches caches) {}

    public static String fileOf(long number) {
        return String.format(Locale.ROOT, "%s/%012d.mapdb", FOLDER, number);
    }

    public static String factsFileOf(long number) {
        return String.format(Locale.ROOT, "%s/%012d.facts", FOLDER, number);
    }

    static void delete(Disk disk, long number) throws IOException {
        disk.delete(fileOf(number));
        disk.delete(factsFileOf(number));
    }

    /**
     * Opens a table after its checksum has been compared: that MapDB can open a file proves nothing.
     *
     * @param mostBytesToVerify a larger file is left to the scrub
     * @throws IOException when it is damaged or missing
     */
    public static SsTable open(Disk disk, long number, long mostBytesToVerify) throws IOException {
        SsTableMetadata read = SsTableMetadata.read(disk, factsFileOf(number));
        Facts facts = read.facts();
        boolean verify = facts.fileBytes() <= mostBytesToVerify;
        if (verify && !FileSum.of(disk, fileOf(number)).matches(facts)) {
            throw new IOException(fileOf(number) + " is damaged: wrong checksum or length");
        }
        try {
            DB db = SsTableImage.open(disk, fileOf(number), LongCells.mayBeIn(facts.largestCellBytes()));
            BTreeMap<byte[], byte[]> cells = db.treeMap(MAP, Serializer.BYTE_ARRAY, Serializer.BYTE_ARRAY)
                    .open();
            return new SsTable(number, facts, verify, db, cells, read.filter());
        } catch (RuntimeException e) {
            throw broken(number, e);
        }
    }

    /** A file's length and the CRC32C over it. */
    record FileSum(long bytes, int checksum) {
        static FileSum of(Disk disk, String name) throws IOException {
            CRC32C crc = new CRC32C();
            long bytes = 0;
            try (Disk.Source source = disk.open(name)) {
                ByteBuffer chunk = ByteBuffer.allocate(1 << 18);
                for (int read = source.read(0, chunk); read > 0; read = source.read(bytes, chunk)) {
                    bytes += read;
                    crc.update(chunk.flip());
                    chunk.clear();
                }
            }
            return new FileSum(bytes, (int) crc.getValue());
        }

        boolean matches(Facts facts) {
            return bytes == facts.fileBytes() && checksum == facts.fileChecksum();
        }
    }

    public long number() {
        return number;
    }

    public Facts facts() {
        return facts;
    }

    /** Whether the checksum was compared when it was opened. */
    boolean isVerified() {
        return verified;
    }

    /** Whether a cell in here may have a timestamp of at least this. */
    public boolean reaches(long timestamp) {
        return Long.compareUnsigned(facts.greatestTimestamp(), timestamp) >= 0;
    }

    /**
     * False means surely not in here.
     *
     * @param hash the key's {@link KeyHash}
     */
    public boolean mayHold(Key key, long hash) {
        return key.slot() >= facts.firstSlot() && key.slot() <= facts.lastSlot() && filter.mayHold(hash);
    }

    /** As {@link BlockedBloomFilter#touch}. */
    int touchFilter(long hash) {
        return filter.touch(hash);
    }

    /** The cell held for a key; throws when the file is broken, which MapDB tells by any exception whatever. */
    public @Nullable Cell get(Key key) throws IOException {
        try {
            byte[] cell = cells.get(SsTableKey.of(key));
            return cell == null ? null : cell(cell);
        } catch (RuntimeException e) {
            throw broken(number, e);
        }
    }

    /** An entry whose cell is read when it is asked for; that throws {@link UncheckedIOException} when the file is broken. */
    public record Place(Key key, Supplier<Cell> cell) {}

    /** Entries from this table key on, in order; throws {@link UncheckedIOException} on the way when the file is broken. */
    public Iterator<Place> from(byte[] tableKey, boolean inclusive) {
        ConcurrentNavigableMap<byte[], byte[]> behind = cells.tailMap(tableKey, inclusive);
        // Long cells lie outside the tree: whoever passes them by need not have read them.
        return facts.largestCellBytes() > SsTableWriter.LARGE_CELL_BYTES
                ? places(() -> behind.keySet().iterator(), key -> new Place(SsTableKey.keyOf(key), () -> held(key)))
                : places(() -> behind.entrySet().iterator(), this::place);
    }

    private Place place(Map.Entry<byte[], byte[]> entry) {
        Cell cell = cell(entry.getValue());
        return new Place(SsTableKey.keyOf(entry.getKey()), () -> cell);
    }

    private Cell held(byte[] tableKey) {
        return orBroken(() -> cell(Objects.requireNonNull(cells.get(tableKey), "a key without a cell")));
    }

    private <T> Iterator<Place> places(Supplier<Iterator<T>> start, Function<T, Place> place) {
        Iterator<T> raw = orBroken(start);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return raw.hasNext();
            }

            @Override
            public Place next() {
                return orBroken(() -> place.apply(raw.next()));
            }
        };
    }

    private <T> T orBroken(Supplier<T> read) {
        try {
            return read.get();
        } catch (RuntimeException e) {
            throw new UncheckedIOException(broken(number, e));
        }
    }

    private Cell cell(byte[] row) {
        return LongCells.read(row, db.getStore());
    }

    static IOException broken(long number, RuntimeException e) {
        if (e instanceof DBException.OutOfMemory && e.getCause() instanceof Error error) {
            // The file is as good as it was, and the replica in it need not be rebuilt.
            throw error;
        }
        if (DamagedTableException.isOfTheMachine(e)) {
            return new IOException(fileOf(number) + " cannot be read: " + e, e);
        }
        return new DamagedTableException(number, fileOf(number) + " is damaged: " + e, e);
    }

    /** Keeps the table open until {@link #release}; false when it has been closed already. */
    public boolean acquire() {
        return readers.getAndUpdate(n -> n == 0 ? 0 : n + 1) != 0;
    }

    /** To be called once for each {@link #acquire}, and once for all by whoever opened it. */
    public void release() {
        if (readers.decrementAndGet() == 0) {
            db.close();
        }
    }
}
