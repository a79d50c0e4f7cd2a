package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PagedTree;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Scans names in the order of their hashes, so that a cursor needs no state and survives changes. The two layouts have
 * different hashes and disjoint cursors. A scan starts again if the layout changes.
 */
final class NameScan {

    /** Flat collections up to this size are returned in one step, as in Redis. */
    private static final int SINGLE_STEP_SIZE = 128;

    /**
     * The lowest cursor of a paged collection. All cursors are small enough to be exact as Lua or JavaScript numbers.
     */
    private static final long FIRST_PAGED_CURSOR = 1L << 33;

    /** Lua formats numbers with 14 digits, so cursors omit the lowest bits of the hash. */
    private static final int OMITTED_BITS = 4;

    private NameScan() {}

    /** Performs one step over the names of a flat collection. */
    static ScanPage<BinaryString> ofFlat(List<BinaryString> names, long cursor, int count) {
        if (names.size() <= SINGLE_STEP_SIZE) {
            return new ScanPage<>(names, 0);
        }
        List<BinaryString> ahead = names.stream()
                .filter(name -> cursor >= FIRST_PAGED_CURSOR || flatPosition(name) > cursor)
                .sorted(Comparator.comparingLong(NameScan::flatPosition))
                .toList();
        if (ahead.size() <= count) {
            return new ScanPage<>(ahead, 0);
        }
        long last = flatPosition(ahead.get(count - 1));
        // Names with equal hashes must be returned in the same step.
        return new ScanPage<>(
                ahead.stream().filter(name -> flatPosition(name) <= last).toList(), last);
    }

    private static long flatPosition(BinaryString name) {
        // Mix the hash, because hash codes of short strings cluster. Cursor 0 is reserved for the start and end.
        return ((name.hashCode() * 0x9E3779B97F4A7C15L) >>> 32) + 1;
    }

    /** Performs one step over trees of {@link NameKey}s, taking at most about {@code count} names from each. */
    static ScanPage<BinaryString> ofPaged(List<PagedTree> trees, long cursor, int count) {
        long limit = NameKey.HASH_LIMIT >>> OMITTED_BITS;
        long start = Math.max(cursor, FIRST_PAGED_CURSOR) - FIRST_PAGED_CURSOR;
        long end = limit;
        for (PagedTree tree : trees) {
            long next = countBefore(tree, start) + count;
            if (next < tree.size()) {
                end = Math.min(end, (NameKey.hash(tree.keyAt(next - 1)) >>> OMITTED_BITS) + 1);
            }
        }
        List<BinaryString> names = new ArrayList<>();
        for (PagedTree tree : trees) {
            names.addAll(Trees.keys(tree, countBefore(tree, start), countBefore(tree, end), NameKey::name));
        }
        return new ScanPage<>(names, end == limit ? 0 : FIRST_PAGED_CURSOR + end);
    }

    private static long countBefore(PagedTree tree, long position) {
        return position >= NameKey.HASH_LIMIT >>> OMITTED_BITS
                ? tree.size()
                : tree.lowerBound(NameKey.first(position << OMITTED_BITS));
    }
}
