package io.murmur.storage.sstable;

import com.google.common.base.Suppliers;
import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import io.murmur.model.CacheRange;
import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.KeySample;
import io.murmur.model.NodeId;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.protocol.wire.WireReader;
import io.murmur.spi.Deadline;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.cell.TombstoneTimes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.Serializer;

/**
 * An immutable, sorted MapDB file with its {@link SsTableMetadata metadata file}. Thread-safe and reference-counted: it
 * closes once it has been replaced and the last reader has released it. Every read verifies the checksums of the
 * records that it uses ({@link ChecksummedStore}).
 *
 * <p>The file is memory-mapped only after many lookups. While the row cache serves the reads, an SSTable is read just
 * once, by compaction. Mapping it would add it to the process's resident memory until a later garbage collection.
 * Mappings are not used while the data is larger than the memory: each page fault would make the kernel read hundreds
 * of kilobytes around the page.
 */
public final class SsTable {

    public static final String FOLDER = "tables";
    static final String SUFFIX = ".mapdb";
    static final String MAP = "cells";

    /** Lookups after which the file is mapped. Until then, each lookup makes several system calls. */
    static final int LOOKUPS_BEFORE_MAPPING = 10_000;

    /** The order in which to read a key's cells, so that the older SSTables can usually be skipped. */
    public static final Comparator<SsTable> NEWEST_FIRST =
            (a, b) -> Long.compareUnsigned(b.stats.greatestTimestamp(), a.stats.greatestTimestamp());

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
    private final Supplier<KeyTrees.Opened> keyTrees;
    private final Supplier<@Nullable BTreeMap<byte[], Boolean>> deadlines;
    private final Supplier<@Nullable RecentCellIndex> recentKeys;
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
        this.keyTrees = Suppliers.memoize(() -> KeyTrees.open(db));
        this.deadlines = Suppliers.<@Nullable BTreeMap<byte[], Boolean>>memoize(() -> DeadlineTree.open(db));
        this.recentKeys = Suppliers.<@Nullable RecentCellIndex>memoize(() -> RecentCellIndex.open(db));
        this.filter = filter;
        // The pages of large cells are read only once or twice. Mapping them costs three times as much as reading them.
        this.isMappable = disk.path(fileOf(number)).isPresent()
                && hasRecordChecksums()
                && !LargeCells.mayBeSplit(stats.largestCellBytes());
    }

    /**
     * Statistics of an SSTable that are available without reading its data file.
     *
     * @param greatestTimestamp highest version timestamp; a lookup that has found a newer cell skips the SSTable
     * @param largestCellBytes size of the largest cell
     * @param fileChecksum CRC32C of the whole MapDB file
     * @param salt the salt of the {@link ChecksummedStore}; empty in format 7, whose records have no checksums
     */
    public record Stats(
            long entries,
            int firstSlot,
            int lastSlot,
            long greatestTimestamp,
            int largestCellBytes,
            long fileBytes,
            int fileChecksum,
            OptionalInt salt,
            TombstoneTimes tombstoneTimes,
            SsTableCaches caches,
            CellSample sample) {}

    /** Returns the total size of the data files. */
    public static long fileBytes(List<SsTable> tables) {
        return tables.stream().mapToLong(table -> table.stats().fileBytes()).sum();
    }

    /** Returns the approximate size of all keys and cells, which is far below that of a small file. */
    public static long cellBytes(List<SsTable> tables) {
        return tables.stream()
                .mapToLong(table -> table.stats().sample().totalBytes())
                .sum();
    }

    public static String fileOf(long number) {
        return String.format(Locale.ROOT, "%s/%012d%s", FOLDER, number, SUFFIX);
    }

    public static String metadataFileOf(long number) {
        return String.format(Locale.ROOT, "%s/%012d.facts", FOLDER, number);
    }

    static void delete(Disk disk, long number) throws IOException {
        disk.delete(fileOf(number));
        disk.delete(metadataFileOf(number));
    }

    /**
     * Opens an SSTable, and verifies the checksum of the whole file to detect damage before a read does.
     *
     * @param maxBytesToVerify larger files are verified later by {@link Scrub}, unless they have format 7
     * @throws IOException if the SSTable is damaged or missing
     */
    public static SsTable open(Disk disk, long number, long maxBytesToVerify) throws IOException {
        SsTableMetadata read = SsTableMetadata.read(disk, metadataFileOf(number));
        Stats stats = read.stats();
        boolean isSmall = stats.fileBytes() <= maxBytesToVerify;
        // Opening a file of format 7 verifies it.
        boolean isFormat7 = stats.salt().isEmpty();
        if (isSmall && !isFormat7 && !FileChecksum.of(disk, fileOf(number)).matches(stats)) {
            throw new IOException(fileOf(number) + " is damaged: wrong checksum or length");
        }
        return open(disk, number, read, isSmall || isFormat7);
    }

    /** Opens an SSTable without reading all of it. */
    static SsTable open(Disk disk, long number, SsTableMetadata metadata, boolean isVerified) throws IOException {
        DB db = null;
        try {
            db = SsTableImage.open(disk, fileOf(number), metadata.stats());
            return new SsTable(disk, number, metadata.stats(), isVerified, db, metadata.filter());
        } catch (RuntimeException e) {
            if (db != null) {
                db.close();
            }
            throw toIoException(number, e);
        }
    }

    private RowLookup cellsOf(DB db) {
        return new RowLookup(
                db.treeMap(MAP, Serializer.BYTE_ARRAY, Serializer.BYTE_ARRAY).open(),
                stats.firstSlot(),
                stats.lastSlot());
    }

    /** Counts a lookup, and returns the B-tree to search. The caller must hold a reference. */
    private RowLookup cellsForLookup() {
        if (lookups.incrementAndGet() < LOOKUPS_BEFORE_MAPPING || !isMappable || !fitsInMemory) {
            return cells;
        }
        if (!hasTriedMapping.get() && !hasTriedMapping.getAndSet(true)) {
            try {
                DB opened = SsTableImage.map(
                        disk.path(fileOf(number)).orElseThrow(), stats.salt().orElseThrow());
                mapped = opened;
                mappedCells = cellsOf(opened);
            } catch (RuntimeException ignored) {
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

    /** Verifies the metadata file, which is otherwise read only at startup, and returns its checksum. */
    FileChecksum verifyMetadata() throws IOException {
        try {
            byte[] bytes = disk.readAll(metadataFileOf(number));
            SsTableMetadata.parse(metadataFileOf(number), bytes);
            return new FileChecksum(bytes.length, Checksums.crc32c(bytes));
        } catch (IOException e) {
            throw DamagedTableException.isEnvironmentFailure(e)
                    ? e
                    : new DamagedTableException(number, e.toString(), e);
        }
    }

    public long number() {
        return number;
    }

    public Stats stats() {
        return stats;
    }

    /** Returns false if the SSTable has format 7, and should be rewritten. */
    public boolean hasRecordChecksums() {
        return stats.salt().isPresent();
    }

    /** Returns whether the checksum of the whole file was verified when the SSTable was opened. */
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
        return overlaps(key.slot(), key.slot()) && filter.mightContain(hash);
    }

    /** Returns whether the SSTable may have cells in the slots {@code firstSlot..lastSlot}. */
    public boolean overlaps(int firstSlot, int lastSlot) {
        return stats.firstSlot() <= lastSlot && firstSlot <= stats.lastSlot();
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
            WireReader row = cellsForLookup().find(key);
            return row == null ? null : LargeCells.read(row, db.getStore());
        } catch (RuntimeException e) {
            throw toIoException(number, e);
        }
    }

    /**
     * Like {@link #get}, but replaces a large value with an empty one. Meant for background work, and so not counted in
     * {@link #lookups}.
     */
    public @Nullable Cell getWithoutLargeValue(Key key) throws IOException {
        try {
            WireReader row = cells.find(key);
            return row == null ? null : LargeCells.readWithoutParts(row);
        } catch (RuntimeException e) {
            throw toIoException(number, e);
        }
    }

    /** Returns the cell of a key that {@link RecentCellIndex} lists. Not counted in {@link #lookups}. */
    Cell getListed(Key key) throws IOException {
        return LargeCells.read(Objects.requireNonNull(cells.find(key), "a listed key is missing"), db.getStore());
    }

    /** Returns the version of a key's cell, or null; see {@link #getWithoutLargeValue}. */
    public @Nullable Version versionOf(Key key) throws IOException {
        Cell cell = getWithoutLargeValue(key);
        return cell == null ? null : cell.version();
    }

    /** Returns whether merging a cell into this SSTable's cell of the key changes nothing. */
    public boolean supersedes(Key key, Cell cell) throws IOException {
        Version version = versionOf(key);
        Cell own = cell.version().equals(version) ? get(key) : null;
        if (own == null) {
            return version != null && version.isAfter(cell.version());
        }
        Cell merged = Cell.mergePresent(cell, own);
        return Cell.compare(merged, own) == 0 && merged.isUnsettled() == own.isUnsettled();
    }

    /**
     * An entry whose cell can be loaded until its iterator is used again. Loading throws {@link UncheckedIOException} if
     * the file is corrupt.
     */
    public record LazyEntry(SsTable table, Key key, Supplier<Cell> cell) {}

    /**
     * Iterates in key order from an encoded key, inclusive. The iterator throws {@link UncheckedIOException} if the file
     * is corrupt.
     */
    public Iterator<LazyEntry> iterateFrom(byte[] from) {
        return new Entries(cellsForLookup().cursor(), from);
    }

    /**
     * Like {@link #iterateFrom}, but may omit the cells after a slot, and those before a time other than range
     * tombstones. Reads nothing if all versions are before that time.
     *
     * @param sinceMillis in milliseconds since the Unix epoch
     * @param onRead receives the sizes of the rows of {@link RecentCellIndex} that are read
     */
    Iterator<LazyEntry> iterateSince(long sinceMillis, byte[] from, int lastSlot, LongConsumer onRead) {
        if (new Version(stats.greatestTimestamp(), NodeId.GREATEST).wallMillis() >= sinceMillis) {
            RecentCellIndex recent = sinceMillis == 0 ? null : opened(recentKeys);
            return recent == null || sinceMillis < recent.sinceMillis()
                    ? iterateFrom(from)
                    : recent.iterate(this, sinceMillis, from, lastSlot, onRead);
        }
        List<KeyedCell> all = stats.caches().rangeTombstones();
        int found = Collections.binarySearch(
                Lists.transform(all, it -> SsTableKey.of(it.key())), from, Arrays::compareUnsigned);
        return Iterators.transform(
                all.listIterator(found < 0 ? -found - 1 : found), it -> new LazyEntry(this, it.key(), it::cell));
    }

    /**
     * Iterates over a cache's entries in some slots, from an encoded key; see {@link CacheIterator}.
     *
     * @param omitsValues see {@link ScanFilter#omitsValues}
     */
    public Iterator<LazyEntry> iterateCache(String cache, boolean omitsValues, SlotSet slots, byte[] from) {
        return iterate(omitsValues ? keyTrees().keys().get(KeySample.ALL) : null, cache, slots, from);
    }

    /** Like {@link #iterateCache}, for {@link io.murmur.spi.Storage#scanSample}. May return a key twice. */
    Iterator<LazyEntry> iterateSample(String cache, SampleRate rate, SlotSet slots, byte[] from) {
        BTreeMap<byte[], byte[]> keys = keyTrees().keys().get(rate.keys());
        BTreeMap<byte[], byte[]> sizes = keyTrees().sizes();
        if (keys == null) {
            return iterate(null, cache, slots, from);
        }
        return Iterators.mergeSorted(
                List.of(
                        KeyTrees.sample(iterate(keys, cache, slots, from), rate, value -> 1),
                        sizes == null
                                ? Collections.<LazyEntry>emptyIterator()
                                : KeyTrees.sample(iterate(sizes, cache, slots, from), rate, KeyTrees::sizeIn)),
                Comparator.comparing(LazyEntry::key));
    }

    /** See {@link DeadlineTree#visit}. Performs blocking I/O. */
    void visitDeadlines(String index, SlotRange slots, Deadline after, Predicate<Deadline> visitor) throws IOException {
        try {
            BTreeMap<byte[], Boolean> tree = deadlines.get();
            if (tree != null) {
                DeadlineTree.visit(tree, index, slots, after, visitor);
            }
        } catch (RuntimeException e) {
            throw toIoException(number, e);
        }
    }

    private KeyTrees.Opened keyTrees() {
        return opened(keyTrees);
    }

    private <T extends @Nullable Object> T opened(Supplier<T> tree) {
        try {
            return tree.get();
        } catch (RuntimeException e) {
            throw new UncheckedIOException(toIoException(number, e));
        }
    }

    /** Iterates over a cache's entries in one of the {@link KeyTrees}, or in the main tree if that is null. */
    private Iterator<LazyEntry> iterate(
            @Nullable BTreeMap<byte[], byte[]> tree, String cache, SlotSet slots, byte[] from) {
        SsTableCaches.CacheSummary summary = stats.caches().of(cache);
        if (summary == null) {
            return Collections.emptyIterator();
        }
        return new CacheIterator(
                this,
                tree == null ? this::iterateFrom : start -> new Entries(new RowCursor(tree, new byte[0]), start),
                summary,
                slots,
                from);
    }

    /**
     * Returns whether the range has any cell, including a hidden one. Performs blocking I/O.
     *
     * @throws UncheckedIOException if the file is corrupt
     */
    public boolean hasCellsIn(CacheRange range) {
        int slot = range.firstSlot();
        while (slot <= range.lastSlot()) {
            Iterator<LazyEntry> rest = iterateFrom(SsTableKey.startOf(slot, range.cache()));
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

    /** Iterates all entries, for a compaction. Does not count as a lookup, or map the file. */
    public Iterator<LazyEntry> iterateAll() {
        return new Entries(cells.cursor(), SsTableKey.startOf(0));
    }

    private final class Entries extends AbstractIterator<LazyEntry> implements Supplier<Cell> {
        private final SsTableKey.Decoder keys = new SsTableKey.Decoder();
        private final RowCursor cursor;
        private final byte[] from;
        private boolean isStarted;

        Entries(RowCursor cursor, byte[] from) {
            this.cursor = cursor;
            this.from = from;
        }

        @Override
        protected @Nullable LazyEntry computeNext() {
            try {
                if (!(isStarted ? cursor.next() : cursor.seek(cursor.root(), from))) {
                    return endOfData();
                }
                Key key = cursor.key(keys);
                isStarted = true;
                return new LazyEntry(SsTable.this, key, this);
            } catch (IOException | RuntimeException e) {
                throw new UncheckedIOException(toIoException(number, e));
            }
        }

        @Override
        public Cell get() {
            try {
                return LargeCells.read(cursor.value(), db.getStore());
            } catch (IOException | RuntimeException e) {
                throw new UncheckedIOException(toIoException(number, e));
            }
        }
    }

    static IOException toIoException(long number, Exception e) {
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
