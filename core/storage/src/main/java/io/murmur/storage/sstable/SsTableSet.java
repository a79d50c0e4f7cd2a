package io.murmur.storage.sstable;

import io.murmur.cluster.Disk;
import io.murmur.cluster.Storage.Entry;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.Slots;
import io.murmur.storage.file.Quarantine;
import io.murmur.storage.runtime.StoreCounters;
import io.murmur.storage.slot.SlotMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Set of the tables there are: an immutable list for readers, and the manifest on disk that says the same. A change is durable in the manifest
 * before it is seen, and files no manifest names are deleted.
 *
 * <p>Readers on any thread; changes by background threads, one at a time.
 */
public final class SsTableSet {

    /** Of a page of entries: a thousand of the longest cells would be more than any heap. */
    private static final long PAGE_BYTES = 4 << 20;

    /** Checksums of so much are compared before the store serves; a node must be back in seconds. The scrub does the rest. */
    private static final long VERIFIED_AT_OPEN_BYTES = 512L << 20;

    private static final Logger LOG = LoggerFactory.getLogger(SsTableSet.class);

    private final Disk disk;
    private final Manifest manifest;
    private final StoreCounters counters;
    private volatile List<SsTable> tables;
    private long lastNumber;

    private SsTableSet(Disk disk, Manifest manifest, StoreCounters counters, List<SsTable> tables, long lastNumber) {
        this.disk = disk;
        this.manifest = manifest;
        this.counters = counters;
        this.tables = tables;
        this.lastNumber = lastNumber;
        count();
    }

    /**
     * Opens the tables that the manifest names. Damaged ones are set aside, after what they may have held is known durably to be lost: so
     * no crash on the way makes anybody forget it (invariant 8).
     */
    public static SsTableSet open(Disk disk, Manifest manifest, StoreCounters counters, SlotMetadata slotMetadata)
            throws IOException {
        List<Long> numbers = manifest.readOrBegin();
        List<SsTable> tables = new ArrayList<>();
        List<Long> damaged = new ArrayList<>();
        long last = 0;
        long toVerify = VERIFIED_AT_OPEN_BYTES;
        for (long number : numbers) {
            last = Math.max(last, number);
            try {
                SsTable table = SsTable.open(disk, number, toVerify);
                toVerify -= table.isVerified() ? table.facts().fileBytes() : 0;
                tables.add(table);
            } catch (IOException e) {
                if (DamagedTableException.isOfTheMachine(e)) {
                    throw e;
                }
                damaged.add(number);
                lose(disk, slotMetadata, number, "table " + number + " cannot be used: " + e.getMessage());
                counters.recordDamagedTable();
            }
        }
        if (!damaged.isEmpty()) {
            slotMetadata.write();
            manifest.prepare(tables.stream().map(SsTable::number).toList());
            manifest.commit();
            damaged.forEach(number -> moveAside(disk, number));
        }
        deleteStrays(disk, new HashSet<>(numbers));
        return new SsTableSet(disk, manifest, counters, List.copyOf(tables), last);
    }

    private static void lose(Disk disk, SlotMetadata slotMetadata, long number, String what) {
        LOG.error("{}", what);
        try {
            SsTable.Facts facts =
                    SsTableMetadata.read(disk, SsTable.factsFileOf(number)).facts();
            slotMetadata.lose(facts.firstSlot(), facts.lastSlot(), what);
        } catch (IOException e) {
            slotMetadata.lose(0, Slots.COUNT - 1, what);
        }
    }

    private static void moveAside(Disk disk, long number) {
        Quarantine.move(disk, SsTable.FOLDER, SsTable.fileOf(number));
        Quarantine.move(disk, SsTable.FOLDER, SsTable.factsFileOf(number));
    }

    public Disk disk() {
        return disk;
    }

    public List<SsTable> tables() {
        return tables;
    }

    /** Tables that may hold a cell of this key with a timestamp of at least this. Does not block. */
    public List<SsTable> suspects(Key key, long leastTimestamp) {
        return suspects(key, leastTimestamp, counters::recordBloomSkip);
    }

    /** Returns something that depends on what the filters say of these keys, so that the processor has it. */
    public int touchFilters(List<Key> keys) {
        long[] hashes = keys.stream().mapToLong(KeyHash::of).toArray();
        int touched = 0;
        for (SsTable table : tables) {
            for (long hash : hashes) {
                touched += table.touchFilter(hash);
            }
        }
        return touched;
    }

    private List<SsTable> suspects(Key key, long leastTimestamp, Runnable skipped) {
        List<SsTable> suspects = List.of();
        long hash = KeyHash.of(key);
        for (SsTable table : tables) {
            if (table.reaches(leastTimestamp)) {
                if (table.mayHold(key, hash)) {
                    suspects = suspects.isEmpty() ? new ArrayList<>() : suspects;
                    suspects.add(table);
                } else {
                    skipped.run();
                }
            }
        }
        return suspects;
    }

    /** The merge of what the tables hold for a key, but for cells with a smaller timestamp than this, which may be missed. Blocks. */
    public @Nullable Cell get(Key key, long leastTimestamp) throws IOException {
        List<SsTable> acquired = new ArrayList<>();
        try {
            // Skips were counted when it was asked whether to come here.
            while (!acquireAll(suspects(key, leastTimestamp, () -> {}), acquired)) {
                release(acquired);
            }
            // The newest first: with what they hold, older ones of a key that is written often need not be read.
            acquired.sort((a, b) -> Long.compareUnsigned(
                    b.facts().greatestTimestamp(), a.facts().greatestTimestamp()));
            Cell found = null;
            for (SsTable table : acquired) {
                if (found != null && !table.reaches(found.version().timestamp())) {
                    break;
                }
                found = Cell.merge(found, table.get(key));
            }
            return found;
        } finally {
            release(acquired);
        }
    }

    /**
     * The first entries of a range of slots.
     *
     * @param isCut whether there may be more, though there are fewer than were asked for
     */
    public record Page(List<Entry> entries, boolean isCut) {}

    /**
     * The first entries of a range of slots, behind a key if there is one, each key once with the merge of its cells. Fewer than the limit when
     * their cells are more than {@value #PAGE_BYTES} bytes. Blocks.
     *
     * @param wanted leaves out other slots of the range
     */
    public Page scan(int firstSlot, int lastSlot, IntPredicate wanted, @Nullable Key after, int limit)
            throws IOException {
        byte[] from = after == null || after.slot() < firstSlot ? SsTableKey.startOf(firstSlot) : SsTableKey.of(after);
        List<SsTable> acquired = new ArrayList<>();
        try {
            while (!acquireAll(tables, acquired)) {
                release(acquired);
            }
            MergingIterator merged = new MergingIterator(acquired, from, false);
            List<Entry> found = new ArrayList<>();
            long bytes = 0;
            for (Key key = merged.nextKey();
                    key != null && key.slot() <= lastSlot && found.size() < limit;
                    key = merged.nextKey()) {
                if (!wanted.test(key.slot())) {
                    merged.skip();
                } else if (bytes >= PAGE_BYTES) {
                    return new Page(found, true);
                } else {
                    Entry entry = merged.next();
                    bytes += entry.cell().weightBytes();
                    found.add(entry);
                }
            }
            return new Page(found, false);
        } finally {
            release(acquired);
        }
    }

    /** False when one of them has been merged into another since the list was made: then the next list is there already. */
    private static boolean acquireAll(List<SsTable> wanted, List<SsTable> acquired) {
        for (SsTable table : wanted) {
            if (!table.acquire()) {
                return false;
            }
            acquired.add(table);
        }
        return true;
    }

    private static void release(List<SsTable> acquired) {
        acquired.forEach(SsTable::release);
        acquired.clear();
    }

    /** A number for a table to be written. */
    public synchronized long nextNumber() {
        return ++lastNumber;
    }

    /**
     * Takes a table in, if there is one, and others out, durably. The merged ones' files go when the manifest no longer names them.
     *
     * @throws IOException when nothing has changed: it could not be written, or one of the merged has been set aside meanwhile
     */
    public synchronized void replace(List<SsTable> merged, @Nullable SsTable fresh) throws IOException {
        List<SsTable> next = new ArrayList<>(tables);
        next.removeAll(merged);
        if (fresh != null) {
            next.add(fresh);
        }
        try {
            if (!tables.containsAll(merged)) {
                throw new IOException("one of the merged tables has turned out to be damaged");
            }
            manifest.prepare(next.stream().map(SsTable::number).toList());
        } catch (IOException e) {
            if (fresh != null) {
                fresh.release();
                SsTable.delete(disk, fresh.number());
            }
            throw e;
        }
        manifest.commit();
        tables = List.copyOf(next);
        count();
        for (SsTable table : merged) {
            table.release();
            SsTable.delete(disk, table.number());
        }
    }

    /** Takes a damaged table out, durably; its files are kept for the operator. When it throws, nothing has changed. */
    synchronized void setAside(SsTable damaged) throws IOException {
        List<SsTable> next = new ArrayList<>(tables);
        if (!next.remove(damaged)) {
            return;
        }
        manifest.prepare(next.stream().map(SsTable::number).toList());
        manifest.commit();
        tables = List.copyOf(next);
        count();
        damaged.release();
        moveAside(disk, damaged.number());
    }

    /** Links the files of all tables into a folder, and returns what they are. */
    public synchronized List<SavedFile> link(Path folder) throws IOException {
        List<SavedFile> linked = new ArrayList<>();
        for (SsTable table : tables) {
            SsTable.Facts facts = table.facts();
            linked.add(link(
                    SsTable.fileOf(table.number()),
                    new SsTable.FileSum(facts.fileBytes(), facts.fileChecksum()),
                    folder));
            String beside = SsTable.factsFileOf(table.number());
            linked.add(link(beside, SsTable.FileSum.of(disk, beside), folder));
        }
        return linked;
    }

    private SavedFile link(String name, SsTable.FileSum sum, Path folder) throws IOException {
        Path file = disk.path(name).orElseThrow(() -> new IOException(name + " is no real file"));
        String alone = name.substring(SsTable.FOLDER.length() + 1);
        Files.createLink(folder.resolve(alone), file);
        return new SavedFile(alone, sum.bytes(), sum.checksum());
    }

    private void count() {
        counters.updateTables(
                tables.size(),
                tables.stream().mapToLong(table -> table.facts().fileBytes()).sum());
    }

    public synchronized void close() {
        tables.forEach(SsTable::release);
        tables = List.of();
    }

    private static void deleteStrays(Disk disk, Set<Long> numbers) throws IOException {
        Set<String> named = new HashSet<>();
        for (long number : numbers) {
            named.add(SsTable.fileOf(number));
            named.add(SsTable.factsFileOf(number));
        }
        for (String name : disk.list(SsTable.FOLDER)) {
            if (!named.contains(name)) {
                disk.delete(name);
            }
        }
    }
}
