package io.murmur.storage.memtable;

import com.google.common.collect.Iterators;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The records of a {@link Memtable}, by slot. Changed by one thread; others may go through it when it does not change any more.
 *
 * <p>A slot's newest records are in the order of their arrival, beside the hashes of their keys: so a look-up sees no record but its own, where a binary search would miss the
 * processor's cache with each step. They are sorted when somebody goes through them. Only a slot with more than {@link #MAX_UNSORTED} has {@link SortedRecords} as well.
 */
final class MemtableIndex {
    /** So many hashes a look-up compares at most. A memtable of the usual size has fewer records in a slot. */
    static final int MAX_UNSORTED = 63;

    private static final int FIRST_LENGTH = 8;
    private static final int[] NO_HASHES = {0};
    private static final Object[] NO_RECORDS = new Object[1];

    private final PackedCells records;

    /** Of each slot: how many records are unsorted, and from place 1 on their hashes. */
    private final int[][] hashes = new int[Slots.COUNT][];

    /** Of each slot: those records, in the places of their hashes. */
    private final Object[][] unsorted = new Object[Slots.COUNT][];

    private final @Nullable SortedRecords[] sorted = new SortedRecords[Slots.COUNT];

    /** What was touched, by any thread: else the compiler would see that it is not needed. */
    long touched;

    MemtableIndex(PackedCells records) {
        this.records = records;
        Arrays.fill(hashes, NO_HASHES);
        Arrays.fill(unsorted, NO_RECORDS);
    }

    /** Returns the record of a key; null when there is none. */
    @Nullable
    Object get(Key key) {
        int place = placeOf(key);
        if (place > 0) {
            return unsorted[key.slot()][place];
        }
        SortedRecords older = sorted[key.slot()];
        return older == null ? null : older.seek(key);
    }

    /** Returns the place of a key among the unsorted, or 0. */
    private int placeOf(Key key) {
        int place = nextAlike(key, 0);
        while (place > 0 && !records.isOf(unsorted[key.slot()][place], key)) {
            place = nextAlike(key, place);
        }
        return place;
    }

    /** Returns the first place behind another that has the hash of a key, or 0. */
    private int nextAlike(Key key, int behind) {
        int[] own = hashes[key.slot()];
        for (int place = behind + 1; place <= own[0]; place++) {
            if (own[place] == key.hashCode()) {
                return place;
            }
        }
        return 0;
    }

    /** Adds the record of a key that has none. */
    void add(Key key, Object record) {
        int slot = key.slot();
        if (hashes[slot][0] == MAX_UNSORTED) {
            sort(slot);
        }
        int place = hashes[slot][0] + 1;
        if (place == hashes[slot].length) {
            int length = Math.max(FIRST_LENGTH, 2 * place);
            hashes[slot] = Arrays.copyOf(hashes[slot], length);
            unsorted[slot] = Arrays.copyOf(unsorted[slot], length);
        }
        hashes[slot][0] = place;
        hashes[slot][place] = key.hashCode();
        unsorted[slot][place] = record;
    }

    private void sort(int slot) {
        SortedRecords older = sorted[slot];
        if (older == null) {
            older = new SortedRecords(records);
            sorted[slot] = older;
        }
        for (Object record : unsortedOf(slot)) {
            older.seek(records.key(record));
            older.insert(record);
        }
        hashes[slot] = NO_HASHES;
        unsorted[slot] = NO_RECORDS;
    }

    private List<Object> unsortedOf(int slot) {
        return Arrays.asList(unsorted[slot]).subList(1, hashes[slot][0] + 1);
    }

    /** Puts another record in the place of the one that a key has. */
    void replace(Key key, Object record) {
        int place = placeOf(key);
        if (place > 0) {
            unsorted[key.slot()][place] = record;
        } else {
            SortedRecords older = Objects.requireNonNull(sorted[key.slot()]);
            older.seek(key);
            older.replace(record);
        }
    }

    /** Prefetches the records of these keys into the CPU cache. */
    void expect(List<Key> keys) {
        int[] slots = new int[keys.size()];
        for (int i = 0; i < slots.length; i++) {
            slots[i] = keys.get(i).slot();
        }
        long sum = 0;
        for (int slot : slots) {
            sum += hashes[slot][0] + unsorted[slot].length;
        }
        Object[] alike = new Object[slots.length];
        for (int i = 0; i < slots.length; i++) {
            alike[i] = unsorted[slots[i]][nextAlike(keys.get(i), 0)];
        }
        for (Object record : alike) {
            sum += PackedCells.touch(record);
        }
        touched += sum;
    }

    /** Returns the records of a slot in the order of their keys: all, or those behind a key of that slot. */
    Iterator<Object> inOrder(int slot, @Nullable Key after) {
        SortedRecords older = sorted[slot];
        if (older == null && hashes[slot][0] == 0) {
            return Collections.emptyIterator();
        }
        List<Object> newer = new ArrayList<>(unsortedOf(slot));
        for (Object record : newer) {
            touched += PackedCells.touch(record);
        }
        if (after != null) {
            newer.removeIf(record -> records.compareKeys(record, after) <= 0);
        }
        newer.sort(records::compareRecords);
        return older == null
                ? newer.iterator()
                : Iterators.mergeSorted(
                        List.of(newer.iterator(), after == null ? older.all() : older.behind(after)),
                        records::compareRecords);
    }
}
