package io.murmur.datatypes.tree;

import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;

/** Searches sorted elements by their indexes, from {@code from}, inclusive, to {@code to}, exclusive. */
public final class BinarySearch {

    private BinarySearch() {}

    /**
     * Returns the index of the target, or {@code -1 - insertionPoint}, like {@link java.util.Arrays#binarySearch}.
     *
     * @param comparison compares the element at an index with the target
     */
    static int indexOf(int from, int to, IntUnaryOperator comparison) {
        int low = from;
        int high = to;
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = comparison.applyAsInt(middle);
            if (order == 0) {
                return middle;
            } else if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return -1 - low;
    }

    /** Returns the first index for which {@code isBefore} is false, or {@code to} if there is none. */
    public static int lowerBound(int from, int to, IntPredicate isBefore) {
        return -1 - indexOf(from, to, index -> isBefore.test(index) ? -1 : 1);
    }
}
