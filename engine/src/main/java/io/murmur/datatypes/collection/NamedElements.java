package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.MissingPages;
import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Base class of hashes, sets and sorted sets, whose elements have unique names. Not thread-safe. */
public abstract class NamedElements extends ElementCollection {

    NamedElements(@Nullable Root root, PageContext pages) {
        super(root, pages);
    }

    abstract NameLayout layout();

    @Override
    public final int size() {
        return layout().size();
    }

    /** Returns whether an element exists. */
    public final boolean contains(BinaryString name) {
        return layout().contains(name);
    }

    /** Returns all names. Sorted sets are in ascending order, and flat hashes and sets in insertion order. */
    public final List<BinaryString> names() {
        return names(0, size());
    }

    /** Returns the part of {@link #names()} from index {@code from}, inclusive, to index {@code to}, exclusive. */
    public final List<BinaryString> names(int from, int to) {
        return layout().names(from, to);
    }

    /** Removes an element, and returns whether it existed. */
    public abstract boolean remove(BinaryString name);

    /** Removes elements, and returns how many existed. */
    public final int removeAll(Collection<BinaryString> names) {
        prefetchForChange(names);
        int removed = 0;
        for (BinaryString name : names) {
            removed += remove(name) ? 1 : 0;
        }
        return removed;
    }

    /** Requests the pages for reading several elements together, so that a loop does not restart for each page. */
    public final void prefetch(Collection<BinaryString> names) {
        if (names.size() > 1) {
            layout().prefetch(names, true);
        }
    }

    /** Requests the pages for checking the existence or the expiry times of several elements together. */
    public final void prefetchNames(Collection<BinaryString> names) {
        if (names.size() > 1) {
            layout().prefetch(names, false);
        }
    }

    /** Requests the pages for replacing or removing several elements together. */
    public final void prefetchForChange(Collection<BinaryString> names) {
        if (names.size() > 1) {
            layout().prefetchForChange(names);
        }
    }

    /**
     * Performs one step of a scan, which returns each name that is present throughout the scan at least once.
     *
     * @param cursor 0 to start, or the cursor from the previous step on any node
     * @param count the approximate number of names to return, at least 1
     */
    public final ScanPage<BinaryString> scan(long cursor, int count) {
        return layout().scan(cursor, count);
    }

    /**
     * Selects {@code count} names uniformly at random, or fewer if the collection does not have enough.
     *
     * @param random must repeat its sequence after {@link MissingPages}, or each attempt needs other pages
     */
    public final List<BinaryString> random(int count, boolean isDistinct, RandomGenerator random) {
        int size = size();
        long[] ranks = new long[isDistinct || size == 0 ? Math.min(count, size) : count];
        // A partial Fisher-Yates shuffle that stores only the displaced ranks.
        Map<Integer, Integer> displaced = new HashMap<>();
        for (int i = 0; i < ranks.length; i++) {
            int first = isDistinct ? i : 0;
            // Scale a fraction instead of taking a remainder. If the size changes before the next attempt, that attempt
            // then selects nearly the same rank, and so needs the same page.
            int rank = first + (int) (random.nextDouble() * (size - first));
            ranks[i] = displaced.getOrDefault(rank, rank);
            if (isDistinct) {
                displaced.put(rank, displaced.getOrDefault(i, i));
            }
        }
        return layout().namesAt(ranks);
    }
}
