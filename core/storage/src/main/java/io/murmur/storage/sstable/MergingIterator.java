package io.murmur.storage.sstable;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over several SSTables in key order, and returns each key once with its newest cell. Cells are loaded lazily.
 * Throws {@link java.io.UncheckedIOException} if an SSTable cannot be read.
 */
public final class MergingIterator implements Iterator<KeyedCell> {

    private final PriorityQueue<Head> heads = new PriorityQueue<>(Comparator.comparing(head -> head.entry.key()));

    /** The next entry of an SSTable, and the iterator over its remaining entries. */
    private record Head(SsTable.LazyEntry entry, Iterator<SsTable.LazyEntry> source) {}

    public MergingIterator(List<SsTable> tables, byte[] from, boolean inclusive) {
        this(tables.stream().map(table -> table.iterateFrom(from, inclusive)).toList());
    }

    /**
     * Creates an iterator that merges the given sources.
     *
     * @param sources the entries of each SSTable, in key order
     */
    public MergingIterator(List<Iterator<SsTable.LazyEntry>> sources) {
        sources.forEach(this::push);
    }

    private void push(Iterator<SsTable.LazyEntry> source) {
        if (source.hasNext()) {
            heads.add(new Head(source.next(), source));
        }
    }

    /** Returns the key of the next entry, or null when there is none. */
    @Nullable
    Key nextKey() {
        Head head = heads.peek();
        return head == null ? null : head.entry.key();
    }

    /** Skips the next entry without loading its cell. */
    void skip() {
        Key key = nextKey();
        while (key != null && Objects.equals(key, nextKey())) {
            push(heads.remove().source);
        }
    }

    @Override
    public boolean hasNext() {
        return !heads.isEmpty();
    }

    @Override
    public KeyedCell next() {
        Key key = nextKey();
        if (key == null) {
            throw new NoSuchElementException();
        }
        Cell merged = null;
        while (Objects.equals(key, nextKey())) {
            Head head = heads.remove();
            merged = Cell.merge(merged, head.entry.cell().get());
            push(head.source);
        }
        return new KeyedCell(key, Objects.requireNonNull(merged));
    }
}
