package io.murmur.engine.feed;

import io.murmur.model.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/**
 * Retains the latest changes of one cache, for change-feed consumers or near caches. Each reader keeps its own position
 * and the log's id, so a slow reader uses no additional memory. Confined to the control thread.
 *
 * @param <E> the type of the entries
 */
final class ChangeLog<E> {

    /** Maximum number of retained entries. */
    static final int MAX_ENTRIES = 1 << 18;

    private static final int ENTRY_BYTES = 200;

    private final Function<E, Key> keyOf;
    private final LongConsumer beforeDiscard;
    private final long firstId;

    /** The entries before {@link #end}. Discarded entries at the front are removed in batches. */
    private final List<E> entries = new ArrayList<>();

    private long maxBytes = Long.MAX_VALUE;
    private long id;
    private long start;
    private long end;
    private long retainedBytes;

    /**
     * Creates an empty log.
     *
     * @param beforeDiscard receives the next {@link #start}, while the oldest entry is still readable
     */
    ChangeLog(RandomGenerator random, Function<E, Key> keyOf, LongConsumer beforeDiscard) {
        this.keyOf = keyOf;
        this.beforeDiscard = beforeDiscard;
        this.firstId = random.nextLong(1, Long.MAX_VALUE / 2);
        this.id = firstId;
    }

    /** Appends an entry, and discards the oldest ones if the log is full. */
    void add(E entry) {
        entries.add(entry);
        end++;
        retainedBytes += bytesOf(entry);
        trim();
    }

    /** Limits the memory for retained entries. */
    void setMaxBytes(long bytes) {
        maxBytes = bytes;
        trim();
    }

    private void trim() {
        while (end - start > MAX_ENTRIES || retainedBytes > maxBytes) {
            beforeDiscard.accept(start + 1);
            retainedBytes -= bytesOf(get(start++));
        }
        int retained = (int) (end - start);
        if (entries.size() - retained > retained / 8) {
            entries.subList(0, entries.size() - retained).clear();
        }
    }

    private int bytesOf(E entry) {
        return ENTRY_BYTES + keyOf.apply(entry).bytes().length;
    }

    /**
     * Records that changes may have been missed. The log gets a new id, but the positions of its entries stay the same.
     */
    void addGap() {
        id++;
    }

    /** Returns the id, which is positive. */
    long id() {
        return id;
    }

    /** Returns the position of the oldest entry. */
    long start() {
        return start;
    }

    /** Returns the position after the newest entry. */
    long end() {
        return end;
    }

    E get(long position) {
        return entries.get(entries.size() - (int) (end - position));
    }

    /** Returns whether a reader's position is still in this log, possibly before a gap. */
    boolean contains(long readerId, long position) {
        return readerId >= firstId && readerId <= id && position >= start && position <= end;
    }

    /** Returns whether a reader can continue at its position without missing a change. */
    boolean isContiguous(long readerId, long position) {
        return readerId == id && contains(readerId, position);
    }
}
