package io.murmur.client;

import io.murmur.client.internal.options.DefaultIndexRange;

/**
 * Consecutive positions in a {@link ListView} or {@link SortedSetView}, where the first element has the index 0.
 * Positions beyond the end of the collection are ignored. Immutable. Applications must not implement it.
 *
 * <p>The factories throw an {@link IllegalArgumentException} if an argument is negative, or a range ends before it
 * starts.
 */
public interface IndexRange {
    /** Returns the indexes from {@code first} to {@code last}, both inclusive, as in {@code LRANGE}. */
    static IndexRange closed(long first, long last) {
        return DefaultIndexRange.closed(first, last);
    }

    /** Returns the indexes from {@code from}, inclusive, to {@code to}, exclusive, as in {@code List.subList}. */
    static IndexRange closedOpen(long from, long to) {
        return DefaultIndexRange.closedOpen(from, to);
    }

    /** Returns the positions of the first {@code count} elements. */
    static IndexRange first(long count) {
        return new DefaultIndexRange(0, count, false);
    }

    /** Returns the positions of the last {@code count} elements. */
    static IndexRange last(long count) {
        return new DefaultIndexRange(0, count, true);
    }

    /** Returns all indexes from {@code first} on. */
    static IndexRange from(long first) {
        return new DefaultIndexRange(first, Long.MAX_VALUE, false);
    }
}
