package io.murmur.redis.value;

import com.google.common.collect.AbstractIterator;
import io.murmur.datatypes.collection.StoredCollection;
import java.util.AbstractCollection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the elements of a paged collection with bounded memory. Each range of positions is read from a newly
 * decoded copy, because a copy retains all pages that it has read. Not thread-safe.
 *
 * @param <C> the collection type
 * @param <T> the element type
 */
final class ElementRanges<C extends StoredCollection, T> extends AbstractCollection<T> {

    /** The maximum size of the pages of a range with several elements. */
    private static final int MAX_RANGE_BYTES = 1 << 20;

    private static final int MAX_RANGE_POSITIONS = 1024;

    private final Supplier<C> copies;
    private final int size;
    private final int positions;
    private final RangeReader<C, T> reader;

    /** Returns the elements from position {@code from}, inclusive, to {@code to}, exclusive. */
    interface RangeReader<C, T> {
        List<T> read(C collection, int from, int to);
    }

    /** Creates a view with an element at each position. */
    ElementRanges(Supplier<C> copies, long size, RangeReader<C, T> reader) {
        this(copies, size, size, reader);
    }

    /** Creates a view whose reader skips some positions. */
    ElementRanges(Supplier<C> copies, long size, long positions, RangeReader<C, T> reader) {
        this.copies = copies;
        this.size = Math.toIntExact(size);
        this.positions = Math.toIntExact(positions);
        this.reader = reader;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public Iterator<T> iterator() {
        return new AbstractIterator<>() {
            private Iterator<T> range = Collections.emptyIterator();
            private int position;
            private int length = MAX_RANGE_POSITIONS;

            @Override
            protected @Nullable T computeNext() {
                while (!range.hasNext() && position < positions) {
                    length = Math.min(length, positions - position);
                    List<T> elements = tryRead(position, position + length);
                    if (elements == null) {
                        length /= 2;
                    } else {
                        range = elements.iterator();
                        position += length;
                        length = Math.min(MAX_RANGE_POSITIONS, length + length / 4 + 1);
                    }
                }
                return range.hasNext() ? range.next() : endOfData();
            }
        };
    }

    /** Reads a range, or returns null if it has several positions and is too large. */
    private @Nullable List<T> tryRead(int from, int to) {
        C copy = copies.get();
        return copy.tryRead(to - from == 1 ? Long.MAX_VALUE : MAX_RANGE_BYTES, () -> reader.read(copy, from, to));
    }
}
