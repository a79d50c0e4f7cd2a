package io.murmur.storage.sstable;

import io.murmur.cluster.Storage.Entry;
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
 * Iterator over all entries of several tables behind a table key, in order, each key once with the merge of its cells. A cell is read when its entry is
 * taken, not before. Throws {@link java.io.UncheckedIOException} on the way when a table is broken.
 */
public final class MergingIterator implements Iterator<Entry> {

    private final PriorityQueue<Head> heads = new PriorityQueue<>(Comparator.comparing(head -> head.place.key()));

    /** The next entry of a table, and where the one behind it comes from. */
    private record Head(SsTable.Place place, Iterator<SsTable.Place> source) {}

    public MergingIterator(List<SsTable> tables, byte[] from, boolean inclusive) {
        this(tables.stream().map(table -> table.from(from, inclusive)).toList());
    }

    /** @param sources entries of each table, in order */
    public MergingIterator(List<Iterator<SsTable.Place>> sources) {
        sources.forEach(this::push);
    }

    private void push(Iterator<SsTable.Place> source) {
        if (source.hasNext()) {
            heads.add(new Head(source.next(), source));
        }
    }

    /** Returns the key of the next entry, or null when there is none. */
    @Nullable
    Key nextKey() {
        Head head = heads.peek();
        return head == null ? null : head.place.key();
    }

    /** Passes the next entry by. */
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
    public Entry next() {
        Key key = nextKey();
        if (key == null) {
            throw new NoSuchElementException();
        }
        Cell merged = null;
        while (Objects.equals(key, nextKey())) {
            Head head = heads.remove();
            merged = Cell.merge(merged, head.place.cell().get());
            push(head.source);
        }
        return new Entry(key, Objects.requireNonNull(merged));
    }
}
