package io.murmur.datatypes.collection;

import java.util.List;

/** Holds the elements of a list. Ranges include {@code from} and exclude {@code to}. */
interface ListLayout {

    int size();

    /** Returns a copy of a range. */
    List<BinaryString> range(int from, int to);

    /** Like {@link #range}, for elements that are about to be popped. */
    default List<BinaryString> rangeToPop(int from, int to) {
        return range(from, to);
    }

    void set(int index, BinaryString element);

    void insertAll(int index, List<BinaryString> added);

    void removeRange(int from, int to);

    /** Returns an iterator that reports for each element, starting at one end, whether it equals {@code element}. */
    Matches matches(BinaryString element, boolean isFromEnd);

    /** Compares consecutive elements with a given one. */
    interface Matches {

        /** Returns whether the next element matches. There must be a next element. */
        boolean next();
    }
}
