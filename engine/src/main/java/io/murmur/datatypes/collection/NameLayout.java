package io.murmur.datatypes.collection;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/** Holds elements that have unique names. See {@link NamedElements} for the meaning of the methods. */
interface NameLayout {

    int size();

    boolean contains(BinaryString name);

    List<BinaryString> names(int from, int to);

    /** Returns the names at the given ranks, in an order of all elements that the layout chooses. */
    default List<BinaryString> namesAt(long[] ranks) {
        List<BinaryString> all = names(0, size());
        return Arrays.stream(ranks).mapToObj(rank -> all.get((int) rank)).toList();
    }

    default ScanPage<BinaryString> scan(long cursor, int count) {
        return NameScan.ofFlat(names(0, size()), cursor, count);
    }

    /** Requests the pages for looking up names. */
    default void prefetch(Collection<BinaryString> names, boolean withValues) {}

    /** Requests the pages for replacing or removing names. */
    default void prefetchForChange(Collection<BinaryString> names) {}
}
