package io.murmur.storage.sstable;

import com.google.common.collect.Iterators;
import io.murmur.cluster.Disk;
import io.murmur.model.CacheRange;
import io.murmur.model.Cell;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.storage.cell.TombstoneTimes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.Serializer;

/**
 * An immutable, sorted MapDB file with its {@link SsTableMetadata metadata file}. Thread-safe and reference-counted: it
 * closes once it has been replaced and the last reader has released it.
 *
 * <p>The file is memory-mapped only after many lookups. While the row cache serves the reads, an SSTable is read just
 * once, by compaction. Mapping it would add it to the process's resident memory until a later garbage collection.
 * Mappings are not used while the data is larger than the memory: each page fault would make the kernel read hundreds
 * of kilobytes around the page.
 */
public final class SsTable {

    public static final String FOLDER = "tables";
    static final String MAP = "cells";

    /** Lookups after which the file is mapped. Until then, each lookup makes several system calls. */
    static final int LOOKUPS_BEFORE_MAPPING = 10_000;

    private final Disk disk;
    private final long number;
    private final Stats stats;
    private final boolean verified;
    private final DB db;
    private final BlockedBloomFilter filter;
    private final AtomicInteger references = new AtomicInteger(1);
    private final AtomicLong lookups = new AtomicLong();
    private final boolean isMappable;
    private final RowLookup cells;
    private final AtomicBoolean hasTriedMapping = new AtomicBoolean();
    private volatile @Nullable DB mapped;
    private volatile @Nullable RowLookup mappedCells;
    private volatile boolean fitsInMemory = true;

    private SsTable(Disk disk, long number, Stats stats, boolean verified, DB db, BlockedBloomFilter filter) {
        this.disk = disk;
        this.number = number;
        this.stats = stats;
        this.verified = verified;
        this.db = db;
        this.cells = cellsOf(db);
        this.filter = filter;
        // The pages of large cells are read only once or twice. Mapping them costs three times as much as reading them.
        this.isMappable = disk.path(fileOf(number)).isPresent() && !LargeCells.mayBeSplit(stats.largestCellBytes());
    }

    /**
     * Statistics of an SSTable that are available without reading its data file.
     *
     * @param greatestTimestamp highest version timestamp; a lookup that has found a newer cell skips the SSTable
     * @param largestCellBytes size of the largest cell
     * @param fileChecksum CRC32C of the whole MapDB file
     */
    public record Stats(
            long entries,
            int firstSlot,
            int lastSlot,
            long greatestTimestamp,
            int largestCellBytes,
            long fileBytes,
            int fileChecksum,
            TombstoneTimes tombstoneTimes,
            SsTableCaches caches,
            CellSample sample) {}

    public static String fileOf(long number) {
        return String.format(Locale.ROOT, "%s/%012d.mapdb", FOLDER, number);
    }

    public static String metadataFileOf(long number) {
        return String.format(Locale.ROOT, "%s/%012d.facts", FOLDER, number);
    }

    static void delete(Disk disk, long number) throws IOException {
        disk.delete(fileOf(number));
        disk.delete(metadataFileOf(number));
    }

    /**
     * Verifies an SSTable's checksum and opens it. MapDB alone would also open a corrupt file.
     *
     * @param maxBytesToVerify larger files are verified later by {@link Scrub}
     * @throws IOException if the SSTable is damaged or missing
     */
    public static SsTable open(Disk disk, long number, long maxBytesToVerify) throws IOException {
        SsTableMetadata read = SsTableMetadata.read(disk, metadataFileOf(number));
        Stats stats = read.stats();
        boolean verify = stats.fileBytes() <= maxBytesToVerify;
        if (verify && !FileChecksum.of(disk, fileOf(number)).matches(stats)) {
            throw new IOException(fileOf(number) + " is damaged: wrong checksum or length");
        }
        try {
            DB db = SsTableImage.open(disk, fileOf(number), false);
            return new SsTable(disk, number, stats, verify, db, read.filter());
        } catch (RuntimeException e) {
            throw toIoException(number, e);
        }
    }

    private static RowLookup cellsOf(DB db) {
        return new RowLookup(
                db.treeMap(MAP, Serializer.BYTE_ARRAY, Serializer.BYTE_ARRAY).open());
    }

    /** Counts a lookup, and returns the B-tree to search. The caller must hold a reference. */
    private RowLookup cellsForLookup() {
        if (lookups.incrementAndGet() < LOOKUPS_BEFORE_MAPPING || !isMappable || !fitsInMemory) {
            return cells;
        }
        if (!hasTriedMapping.get() && !hasTriedMapping.getAndSet(true)) {
            try {
                DB opened = SsTableImage.open(disk, fileOf(number), true);
                mapped = opened;
                mappedCells = cellsOf(opened);
            } catch (IOException | RuntimeException ignored) {
                // For example, compaction has deleted the file. The open channel can still read it.
            }
        }
        return Objects.requireNonNullElse(mappedCells, cells);
    }

    /** Sets whether all SSTables together fit in memory. */
    void setFitsInMemory(boolean fits) {
        fitsInMemory = fits;
    }

    /** Returns how often the B-tree has been searched since the SSTable was opened. */
    public long lookups() {
        return lookups.get();
    }

    boolean isMapped() {
        return mapped != null;
    }

    /** A file's length and the CRC32C over it. */
    record FileChecksum(long bytes, int checksum) {
        static FileChecksum of(Disk disk, String name) throws IOException {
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
            return new FileChecksum(bytes, (int) crc.getValue());
        }

        boolean matches(Stats stats) {
            return bytes == stats.fileBytes() && checksum == stats.fileChecksum();
        }
    }

    public long number() {
        return number;
    }

    public Stats stats() {
        return stats;
    }

    /** Returns whether the checksum was verified when the SSTable was opened. */
    boolean isVerified() {
        return verified;
    }

    /** Returns whether any cell has this timestamp or a higher one. */
    public boolean hasTimestampAtLeast(long timestamp) {
        return Long.compareUnsigned(stats.greatestTimestamp(), timestamp) >= 0;
    }

    /**
     * Returns false only if the SSTable certainly does not contain the key.
     *
     * @param hash the key's {@link KeyHash}
     */
    public boolean mightContain(Key key, long hash) {
        return key.slot() >= stats.firstSlot() && key.slot() <= stats.lastSlot() && filter.mightContain(hash);
    }

    /** Prefetches the Bloom filter block of a hash. See {@link BlockedBloomFilter#prefetch}. */
    int prefetchFilter(long hash) {
        return filter.prefetch(hash);
    }

    /**
     * Returns a key's cell, or null. Converts every runtime exception to an {@code IOException}, since MapDB may throw
     * any of them for a corrupt file.
     */
    public @Nullable Cell get(Key key) throws IOException {
        try {
            byte[] cell = cellsForLookup().find(key);
            return cell == null ? null : cell(cell);
        } catch (RuntimeException e) {
            throw toIoException(number, e);
        }
    }

    /**
     * Returns the version of a key's cell, or null. Cheaper than {@link #get} for large values. Meant for background
     * work, and so not counted in {@link #lookups}.
     */
    public @Nullable Version versionOf(Key key) throws IOException {
        try {
            byte[] row = cells.find(key);
            return row == null ? null : LargeCells.readVersion(row);
        } catch (RuntimeException e) {
            throw toIoException(number, e);
        }
    }

    /** An entry whose cell is loaded on demand. Loading throws {@link UncheckedIOException} if the file is corrupt. */
    public record LazyEntry(Key key, Supplier<Cell> cell) {}

    /**
     * Iterates in key order from an encoded key. The iterator throws {@link UncheckedIOException} if the file is
     * corrupt.
     */
    public Iterator<LazyEntry> iterateFrom(byte[] tableKey, boolean inclusive) {
        ConcurrentNavigableMap<byte[], byte[]> tail = cellsForLookup().tree().tailMap(tableKey, inclusive);
        SsTableKey.Decoder keys = new SsTableKey.Decoder();
        // Large cells are stored outside the B-tree nodes, so skipped entries need not be read.
        return hasMostlyLargeCells()
                ? lazyEntries(() -> tail.keySet().iterator(), encoded -> {
                    Key key = keys.keyOf(encoded);
                    return new LazyEntry(key, () -> loadCell(key));
                })
                : lazyEntries(() -> tail.entrySet().iterator(), entry -> toEntry(keys, entry));
    }

    /** Iterates over a cache's entries in some slots, after an encoded key; see {@link CacheIterator}. */
    public Iterator<LazyEntry> iterateCache(String cache, SlotSet slots, byte[] after) {
        boolean hasCache = stats.caches().summaries().stream()
                .anyMatch(summary -> summary.cache().equals(cache));
        return hasCache ? new CacheIterator(this, cache, slots, after) : Collections.emptyIterator();
    }

    /**
     * Returns whether the range has any cell, including a hidden one. Performs blocking I/O.
     *
     * @throws UncheckedIOException if the file is corrupt
     */
    public boolean hasCellsIn(CacheRange range) {
        int slot = range.firstSlot();
        while (slot <= range.lastSlot()) {
            Iterator<LazyEntry> rest = iterateFrom(SsTableKey.startOf(slot, range.cache()), true);
            if (!rest.hasNext()) {
                return false;
            }
            Key next = rest.next().key();
            if (next.cache().equals(range.cache())) {
                return next.slot() <= range.lastSlot();
            }
            slot = Math.max(slot + 1, next.slot());
        }
        return false;
    }

    /** Returns whether a lookup for each loaded cell costs less than reading the cells of skipped entries too. */
    private boolean hasMostlyLargeCells() {
        long averageBytes = stats.fileBytes() / Math.max(1, stats.entries());
        return Math.min(averageBytes, stats.largestCellBytes()) > SsTableWriter.LARGE_CELL_BYTES;
    }

    /**
     * Iterates all entries, to copy some of them into another SSTable. Reports keys that are out of order as damage, so
     * that a corrupt file is quarantined and does not fail the writer's check.
     */
    public Iterator<LazyEntry> iterateAll() {
        return checkOrder(iterateFrom(SsTableKey.startOf(0), true));
    }

    /** Like {@link #iterateAll}, for a caller that loads every cell. It needs no lookup for each large one. */
    public Iterator<LazyEntry> readAll() {
        SsTableKey.Decoder keys = new SsTableKey.Decoder();
        return checkOrder(lazyEntries(() -> cells.tree().entrySet().iterator(), entry -> toEntry(keys, entry)));
    }

    private Iterator<LazyEntry> checkOrder(Iterator<LazyEntry> entries) {
        AtomicReference<@Nullable Key> last = new AtomicReference<>();
        return Iterators.transform(entries, entry -> {
            Key previous = last.getAndSet(entry.key());
            if (previous != null && previous.compareTo(entry.key()) >= 0) {
                throw new UncheckedIOException(toIoException(number, new IllegalStateException("keys out of order")));
            }
            return entry;
        });
    }

    private LazyEntry toEntry(SsTableKey.Decoder keys, Map.Entry<byte[], byte[]> entry) {
        byte[] row = entry.getValue();
        return new LazyEntry(keys.keyOf(entry.getKey()), () -> readUnchecked(() -> cell(row)));
    }

    private Cell loadCell(Key key) {
        return readUnchecked(() -> cell(Objects.requireNonNull(cellsForLookup().find(key), "SSTable key has no cell")));
    }

    private <T> Iterator<LazyEntry> lazyEntries(Supplier<Iterator<T>> start, Function<T, LazyEntry> toEntry) {
        Iterator<T> raw = readUnchecked(start);
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return raw.hasNext();
            }

            @Override
            public LazyEntry next() {
                return readUnchecked(() -> toEntry.apply(raw.next()));
            }
        };
    }

    private <T> T readUnchecked(Supplier<T> read) {
        try {
            return read.get();
        } catch (RuntimeException e) {
            throw new UncheckedIOException(toIoException(number, e));
        }
    }

    private Cell cell(byte[] row) {
        return LargeCells.read(row, db.getStore());
    }

    static IOException toIoException(long number, RuntimeException e) {
        if (e instanceof DBException.OutOfMemory && e.getCause() instanceof Error error) {
            // Running out of memory does not mean that the file is damaged, so no rebuild is needed.
            throw error;
        }
        if (DamagedTableException.isEnvironmentFailure(e)) {
            return new IOException(fileOf(number) + " cannot be read: " + e, e);
        }
        return new DamagedTableException(number, fileOf(number) + " is damaged: " + e, e);
    }

    /** Keeps the SSTable open until {@link #release}. Returns false if it is already closed. */
    public boolean acquire() {
        return references.getAndUpdate(n -> n == 0 ? 0 : n + 1) != 0;
    }

    /** Releases a reference. Call it once per {@link #acquire}, and once for opening the SSTable. */
    public void release() {
        int remaining = references.decrementAndGet();
        Invariants.checkNotNegative(remaining, "references to an SSTable");
        if (remaining == 0) {
            db.close();
            DB opened = mapped;
            if (opened != null) {
                opened.close();
            }
        }
    }
}
