package io.murmur.redis.pubsub;

import java.util.Arrays;
import java.util.function.LongPredicate;

/**
 * The ids of the tracking registrations that have read a key. A hash set with linear probing, because a node has up to
 * a million of these sets, most of them tiny, and a boxed set would triple their memory. Thread-safe.
 */
final class ReaderIds {
    private static final long FREE = 0;
    private static final long REMOVED = -1;

    /** The length is a power of two, and at least half of the slots are free. */
    private long[] slots = new long[2];

    private int usedSlots;
    private int size;

    /**
     * Adds a positive id, and returns false if it was present.
     *
     * @param isCurrent accepts the ids to keep if the table has to be rebuilt
     */
    synchronized boolean add(long id, LongPredicate isCurrent) {
        if (slots[indexOf(id)] == id) {
            return false;
        }
        if (usedSlots == slots.length / 2) {
            long[] kept = Arrays.stream(toArray()).filter(isCurrent).toArray();
            // Leaves slots for at least half as many new ids, so that the cost of an addition is constant on average.
            slots = new long[4 * Integer.highestOneBit(Math.max(1, kept.length * 3 / 2))];
            usedSlots = 0;
            size = 0;
            Arrays.stream(kept).forEach(this::insert);
        }
        insert(id);
        return true;
    }

    private void insert(long id) {
        slots[indexOf(id)] = id;
        usedSlots++;
        size++;
    }

    /** Removes an id, and returns whether it was present. */
    synchronized boolean remove(long id) {
        int index = indexOf(id);
        if (slots[index] != id) {
            return false;
        }
        slots[index] = REMOVED;
        size--;
        return true;
    }

    /** Returns the slot of an id, or the free slot for it. */
    private int indexOf(long id) {
        int mask = slots.length - 1;
        // Fibonacci hashing, because consecutive ids would form one long run.
        int index = (int) ((id * 0x9E3779B97F4A7C15L) >>> 32) & mask;
        while (slots[index] != FREE && slots[index] != id) {
            index = (index + 1) & mask;
        }
        return index;
    }

    synchronized int size() {
        return size;
    }

    synchronized long[] toArray() {
        return Arrays.stream(slots).filter(id -> id > 0).toArray();
    }
}
