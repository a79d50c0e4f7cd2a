package io.murmur.client.internal.options;

import io.murmur.client.IndexRange;
import java.util.Objects;

/**
 * Implements {@link IndexRange}.
 *
 * @param isFromEnd whether the offset and the count start at the last element
 */
public record DefaultIndexRange(long offset, long count, boolean isFromEnd) implements IndexRange {
    public DefaultIndexRange {
        if (offset < 0 || count < 0) {
            throw new IllegalArgumentException("an index or count must be at least 0, not " + Math.min(offset, count)
                    + "; use IndexRange.last or IndexRange.from to address the end");
        }
    }

    /** Implements {@link IndexRange#closed}. */
    public static IndexRange closed(long first, long last) {
        checkOrder(first, last);
        return closedOpen(first, last == Long.MAX_VALUE ? last : last + 1);
    }

    /** Implements {@link IndexRange#closedOpen}. */
    public static IndexRange closedOpen(long from, long to) {
        checkOrder(from, to);
        return new DefaultIndexRange(from, to - from, false);
    }

    private static void checkOrder(long start, long end) {
        if (end < start) {
            throw new IllegalArgumentException("the range from " + start + " to " + end
                    + " ends before it starts; use IndexRange.last or IndexRange.from to address the end");
        }
    }

    /** Returns the implementation behind the interface. */
    public static DefaultIndexRange of(IndexRange range) {
        return (DefaultIndexRange) Objects.requireNonNull(range, "range");
    }

    /** Returns the range as the parameters of a view operation. */
    public long[] parameters() {
        return new long[] {count, offset, isFromEnd ? 1 : 0};
    }
}
