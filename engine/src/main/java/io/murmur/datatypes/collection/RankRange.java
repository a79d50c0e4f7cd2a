package io.murmur.datatypes.collection;

/** The positions in a list or sorted set from {@code from}, inclusive, to {@code to}, exclusive. */
public record RankRange(int from, int to) {

    public static final RankRange EMPTY = new RankRange(0, 0);

    /** Returns a range, which is empty unless {@code from < to}. */
    public static RankRange of(long from, long to) {
        return from < to ? new RankRange((int) from, (int) to) : EMPTY;
    }

    /** Resolves the inclusive indexes of a command. Negative indexes count from the end. */
    public static RankRange between(long first, long last, int size) {
        return of(
                Math.max(0, first < 0 ? first + size : first), Math.min(size - 1L, last < 0 ? last + size : last) + 1);
    }

    public int length() {
        return to - from;
    }

    /** Returns the same elements as positions counted from the other end of a collection. */
    public RankRange mirrored(int size) {
        return new RankRange(size - to, size - from);
    }

    /** Applies a LIMIT clause. A negative count means no limit. */
    public RankRange limit(long offset, long count) {
        if (offset < 0 || offset >= length()) {
            return EMPTY;
        }
        long start = from + offset;
        return of(start, count < 0 ? to : start + Math.min(to - start, count));
    }
}
