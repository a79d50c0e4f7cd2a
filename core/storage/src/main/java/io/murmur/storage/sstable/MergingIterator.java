package io.murmur.storage.sstable;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import io.murmur.model.Cell;
import io.murmur.model.Conflicts;
import io.murmur.model.Key;
import io.murmur.spi.Storage.KeyedCell;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over several SSTables in key order, and returns each key once with its newest cell. Cells are loaded lazily.
 * Throws {@link java.io.UncheckedIOException} if an SSTable cannot be read.
 */
public final class MergingIterator implements Iterator<KeyedCell> {

    /** The sources by their next key. Of those with the same key, the SSTable with the newest cells comes first. */
    private final PriorityQueue<PeekingIterator<SsTable.LazyEntry>> heads =
            new PriorityQueue<>((a, b) -> compare(a.peek(), b.peek()));

    /** The SSTables that have not been opened, by their first slot. */
    private final PriorityQueue<SsTable> unopened =
            new PriorityQueue<>(Comparator.comparingInt(table -> table.stats().firstSlot()));

    private final Function<SsTable, Iterator<SsTable.LazyEntry>> entries;
    private boolean hasConflict;

    /**
     * Creates an iterator that merges SSTables.
     *
     * @param entries returns the entries of an SSTable in key order; called only once the iteration reaches its slots
     */
    public MergingIterator(List<SsTable> tables, Function<SsTable, Iterator<SsTable.LazyEntry>> entries) {
        this.entries = entries;
        unopened.addAll(tables);
    }

    private static int compare(SsTable.LazyEntry a, SsTable.LazyEntry b) {
        int byKey = a.key().compareTo(b.key());
        return byKey != 0 ? byKey : SsTable.NEWEST_FIRST.compare(a.table(), b.table());
    }

    private void push(PeekingIterator<SsTable.LazyEntry> source) {
        if (source.hasNext()) {
            heads.add(source);
        }
    }

    /** Returns the key of the next entry, or null when there is none. */
    public @Nullable Key nextKey() {
        while (!unopened.isEmpty()
                && (heads.isEmpty()
                        || unopened.element().stats().firstSlot()
                                <= heads.element().peek().key().slot())) {
            push(Iterators.peekingIterator(entries.apply(unopened.remove())));
        }
        return heads.isEmpty() ? null : heads.element().peek().key();
    }

    /** Skips the next entry without loading its cell. */
    public void skip() {
        Key key = nextKey();
        while (key != null && Objects.equals(key, nextKey())) {
            PeekingIterator<SsTable.LazyEntry> source = heads.remove();
            source.next();
            push(source);
        }
    }

    /** Returns whether the SSTables have {@linkplain Conflicts conflicting} cells of the key that was returned last. */
    public boolean hasConflict() {
        return hasConflict;
    }

    @Override
    public boolean hasNext() {
        return nextKey() != null;
    }

    @Override
    public KeyedCell next() {
        Key key = nextKey();
        if (key == null) {
            throw new NoSuchElementException();
        }
        Cell merged = null;
        hasConflict = false;
        while (Objects.equals(key, nextKey())) {
            PeekingIterator<SsTable.LazyEntry> source = heads.remove();
            SsTable.LazyEntry entry = source.next();
            if (merged == null
                    || entry.table().hasTimestampAtLeast(merged.version().timestamp())) {
                Cell cell = entry.cell().get();
                hasConflict |= merged != null && Conflicts.exists(merged, cell);
                merged = Cell.merge(merged, cell);
            }
            push(source);
        }
        return new KeyedCell(key, Objects.requireNonNull(merged));
    }
}
