package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.Cursor;
import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PagedTree;
import io.murmur.datatypes.tree.Root;
import java.util.Arrays;
import java.util.List;

/** Holds the elements of a list in a positional tree. */
final class PagedList implements ListLayout {

    static final int TREES = 1;

    private static final int READ_AHEAD_ELEMENTS = 128;
    private static final int MAX_READ_AHEAD_ELEMENT_BYTES = 16 << 10;

    private final PagedTree tree;

    PagedList(Root root) {
        this.tree = root.tree(0);
    }

    @Override
    public int size() {
        return Math.toIntExact(tree.size());
    }

    @Override
    public List<BinaryString> range(int from, int to) {
        return tree.range(from, to).stream()
                .map(entry -> new BinaryString(entry.value()))
                .toList();
    }

    /**
     * Also requests the pages of the next elements if a page is missing. Otherwise concurrent pops would all miss the
     * same page, and the list would advance by only one page per commit.
     */
    @Override
    public List<BinaryString> rangeToPop(int from, int to) {
        try {
            return range(from, to);
        } catch (MissingPages e) {
            long start = from == 0 ? to : Math.max(0, from - READ_AHEAD_ELEMENTS);
            long end = Math.min(tree.size(), start + READ_AHEAD_ELEMENTS);
            throw tree.withUpcoming(e, start, end, MAX_READ_AHEAD_ELEMENT_BYTES);
        }
    }

    @Override
    public void set(int index, BinaryString element) {
        tree.set(index, element.bytes());
    }

    @Override
    public void insertAll(int index, List<BinaryString> added) {
        long rank = index;
        for (BinaryString element : added) {
            tree.insert(rank++, element.bytes());
        }
    }

    @Override
    public void removeRange(int from, int to) {
        tree.removeRange(from, to);
    }

    @Override
    public Matches matches(BinaryString element, boolean isFromEnd) {
        Cursor cursor = isFromEnd ? tree.descending(tree.size() - 1) : tree.ascending(0);
        byte[] bytes = element.bytes();
        // The length of a large element is known without its page.
        return () -> cursor.next() && cursor.valueLength() == bytes.length && Arrays.equals(cursor.value(), bytes);
    }
}
