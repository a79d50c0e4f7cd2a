package io.murmur.storage;

import com.google.common.collect.Iterators;
import io.murmur.cluster.Disk;
import io.murmur.cluster.Storage.Entry;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.KeyHash;
import io.murmur.storage.compaction.Clears;
import io.murmur.storage.sstable.MergingIterator;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableKey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tables of several nodes that a backup has kept, read as one store: of each key the greatest cell that any of its owners held, and nothing that any node
 * knew to be cleared. Blocks; for one thread.
 */
public final class SavedTables implements AutoCloseable {

    private static final String SUFFIX = ".mapdb";

    private final List<SsTable> tables;
    private final Ownership ownership;
    private final Clears clears = new Clears();

    /** Says which tables count for a key. */
    public interface Ownership {
        /** @param number of the table */
        boolean counts(long number, Key key);
    }

    private SavedTables(List<SsTable> tables, Ownership ownership) {
        this.tables = tables;
        this.ownership = ownership;
        tables.forEach(table -> table.facts().caches().marks().forEach(mark -> clears.take(mark.key(), mark.cell())));
    }

    /** Returns what the files of a table are called, of the one with this number, at least 1. */
    public static String name(long number, boolean isData) {
        return isData ? SsTable.fileOf(number) : SsTable.factsFileOf(number);
    }

    /**
     * Opens all tables of a disk.
     *
     * @throws IOException when one of them is damaged
     */
    public static SavedTables open(Disk disk, Ownership ownership) throws IOException {
        List<SsTable> tables = new ArrayList<>();
        try {
            for (String name : disk.list(SsTable.FOLDER)) {
                if (name.endsWith(SUFFIX)) {
                    String number = name.substring(SsTable.FOLDER.length() + 1, name.length() - SUFFIX.length());
                    tables.add(SsTable.open(disk, Long.parseLong(number), 0));
                }
            }
        } catch (IOException e) {
            tables.forEach(SsTable::release);
            throw e;
        }
        return new SavedTables(tables, ownership);
    }

    /** What is done with an entry. */
    public interface Each {
        void take(Entry entry) throws IOException, InterruptedException;
    }

    /** Hands on all entries in the order of their keys, also those that are deleted or have expired. */
    public void each(Each each) throws IOException, InterruptedException {
        try {
            MergingIterator merged = new MergingIterator(tables.stream()
                    .<Iterator<SsTable.Place>>map(table -> Iterators.filter(
                            table.from(SsTableKey.startOf(0), true),
                            place -> ownership.counts(table.number(), place.key())))
                    .toList());
            while (merged.hasNext()) {
                Entry entry = merged.next();
                if (!ClearMark.isKey(entry.key()) && !clears.hides(entry)) {
                    each.take(entry);
                }
            }
        } catch (UncheckedIOException e) {
            throw new IOException(e.getCause());
        }
    }

    /** Returns the greatest cell of a key; null when there is none. */
    public @Nullable Cell get(Key key) throws IOException {
        Cell found = null;
        long hash = KeyHash.of(key);
        for (SsTable table : tables) {
            if (ownership.counts(table.number(), key) && table.mayHold(key, hash)) {
                found = Cell.merge(found, table.get(key));
            }
        }
        return found == null || clears.hides(key, found) ? null : found;
    }

    @Override
    public void close() {
        tables.forEach(SsTable::release);
    }
}
