package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.Cursor;
import io.murmur.datatypes.tree.PagedTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Bulk operations on the keyed trees of paged collections. */
final class Trees {

    static final byte[] NO_VALUE = {};

    private Trees() {}

    /** Fills an empty tree with one entry for each element. */
    static <T> void fill(PagedTree tree, List<T> elements, Function<T, byte[]> toKey, Function<T, byte[]> toValue) {
        elements.stream()
                .map(element -> Map.entry(toKey.apply(element), element))
                .sorted(Map.Entry.comparingByKey(Arrays::compareUnsigned))
                .forEachOrdered(entry -> tree.append(entry.getKey(), toValue.apply(entry.getValue())));
    }

    /** Decodes the keys in a range of ranks, without reading large values. */
    static <T> List<T> keys(PagedTree tree, long from, long to, Function<byte[], T> decoder) {
        List<T> keys = new ArrayList<>();
        if (from < to) {
            tree.prefetchRange(from, to, false);
            Cursor cursor = tree.ascending(from);
            while (keys.size() < to - from && cursor.next()) {
                keys.add(decoder.apply(cursor.key()));
            }
        }
        return keys;
    }

    /** Looks up ranks. Repeated ranks share one result, so that a large name is not copied many times. */
    static <T> List<T> atRanks(long[] ranks, Function<Long, T> lookup) {
        Map<Long, T> found = new HashMap<>();
        return Arrays.stream(ranks)
                .mapToObj(rank -> found.computeIfAbsent(rank, lookup))
                .toList();
    }
}
