package io.murmur.storage;

import com.google.common.collect.Iterators;
import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.model.NameFormat;
import io.murmur.model.RangeTombstone;
import io.murmur.model.SlotSet;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.compaction.RangeTombstoneIndex;
import io.murmur.storage.sstable.MergingIterator;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableKey;
import io.murmur.storage.sstable.SsTableSet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the backed-up SSTables of several nodes as one store. Returns each key's newest cell from any replica, and
 * omits cells that any node knew to be cleared. Performs blocking I/O. Not thread-safe.
 */
public final class BackupSsTables implements AutoCloseable {

    private final List<SsTable> tables;
    private final Ownership ownership;
    private final RangeTombstoneIndex clears = new RangeTombstoneIndex();

    /** Decides which SSTables come from a replica of a key. */
    public interface Ownership {
        /** Returns whether the SSTable with this number may be used for the key. */
        boolean owns(long number, Key key);
    }

    private BackupSsTables(List<SsTable> tables, Ownership ownership) {
        this.tables = tables;
        this.ownership = ownership;
        tables.forEach(table -> table.stats()
                .caches()
                .rangeTombstones()
                .forEach(rangeTombstone -> clears.add(rangeTombstone.key(), rangeTombstone.cell())));
    }

    /** Returns the name of an SSTable's data file or metadata file. SSTable numbers start at 1. */
    public static String name(long number, boolean isData) {
        return isData ? SsTable.fileOf(number) : SsTable.metadataFileOf(number);
    }

    /**
     * Opens all SSTables on a disk.
     *
     * @throws IOException if one of them is damaged
     */
    public static BackupSsTables open(Disk disk, Ownership ownership) throws IOException {
        List<SsTable> tables = new ArrayList<>();
        try {
            for (long number : SsTableSet.numbersOnDisk(disk)) {
                tables.add(SsTable.open(disk, number, 0));
            }
        } catch (IOException e) {
            tables.forEach(SsTable::release);
            throw e;
        }
        return new BackupSsTables(tables, ownership);
    }

    /** Receives the entries of a backup. */
    public interface EntryVisitor {
        void visit(KeyedCell entry) throws IOException, InterruptedException;
    }

    /** Visits all entries in key order, including tombstones and expired values. */
    public void forEach(EntryVisitor forEach) throws IOException, InterruptedException {
        forEach(table -> table.iterateFrom(SsTableKey.startOf(0)), forEach);
    }

    /** Like {@link #forEach(EntryVisitor)}, for one cache. Seeks past the entries of other caches. */
    public void forEachIn(String cache, EntryVisitor forEach) throws IOException, InterruptedException {
        forEach(
                table -> Iterators.filter(
                        table.iterateCache(cache, false, SlotSet.ALL, SsTableKey.startOf(0)),
                        entry -> entry.key().cache().equals(cache)),
                forEach);
    }

    private void forEach(Function<SsTable, Iterator<SsTable.LazyEntry>> entries, EntryVisitor forEach)
            throws IOException, InterruptedException {
        try {
            MergingIterator merged = new MergingIterator(
                    tables,
                    table -> Iterators.filter(
                            entries.apply(table), entry -> ownership.owns(table.number(), entry.key())));
            while (merged.hasNext()) {
                KeyedCell entry = merged.next();
                if (merged.hasConflict()) {
                    entry = new KeyedCell(entry.key(), Objects.requireNonNull(newest(entry.key())));
                }
                if (!RangeTombstone.isKey(entry.key()) && !clears.hides(entry)) {
                    forEach.visit(entry);
                }
            }
        } catch (UncheckedIOException e) {
            throw new IOException(e.getCause());
        }
    }

    /** Returns the newest cell of a key, or null if there is none. */
    public @Nullable Cell get(Key key) throws IOException {
        Cell found = newest(key);
        return found == null || clears.hides(key, found) ? null : found;
    }

    /** Returns the newest cell of a key, even a cleared one. Of {@linkplain Conflicts conflicting} cells, the most common. */
    private @Nullable Cell newest(Key key) throws IOException {
        List<Cell> copies = new ArrayList<>();
        long hash = KeyHash.of(key);
        for (SsTable table : tables) {
            Cell copy = ownership.owns(table.number(), key) && table.mightContain(key, hash) ? table.get(key) : null;
            if (copy != null) {
                copies.add(copy);
            }
        }
        if (copies.isEmpty()) {
            return null;
        }
        Cell intact = Conflicts.resolve(copies);
        if (intact == null) {
            throw new IOException("the backup has different values of " + NameFormat.of(key)
                    + " with the same version, and too few copies to tell which is damaged; use another backup");
        }
        return intact;
    }

    @Override
    public void close() {
        tables.forEach(SsTable::release);
    }
}
