package io.murmur.datatypes.tree;

import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/** Searches a node in its encoded page. Decodes only the element or the child that a lookup needs. Not thread-safe. */
final class StoredNode {
    private final Page page;
    private final PageIndex index;
    private final PageReader in;

    /** The children that have been decoded. Each caches its own page for later lookups. */
    private final @Nullable Subtree[] children;

    /** Throws {@link DamagedCollectionException} unless the page is intact, and has this height and element count. */
    StoredNode(Page page, int height, long count) {
        this.page = page;
        this.index = page.index();
        if (index.height() != height || index.count() != count) {
            throw new DamagedCollectionException(page.name() + " does not match its parent");
        }
        this.in = page.reader();
        this.children = new Subtree[height == 0 ? 0 : index.size()];
    }

    Page page() {
        return page;
    }

    /** Implements {@link PagedTree#rank}. */
    long rank(byte[] key, PageTable pages) {
        if (index.height() == 0) {
            return search(0, key, PageReader::compareBytes);
        }
        int found = search(1, key, Subtree::compareSeparator);
        int child = found >= 0 ? found : -found - 2;
        long rank = child(child).rank(key, pages);
        return rank >= 0 ? rank + index.firstRank(child) : rank - index.firstRank(child);
    }

    Element get(long rank, PageTable pages) {
        if (index.height() == 0) {
            return new Element(readerAt((int) rank));
        }
        int child = index.childAt(rank);
        return child(child).get(rank - index.firstRank(child), pages);
    }

    /** Searches the elements or children from an index on, with the result of {@link java.util.Arrays#binarySearch}. */
    private int search(int from, byte[] key, ToIntBiFunction<PageReader, byte[]> comparison) {
        return BinarySearch.indexOf(from, index.size(), at -> comparison.applyAsInt(readerAt(at), key));
    }

    private Subtree child(int position) {
        Subtree child = children[position];
        if (child == null) {
            long count = index.firstRank(position + 1) - index.firstRank(position);
            int end = position + 1 < index.size() ? index.offset(position + 1) : page.content().length;
            child = Subtree.read(readerAt(position), count, end);
            children[position] = child;
        }
        return child;
    }

    private PageReader readerAt(int position) {
        in.seek(index.offset(position));
        return in;
    }
}
