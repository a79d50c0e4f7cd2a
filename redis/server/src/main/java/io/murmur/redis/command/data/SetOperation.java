package io.murmur.redis.command.data;

import io.murmur.datatypes.collection.BinaryString;
import io.murmur.datatypes.collection.NamedElements;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Combines the members of several sets or sorted sets. An intersection enumerates only the smallest one. */
enum SetOperation {
    INTERSECTION,
    UNION,
    DIFFERENCE;

    /** Returns the members of the result. */
    Collection<BinaryString> members(List<? extends NamedElements> sets) {
        return members(sets, Integer.MAX_VALUE);
    }

    /** Counts the members of the result, and stops at {@code limit} unless it is 0. */
    int count(List<? extends NamedElements> sets, long limit) {
        int max = limit == 0 ? Integer.MAX_VALUE : (int) Math.min(limit, Integer.MAX_VALUE);
        return Math.min(max, members(sets, max).size());
    }

    /** Returns all members of the result, or at least {@code enough} of them. */
    private Collection<BinaryString> members(List<? extends NamedElements> sets, int enough) {
        if (this == UNION) {
            Set<BinaryString> union = new LinkedHashSet<>();
            sets.forEach(set -> union.addAll(set.names(0, Math.min(set.size(), enough))));
            return union;
        }
        List<NamedElements> others = new ArrayList<>(sets);
        if (this == INTERSECTION) {
            others.sort(Comparator.comparingInt(NamedElements::size));
        }
        NamedElements first = others.removeFirst();
        List<BinaryString> result = new ArrayList<>();
        int from = 0;
        while (from < first.size() && result.size() < enough) {
            // Batches double in size, so that their pages are fetched in few rounds.
            int to = (int) Math.min(first.size(), 2L * from + enough);
            List<BinaryString> batch = new ArrayList<>(first.names(from, to));
            for (NamedElements other : others) {
                other.prefetchNames(batch);
                batch.removeIf(member -> other.contains(member) == (this == DIFFERENCE));
            }
            result.addAll(batch);
            from = to;
        }
        return result;
    }
}
