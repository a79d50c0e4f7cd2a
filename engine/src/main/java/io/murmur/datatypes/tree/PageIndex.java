package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.MalformedException;
import java.util.Arrays;

/**
 * Locates the elements of a leaf page or the children of a branch page, so that a lookup decodes only one of them.
 * It is built on first use and cached with its page. Immutable.
 */
final class PageIndex {
    private static final long[] NO_RANKS = {};

    private final int height;
    private final int[] offsets;

    /** The rank of the first element of each child, and then the total count. Empty for a leaf. */
    private final long[] firstRanks;

    /** Reads a whole node. */
    PageIndex(PageReader in) {
        long type = in.readNumber();
        if (type != Page.LEAF && type != Page.BRANCH) {
            throw new MalformedException("unknown node type " + type);
        }
        height = type == Page.LEAF ? 0 : (int) in.readNumber();
        offsets = new int[in.readSize()];
        firstRanks = height == 0 ? NO_RANKS : new long[offsets.length + 1];
        for (int i = 0; i < offsets.length; i++) {
            offsets[i] = in.position();
            if (height == 0) {
                Element.skip(in);
            } else {
                firstRanks[i + 1] = firstRanks[i] + Subtree.read(in).count();
            }
        }
    }

    int height() {
        return height;
    }

    /** Returns the number of elements in the node and its descendants. */
    long count() {
        return height == 0 ? offsets.length : firstRanks[offsets.length];
    }

    /** Returns the number of elements of a leaf, or of children of a branch. */
    int size() {
        return offsets.length;
    }

    /** Returns where an element or child starts in the page. */
    int offset(int index) {
        return offsets[index];
    }

    long firstRank(int child) {
        return firstRanks[child];
    }

    /** Returns the child that contains a rank. */
    int childAt(long rank) {
        int index = Arrays.binarySearch(firstRanks, rank);
        return index >= 0 ? index : -index - 2;
    }
}
