package io.murmur.datatypes.tree;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a {@link PagedTree}, starting before the first entry. If a page is missing, the {@link MissingPages}
 * also requests the pages of as many further entries as the cursor has already passed, so a scan needs a logarithmic
 * number of fetches. A change to the tree invalidates the cursor. Not thread-safe.
 */
public final class Cursor {

    private final PagedTree tree;
    private final long firstRank;
    private final int step;
    private long rank;
    private @Nullable Element current;

    Cursor(PagedTree tree, long firstRank, int step) {
        this.tree = tree;
        this.firstRank = firstRank;
        this.step = step;
        this.rank = firstRank - step;
    }

    /** Moves to the next entry, and returns whether there is one. */
    public boolean next() {
        long next = rank + step;
        if (next < 0 || next >= tree.size()) {
            return false;
        }
        try {
            current = tree.elementAt(next);
        } catch (MissingPages e) {
            readAhead(next, false);
            throw e;
        }
        rank = next;
        return true;
    }

    public byte[] key() {
        return Objects.requireNonNull(current).key();
    }

    public byte[] value() {
        try {
            return tree.valueAt(rank);
        } catch (MissingPages e) {
            readAhead(rank, true);
            throw e;
        }
    }

    /** Returns the length of the value in bytes, without reading a large value's page. */
    public int valueLength() {
        return Objects.requireNonNull(current).valueLength();
    }

    private void readAhead(long start, boolean withValues) {
        long last = Math.clamp(start + (start - firstRank), 0, tree.size() - 1);
        tree.prefetchRange(Math.min(start, last), Math.max(start, last) + 1, withValues);
    }
}
