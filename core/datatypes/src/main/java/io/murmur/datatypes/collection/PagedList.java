package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.Cursor;
import io.murmur.datatypes.tree.PagedTree;
import io.murmur.datatypes.tree.Root;
import java.util.Arrays;
import java.util.List;

/** Holds the elements of a list in a positional tree. */
final class PagedList implements ListLayout {

    static final int TREES = 1;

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
