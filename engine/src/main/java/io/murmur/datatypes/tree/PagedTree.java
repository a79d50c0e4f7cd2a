package io.murmur.datatypes.tree;

import static io.murmur.model.Checks.checkArgument;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of entries with logarithmic access by rank and by key: a counted copy-on-write B+ tree with buffered
 * changes (a B-epsilon tree; Brodal and Fagerberg, 2003).
 *
 * <p>A <em>keyed</em> tree has unique keys in unsigned byte order. A <em>positional</em> tree has empty keys, and is
 * filled with {@link #insert}. Ranks start at 0, ranges exclude their end, and an invalid rank throws
 * {@link IndexOutOfBoundsException}. Arrays are not copied, and must not be modified.
 *
 * <p>Methods that read entries throw {@link MissingPages} or {@link DamagedCollectionException} before they change
 * anything. Not thread-safe.
 */
public final class PagedTree {

    private final TopLevel top;
    private final PageTable pages;

    /** The last key, if known. With it, {@link #append} needs none of the pages that {@link Root#takePages} removed. */
    private byte @Nullable [] lastKey;

    PagedTree(List<Subtree> subtrees, PageTable pages) {
        this.top = new TopLevel(subtrees, pages);
        this.pages = pages;
    }

    void write(PageWriter out) {
        top.write(out);
    }

    TreeNode top() {
        return top.node();
    }

    PageTable pages() {
        return pages;
    }

    /** Returns the number of entries. Reads no page. */
    public long size() {
        return top.node().count();
    }

    /** Returns the rank of a key, or {@code -lowerBound(key) - 1} if it is absent. */
    public long rank(byte[] key) {
        return top.rank(key);
    }

    /** Returns the number of smaller keys. */
    public long lowerBound(byte[] key) {
        long rank = rank(key);
        return rank >= 0 ? rank : -rank - 1;
    }

    public boolean contains(byte[] key) {
        return rank(key) >= 0;
    }

    /** Returns the value of a key, or null if it is absent. */
    public byte @Nullable [] get(byte[] key) {
        long rank = rank(key);
        return rank >= 0 ? valueAt(rank) : null;
    }

    public byte[] keyAt(long rank) {
        return elementAt(rank).key();
    }

    public byte[] valueAt(long rank) {
        return elementAt(rank).value(pages).toArray();
    }

    /** Like {@link #get}, but returns a read-only view of the value instead of a copy. */
    public @Nullable ByteBuffer view(byte[] key) {
        long rank = rank(key);
        if (rank < 0) {
            return null;
        }
        ByteRange value = elementAt(rank).value(pages);
        return ByteBuffer.wrap(value.array(), value.from(), value.length())
                .slice()
                .asReadOnlyBuffer();
    }

    Element elementAt(long rank) {
        return top.node().get(Objects.checkIndex(rank, size()), pages);
    }

    /** Sets the value of a key, and returns whether the key is new. */
    public boolean put(byte[] key, byte[] value) {
        long rank = rank(key);
        if (rank >= 0) {
            top.replace(rank, new Element(key, value, pages.shape()));
        } else {
            insertKey(-rank - 1, key, value);
        }
        return rank < 0;
    }

    /**
     * Removes {@code oldKey}, which must exist, and adds {@code key}, which must not. Requests the pages of both keys
     * together.
     */
    public void replace(byte[] oldKey, byte[] key, byte[] value) {
        long[] ranks = ranks(List.of(oldKey, key), false);
        long oldRank = ranks[0];
        long rank = -ranks[1] - 1;
        insertKey(rank, key, value);
        long movedRank = oldRank < rank ? oldRank : oldRank + 1;
        removeRange(movedRank, movedRank + 1);
    }

    private void insertKey(long rank, byte[] key, byte[] value) {
        if (rank == size()) {
            append(key, value);
        } else {
            top.insert(rank, new Element(key, value, pages.shape()));
        }
    }

    /**
     * Adds an entry at the end of a keyed tree. Only the first of several consecutive calls may read pages.
     *
     * @throws IllegalArgumentException if the key is not above all other keys
     */
    public void append(byte[] key, byte[] value) {
        byte[] precedingKey = Element.EMPTY;
        if (size() > 0) {
            precedingKey = lastKey != null ? lastKey : keyAt(size() - 1);
            checkArgument(Arrays.compareUnsigned(key, precedingKey) > 0, "keys must be appended in ascending order");
        }
        top.append(new Element(key, value, pages.shape()), precedingKey);
        lastKey = key;
    }

    /** Removes a key, and returns whether it was present. */
    public boolean remove(byte[] key) {
        long rank = rank(key);
        if (rank >= 0) {
            removeRange(rank, rank + 1);
        }
        return rank >= 0;
    }

    /** Inserts a value into a positional tree, at a rank from 0 to {@link #size()}. */
    public void insert(long rank, byte[] value) {
        Element element = new Element(Element.EMPTY, value, pages.shape());
        if (rank == size()) {
            top.append(element, Element.EMPTY);
        } else if (rank == 0) {
            top.prepend(element);
        } else {
            top.insert(Objects.checkIndex(rank, size()), element);
        }
    }

    /** Replaces a value in a positional tree. */
    public void set(long rank, byte[] value) {
        top.replace(Objects.checkIndex(rank, size()), new Element(Element.EMPTY, value, pages.shape()));
    }

    /** Removes a range without reading its entries. */
    public void removeRange(long from, long to) {
        Objects.checkFromToIndex(from, to, size());
        top.remove(from, to);
        lastKey = null;
    }

    /** Returns the entries of a range. Needs at most one fetch per level of the tree, and one for large values. */
    public List<TreeEntry> range(long from, long to) {
        return elements(from, to, true).stream()
                .map(element ->
                        new TreeEntry(element.key(), element.value(pages).toArray()))
                .toList();
    }

    /** Returns a cursor over the entries from a rank upwards, which is empty if the rank does not exist. */
    public Cursor ascending(long firstRank) {
        return new Cursor(this, firstRank, 1);
    }

    /** Returns a cursor over the entries from a rank downwards, which is empty if the rank does not exist. */
    public Cursor descending(long firstRank) {
        return new Cursor(this, firstRank, -1);
    }

    /**
     * Throws one {@link MissingPages} for the lookups of all the keys, unless their pages are in memory.
     *
     * @param withValues whether the pages of large values are needed too
     */
    public void prefetch(Collection<byte[]> keys, boolean withValues) {
        ranks(keys, withValues);
    }

    private long[] ranks(Collection<byte[]> keys, boolean withValues) {
        Set<PageName> missing = new LinkedHashSet<>();
        long[] ranks = new long[keys.size()];
        int found = 0;
        for (byte[] key : keys) {
            try {
                long rank = rank(key);
                ranks[found++] = rank;
                if (withValues && rank >= 0) {
                    elementAt(rank).probeValue(pages, missing);
                }
            } catch (MissingPages e) {
                missing.addAll(e.names());
            }
        }
        MissingPages.throwIfAny(missing);
        return ranks;
    }

    /** Like {@link #prefetch}, for ranks. */
    public void prefetchRanks(long[] ranks, boolean withValues) {
        Set<PageName> missing = new LinkedHashSet<>();
        for (long rank : ranks) {
            try {
                prefetchRange(rank, rank + 1, withValues);
            } catch (MissingPages e) {
                missing.addAll(e.names());
            }
        }
        MissingPages.throwIfAny(missing);
    }

    /** Like {@link #prefetch}, for a range. */
    public void prefetchRange(long from, long to, boolean withValues) {
        elements(from, to, withValues);
    }

    /**
     * Returns a copy of an exception, with the missing pages of a range as its {@linkplain MissingPages#upcoming
     * upcoming} pages. Omits the pages of values above {@code maxValueBytes}.
     */
    public MissingPages withUpcoming(MissingPages needed, long from, long to, int maxValueBytes) {
        Set<PageName> upcoming = new LinkedHashSet<>();
        top.node().forEach(from, to, pages, upcoming, element -> {
            if (element.valueLength() <= maxValueBytes) {
                element.probeValue(pages, upcoming);
            }
        });
        needed.names().forEach(upcoming::remove);
        return new MissingPages(needed.names(), upcoming);
    }

    private List<Element> elements(long from, long to, boolean withValues) {
        Objects.checkFromToIndex(from, to, size());
        List<Element> elements = new ArrayList<>();
        Set<PageName> missing = new LinkedHashSet<>();
        top.node().forEach(from, to, pages, missing, elements::add);
        if (withValues) {
            elements.forEach(element -> element.probeValue(pages, missing));
        }
        MissingPages.throwIfAny(missing);
        return elements;
    }
}
