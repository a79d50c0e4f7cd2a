package io.murmur.storage.sstable;

import io.murmur.model.CacheRange;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.SampleRate;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.spi.Deadline;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.file.Quarantine;
import io.murmur.storage.runtime.StoreCounter;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.slot.SlotMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the live SSTables as an immutable list that mirrors the manifest. A change is durable in the manifest before
 * readers see it, and files that the manifest does not list are deleted.
 *
 * <p>Thread-safe. Changes are serialized, and run on background threads.
 */
public final class SsTableSet {

    /** Size limit of a scan page. A limit on entries alone would let large cells exhaust the heap. */
    private static final long PAGE_BYTES = 4 << 20;

    /** Maximum bytes verified at startup, so that a node restarts in seconds. {@link Scrub} verifies the rest. */
    private static final long VERIFIED_AT_OPEN_BYTES = 512L << 20;

    private static final int SLOTS_PER_BUCKET = 64;

    private static final Logger LOG = LoggerFactory.getLogger(SsTableSet.class);

    private final Disk disk;
    private final Manifest manifest;
    private final StoreCounters counters;
    private volatile List<SsTable> tables = List.of();

    /** The SSTables that overlap each run of {@link #SLOTS_PER_BUCKET} slots. */
    private volatile List<List<SsTable>> byBucket = List.of();

    private long lastNumber;

    private SsTableSet(Disk disk, Manifest manifest, StoreCounters counters, List<SsTable> tables, long lastNumber) {
        this.disk = disk;
        this.manifest = manifest;
        this.counters = counters;
        this.lastNumber = lastNumber;
        publish(tables);
    }

    /**
     * Opens the SSTables listed in the manifest. Damaged ones are quarantined only after the loss is durably recorded,
     * so that a crash cannot hide it (invariant 8).
     */
    public static SsTableSet open(Disk disk, Manifest manifest, StoreCounters counters, SlotMetadata slotMetadata)
            throws IOException {
        List<Long> listed = manifest.readOrCreate();
        List<Long> numbers = listed != null ? listed : numbersOnDisk(disk);
        if (listed == null) {
            LOG.error("the manifest is damaged; using all SSTables on the disk, and rebuilding the data");
            slotMetadata.markDamaged(0, Slots.COUNT - 1, "the manifest was damaged");
        }
        List<SsTable> tables = new ArrayList<>();
        List<Long> damaged = new ArrayList<>();
        long last = 0;
        long toVerify = VERIFIED_AT_OPEN_BYTES;
        for (long number : numbers) {
            last = Math.max(last, number);
            try {
                SsTable table = SsTable.open(disk, number, toVerify);
                toVerify -= table.isVerified() ? table.stats().fileBytes() : 0;
                tables.add(table);
            } catch (IOException e) {
                if (DamagedTableException.isEnvironmentFailure(e)) {
                    throw e;
                }
                damaged.add(number);
                recordLoss(disk, slotMetadata, number, "SSTable " + number + " cannot be used: " + e.getMessage());
                counters.increment(StoreCounter.SSTABLE_FAULTS);
            }
        }
        if (listed == null || !damaged.isEmpty()) {
            slotMetadata.write();
            manifest.prepare(tables.stream().map(SsTable::number).toList());
            manifest.commit();
            damaged.forEach(number -> quarantineFiles(disk, number));
        }
        deleteOrphans(disk, new HashSet<>(numbers));
        return new SsTableSet(disk, manifest, counters, List.copyOf(tables), last);
    }

    /** Returns the numbers of all SSTables on a disk, whether or not a manifest lists them. */
    public static List<Long> numbersOnDisk(Disk disk) throws IOException {
        return disk.list(SsTable.FOLDER).stream()
                .filter(name -> name.endsWith(SsTable.SUFFIX))
                .map(name ->
                        Long.parseLong(name, SsTable.FOLDER.length() + 1, name.length() - SsTable.SUFFIX.length(), 10))
                .toList();
    }

    private static void recordLoss(Disk disk, SlotMetadata slotMetadata, long number, String message) {
        LOG.error("{}", message);
        try {
            SsTable.Stats stats =
                    SsTableMetadata.read(disk, SsTable.metadataFileOf(number)).stats();
            slotMetadata.markDamaged(stats.firstSlot(), stats.lastSlot(), message);
        } catch (IOException e) {
            slotMetadata.markDamaged(0, Slots.COUNT - 1, message);
        }
    }

    private static void quarantineFiles(Disk disk, long number) {
        Quarantine.move(disk, SsTable.FOLDER, SsTable.fileOf(number));
        Quarantine.move(disk, SsTable.FOLDER, SsTable.metadataFileOf(number));
    }

    public Disk disk() {
        return disk;
    }

    public List<SsTable> tables() {
        return tables;
    }

    /** Returns the SSTables that may have cells in the slots {@code firstSlot..lastSlot}. */
    public List<SsTable> overlapping(int firstSlot, int lastSlot) {
        return tables.stream()
                .filter(table -> table.overlaps(firstSlot, lastSlot))
                .toList();
    }

    /** Returns all SSTables that may have cells in the key's slot, and few others. */
    public List<SsTable> near(Key key) {
        return byBucket.get(key.slot() / SLOTS_PER_BUCKET);
    }

    /** Returns the SSTables that may contain a cell of the key with at least the given timestamp. Does not block. */
    public List<SsTable> candidates(Key key, long minTimestamp) {
        List<SsTable> candidates = List.of();
        long hash = KeyHash.of(key);
        int skipped = 0;
        List<SsTable> live = near(key);
        for (int index = 0; index < live.size(); index++) {
            SsTable table = live.get(index);
            if (table.hasTimestampAtLeast(minTimestamp)) {
                if (table.mightContain(key, hash)) {
                    candidates = candidates.isEmpty() ? new ArrayList<>(2) : candidates;
                    candidates.add(table);
                } else {
                    skipped++;
                }
            }
        }
        if (skipped > 0) {
            counters.add(StoreCounter.BLOOM_SKIPS, skipped);
        }
        return candidates;
    }

    /** Prefetches the Bloom filter blocks of these keys into the CPU cache. The result has no meaning. */
    public int prefetchFilters(List<Key> keys) {
        int sum = 0;
        for (int index = 0; index < keys.size(); index++) {
            long hash = KeyHash.of(keys.get(index));
            for (SsTable table : near(keys.get(index))) {
                sum += table.prefetchFilter(hash);
            }
        }
        return sum;
    }

    /**
     * Returns the key's newest cell in the candidates, or null. Searches all SSTables if a candidate has been replaced
     * since. Performs blocking I/O.
     *
     * @param candidates a result of {@link #candidates}
     */
    public @Nullable Cell get(Key key, List<SsTable> candidates) throws IOException {
        List<SsTable> acquired = acquire(candidates, () -> candidates(key, 0));
        try {
            acquired.sort(SsTable.NEWEST_FIRST);
            Cell found = null;
            for (SsTable table : acquired) {
                if (found != null && !table.hasTimestampAtLeast(found.version().timestamp())) {
                    break;
                }
                found = Cell.merge(found, table.get(key));
            }
            return found;
        } finally {
            acquired.forEach(SsTable::release);
        }
    }

    /**
     * One page of a scan.
     *
     * @param isTruncated whether the size limit ended the page before the requested number of entries
     */
    public record TableScanPage(List<KeyedCell> entries, boolean isTruncated) {}

    /**
     * Returns the first entries of a slot range, each with its newest cell, starting after the given key if it is not
     * null. Stops early at {@value #PAGE_BYTES} bytes. Performs blocking I/O.
     *
     * @param slotFilter selects the slots to include if the filter has no cache
     */
    public TableScanPage scan(ScanFilter filter, SlotSet slots, IntPredicate slotFilter, @Nullable Key after, int limit)
            throws IOException {
        String cache = filter.cache();
        SampleRate rate = filter.rate();
        byte[] from = after == null || after.slot() < slots.first()
                ? SsTableKey.startOf(slots.first())
                : SsTableKey.after(after);
        Supplier<List<SsTable>> inRange =
                () -> overlapping(Math.max(slots.first(), after == null ? 0 : after.slot()), slots.last());
        List<SsTable> acquired = acquire(inRange.get(), inRange);
        long bytes = 0;
        LongConsumer onIndexRead = size -> counters.add(StoreCounter.SCANNED_BYTES, size);
        try {
            Function<byte[], MergingIterator> mergeFrom = start -> new MergingIterator(
                    acquired,
                    table -> cache == null
                            ? table.iterateSince(filter.sinceMillis(), start, slots.last(), onIndexRead)
                            : rate == null
                                    ? table.iterateCache(cache, filter.omitsValues(), slots, start)
                                    : table.iterateSample(cache, rate, slots, start));
            MergingIterator merged = mergeFrom.apply(from);
            List<KeyedCell> found = new ArrayList<>();
            int skipped = 0;
            for (Key key = merged.nextKey();
                    key != null && key.slot() <= slots.last() && found.size() < limit;
                    key = merged.nextKey()) {
                if (cache == null && !slotFilter.test(key.slot())) {
                    merged.skip();
                    if (++skipped == acquired.size() * CacheIterator.MAX_SKIPPED) {
                        int next = IntStream.range(key.slot(), Slots.COUNT)
                                .filter(slotFilter)
                                .findFirst()
                                .orElse(Slots.COUNT);
                        merged = mergeFrom.apply(SsTableKey.startOf(next));
                        skipped = 0;
                    }
                } else if (bytes >= PAGE_BYTES) {
                    return new TableScanPage(found, true);
                } else {
                    KeyedCell entry = merged.next();
                    bytes += entry.key().bytes().length + entry.cell().weightBytes();
                    found.add(entry);
                }
            }
            return new TableScanPage(found, false);
        } finally {
            counters.add(StoreCounter.SCANNED_BYTES, bytes);
            acquired.forEach(SsTable::release);
        }
    }

    /** Returns the first {@code limit} deadlines of an index after a position. Performs blocking I/O. */
    public NavigableSet<Deadline> deadlines(String index, SlotRange slots, Deadline after, int limit)
            throws IOException {
        Supplier<List<SsTable>> inRange = () -> overlapping(slots.first(), slots.last());
        List<SsTable> acquired = acquire(inRange.get(), inRange);
        try {
            NavigableSet<Deadline> page = new TreeSet<>();
            for (SsTable table : acquired) {
                table.visitDeadlines(index, slots, after, deadline -> deadline.addTo(page, limit));
            }
            return page;
        } finally {
            acquired.forEach(SsTable::release);
        }
    }

    /**
     * Returns the keys that may have an intent in an SSTable of format 7, which lists them among the expiring elements.
     * Performs blocking I/O. Call it before any compaction starts.
     */
    public Set<Key> keysWithPossibleIntents() throws IOException {
        Set<Key> keys = new HashSet<>();
        for (SsTable table : tables) {
            if (!table.hasRecordChecksums()) {
                table.visitDeadlines(Deadline.CONTENTS, new SlotRange(0, Slots.COUNT - 1), Deadline.at(0), deadline -> {
                    keys.add(deadline.key());
                    return true;
                });
            }
        }
        return keys;
    }

    /**
     * Returns the candidate ranges that have cells in any SSTable. Performs blocking I/O.
     *
     * @param candidates returns the ranges to check for a cache name
     */
    public List<CacheRange> findStored(Function<String, List<CacheRange>> candidates) {
        List<SsTable> acquired = acquireAll();
        try {
            Set<CacheRange> stored = new LinkedHashSet<>();
            for (SsTable table : acquired) {
                for (SsTableCaches.CacheSummary summary : table.stats().caches().summaries()) {
                    for (CacheRange range : candidates.apply(summary.cache())) {
                        if (!stored.contains(range) && table.hasCellsIn(range)) {
                            stored.add(range);
                        }
                    }
                }
            }
            return List.copyOf(stored);
        } finally {
            acquired.forEach(SsTable::release);
        }
    }

    /** Returns a modifiable list of all live SSTables, which the caller must {@linkplain SsTable#release release}. */
    public List<SsTable> acquireAll() {
        return acquire(tables, this::tables);
    }

    /** Acquires the SSTables, or their replacements if one has been closed. Those are published before that. */
    private static List<SsTable> acquire(List<SsTable> wanted, Supplier<List<SsTable>> replacements) {
        List<SsTable> acquired = new ArrayList<>(wanted.size());
        for (SsTable table : wanted) {
            if (!table.acquire()) {
                acquired.forEach(SsTable::release);
                return acquire(replacements.get(), replacements);
            }
            acquired.add(table);
        }
        return acquired;
    }

    /** Allocates the number of a new SSTable. */
    public synchronized long nextNumber() {
        return ++lastNumber;
    }

    /**
     * Durably replaces SSTables with new ones. Deletes their files after updating the manifest.
     *
     * @throws IOException if the manifest cannot be written or an input has been quarantined; the set is then unchanged
     */
    public void replace(List<SsTable> inputs, List<SsTable> outputs) throws IOException {
        replace(inputs, outputs, List.of());
    }

    /** Like {@link #replace(List, List)}, for outputs that omit cells because the {@code required} SSTables supersede them. */
    public synchronized void replace(List<SsTable> inputs, List<SsTable> outputs, List<SsTable> required)
            throws IOException {
        List<SsTable> next = new ArrayList<>(tables);
        next.removeAll(inputs);
        next.addAll(outputs);
        try {
            if (!tables.containsAll(inputs) || !tables.containsAll(required)) {
                throw new IOException("an input SSTable was quarantined during the compaction");
            }
            manifest.prepare(next.stream().map(SsTable::number).toList());
        } catch (IOException e) {
            for (SsTable output : outputs) {
                discard(output);
            }
            throw e;
        }
        manifest.commit();
        publish(next);
        for (SsTable table : inputs) {
            discard(table);
        }
    }

    /** Releases an SSTable that the manifest does not list, and deletes its files. */
    public void discard(SsTable table) throws IOException {
        table.release();
        SsTable.delete(disk, table.number());
        counters.increment(StoreCounter.DELETED_TABLES);
    }

    /** Durably removes a damaged SSTable and quarantines its files. A failure leaves the set unchanged. */
    synchronized void quarantine(SsTable damaged) throws IOException {
        List<SsTable> next = new ArrayList<>(tables);
        if (!next.remove(damaged)) {
            return;
        }
        manifest.prepare(next.stream().map(SsTable::number).toList());
        manifest.commit();
        publish(next);
        damaged.release();
        quarantineFiles(disk, damaged.number());
    }

    /**
     * Hard-links all SSTable files into a directory, and returns their names, sizes and checksums. The checksums are
     * those of the intact files, so a backup detects any damage when it copies them.
     *
     * @throws DamagedTableException if a metadata file is damaged
     */
    public synchronized List<SavedFile> link(Path folder) throws IOException {
        List<SavedFile> linked = new ArrayList<>();
        for (SsTable table : tables) {
            SsTable.Stats stats = table.stats();
            linked.add(link(
                    SsTable.fileOf(table.number()),
                    new SsTable.FileChecksum(stats.fileBytes(), stats.fileChecksum()),
                    folder));
            linked.add(link(SsTable.metadataFileOf(table.number()), table.verifyMetadata(), folder));
        }
        return linked;
    }

    private SavedFile link(String name, SsTable.FileChecksum sum, Path folder) throws IOException {
        Path file = disk.path(name)
                .orElseThrow(() -> new IOException(name + " is not on a file system and cannot be linked"));
        String fileName = name.substring(SsTable.FOLDER.length() + 1);
        Files.createLink(folder.resolve(fileName), file);
        return new SavedFile(fileName, sum.bytes(), sum.checksum());
    }

    private void publish(List<SsTable> next) {
        tables = List.copyOf(next);
        byBucket = IntStream.range(0, Slots.COUNT / SLOTS_PER_BUCKET)
                .mapToObj(bucket -> overlapping(bucket * SLOTS_PER_BUCKET, (bucket + 1) * SLOTS_PER_BUCKET - 1))
                .toList();
        long bytes = SsTable.fileBytes(tables);
        boolean fitsInMemory = bytes <= disk.cacheBytes();
        tables.forEach(table -> table.setFitsInMemory(fitsInMemory));
        counters.updateTables(tables.size(), bytes);
    }

    public synchronized void close() {
        List<SsTable> last = tables;
        publish(List.of());
        last.forEach(SsTable::release);
    }

    private static void deleteOrphans(Disk disk, Set<Long> numbers) throws IOException {
        Set<String> liveFiles = new HashSet<>();
        for (long number : numbers) {
            liveFiles.add(SsTable.fileOf(number));
            liveFiles.add(SsTable.metadataFileOf(number));
        }
        for (String name : disk.list(SsTable.FOLDER)) {
            if (!liveFiles.contains(name)) {
                disk.delete(name);
            }
        }
    }
}
