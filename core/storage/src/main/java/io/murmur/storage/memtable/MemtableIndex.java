package io.murmur.storage.memtable;

import com.google.common.collect.Iterators;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.storage.cell.OccupiedSlots;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the records of a {@link Memtable} by slot. One thread modifies it, and others may iterate once it is frozen.
 *
 * <p>A slot's newest records are stored in arrival order, next to their key hashes. A lookup thus reads only the
 * matching record, whereas a binary search would miss the CPU cache at every step. These records are sorted on
 * iteration. A slot with more than {@link #MAX_UNSORTED} records also has {@link SortedRecords}.
 */
final class MemtableIndex {
    /** Maximum hashes that a lookup compares. A memtable of the default size has fewer records per slot. */
    static final int MAX_UNSORTED = 63;

    private static final int INITIAL_CAPACITY = 8;
    private static final int[] NO_HASHES = {0};
    private static final Object[] NO_RECORDS = new Object[1];
    private static final OccupiedSlots NO_SLOTS = new OccupiedSlots(0);

    // The arrays of an empty index. Copying them is faster than filling new ones.
    private static final int[][] EMPTY_HASHES =
            Collections.nCopies(Slots.COUNT, NO_HASHES).toArray(int[][]::new);
    private static final Object[][] EMPTY_UNSORTED =
            Collections.nCopies(Slots.COUNT, NO_RECORDS).toArray(Object[][]::new);

    private final PackedCells records;
    private final Comparator<Object> byKey;

    /** Per slot: the number of unsorted records at index 0, followed by their hashes. */
    private final int[][] hashes = EMPTY_HASHES.clone();

    /** Per slot: the unsorted records, at the same indexes as their hashes. */
    private final Object[][] unsorted = EMPTY_UNSORTED.clone();

    private final @Nullable SortedRecords[] sorted = new SortedRecords[Slots.COUNT];

    /** The slots that have records. */
    private final OccupiedSlots used = new OccupiedSlots(0);

    private final Map<String, OccupiedSlots> usedByCache = new HashMap<>();
    /** Accumulates prefetch results, so that the JIT compiler cannot eliminate the loads. Races are harmless. */
    long prefetchSink;

    /** The records being prefetched. */
    private final List<Object> matches = new ArrayList<>();

    MemtableIndex(PackedCells records) {
        this.records = records;
        this.byKey = records::compareRecords;
    }

    /** Returns the record of a key; null when there is none. */
    @Nullable
    Object get(Key key) {
        int index = indexOf(key);
        if (index > 0) {
            return unsorted[key.slot()][index];
        }
        SortedRecords older = sorted[key.slot()];
        return older == null ? null : older.seek(key);
    }

    /** Returns the index of a key among the unsorted records, or 0 if it is absent. */
    private int indexOf(Key key) {
        int index = nextHashMatch(key, 0);
        while (index > 0 && !records.hasKey(unsorted[key.slot()][index], key)) {
            index = nextHashMatch(key, index);
        }
        return index;
    }

    /** Returns the next index whose hash matches the key, or 0 if there is none. */
    private int nextHashMatch(Key key, int after) {
        int[] slotHashes = hashes[key.slot()];
        for (int index = after + 1; index <= slotHashes[0]; index++) {
            if (slotHashes[index] == key.hashCode()) {
                return index;
            }
        }
        return 0;
    }

    /** Adds the record of a key that has none. */
    void add(Key key, Object record) {
        int slot = key.slot();
        usedByCache.computeIfAbsent(key.cache(), cache -> new OccupiedSlots(0)).add(slot);
        if (hashes[slot][0] == MAX_UNSORTED) {
            sort(slot);
        }
        int index = hashes[slot][0] + 1;
        if (index == hashes[slot].length) {
            used.add(slot);
            int length = Math.max(INITIAL_CAPACITY, 2 * index);
            hashes[slot] = Arrays.copyOf(hashes[slot], length);
            unsorted[slot] = Arrays.copyOf(unsorted[slot], length);
        }
        hashes[slot][0] = index;
        hashes[slot][index] = key.hashCode();
        unsorted[slot][index] = record;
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

    private Object[] unsortedOf(int slot) {
        return Arrays.copyOfRange(unsorted[slot], 1, hashes[slot][0] + 1);
    }

    /** Replaces the existing record of a key. */
    void replace(Key key, Object record) {
        int index = indexOf(key);
        if (index > 0) {
            unsorted[key.slot()][index] = record;
        } else {
            SortedRecords older = Objects.requireNonNull(sorted[key.slot()]);
            older.seek(key);
            older.replace(record);
        }
    }

    /** Prefetches the records of these keys into the CPU cache. */
    void prefetch(List<Key> keys) {
        long sum = 0;
        for (int i = 0; i < keys.size(); i++) {
            int slot = keys.get(i).slot();
            sum += hashes[slot][0] + unsorted[slot].length;
        }
        for (int i = 0; i < keys.size(); i++) {
            matches.add(unsorted[keys.get(i).slot()][nextHashMatch(keys.get(i), 0)]);
        }
        for (Object record : matches) {
            sum += PackedCells.prefetch(record);
        }
        matches.clear();
        prefetchSink += sum;
    }

    /** Returns the slots that have records of a cache, or of any cache if it is null. */
    OccupiedSlots slotsOf(@Nullable String cache) {
        return cache == null ? used : usedByCache.getOrDefault(cache, NO_SLOTS);
    }

    /** Returns a slot's records in key order. */
    Iterator<Object> inOrder(int slot) {
        SortedRecords older = sorted[slot];
        return older == null ? sortNewer(slot) : Iterators.mergeSorted(List.of(sortNewer(slot), older.all()), byKey);
    }

    /** Like {@link #inOrder}, from the first record that matches a predicate. All later ones must match it too. */
    Iterator<Object> inOrderFrom(int slot, Predicate<Object> isWanted) {
        SortedRecords older = sorted[slot];
        Iterator<Object> newer = Iterators.filter(sortNewer(slot), isWanted::test);
        return older == null ? newer : Iterators.mergeSorted(List.of(newer, older.from(isWanted)), byKey);
    }

    private Iterator<Object> sortNewer(int slot) {
        Object[] newer = unsortedOf(slot);
        for (Object record : newer) {
            prefetchSink += PackedCells.prefetch(record);
        }
        Arrays.sort(newer, byKey);
        return Iterators.forArray(newer);
    }
}
