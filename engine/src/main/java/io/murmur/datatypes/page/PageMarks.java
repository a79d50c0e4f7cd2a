package io.murmur.datatypes.page;

import com.google.common.primitives.Longs;
import io.murmur.datatypes.tree.PageName;
import java.util.HashMap;
import java.util.Map;

/**
 * A compact set of the pages of one collection. Pages with nearby numbers share an array, in which each takes 8 bytes.
 * Not thread-safe.
 */
final class PageMarks {
    private static final int NUMBERS_PER_GROUP = 256;
    private static final long[] EMPTY = {};

    private final Map<Long, long[]> groups = new HashMap<>();

    /** Adds a page, and returns whether it was absent. */
    boolean add(PageName name) {
        if (contains(name)) {
            return false;
        }
        groups.merge(groupOf(name), new long[] {markOf(name)}, Longs::concat);
        return true;
    }

    boolean contains(PageName name) {
        return Longs.contains(groups.getOrDefault(groupOf(name), EMPTY), markOf(name));
    }

    private static long groupOf(PageName name) {
        return name.number() / NUMBERS_PER_GROUP;
    }

    private static long markOf(PageName name) {
        return (name.number() << Integer.SIZE) | Integer.toUnsignedLong(name.checksum());
    }
}
