package io.murmur.storage.memtable;

import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import io.murmur.model.Key;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Stores one slot's records in key order. They are split into chunks, so that insertion stays cheap however many keys
 * share the slot. One thread seeks and modifies, and others may iterate once it is frozen.
 */
final class SortedRecords {

    private static final int MAX_CHUNK_SIZE = 256;

    private final PackedCells records;

    /** A chunk is never empty unless it is the only one. */
    private final List<List<Object>> chunks = new ArrayList<>(List.of(new ArrayList<>()));

    /** Position of the key of the last {@link #seek}, or its insertion point. */
    private int chunk;

    private int index;

    /**
     * Creates an empty collection.
     *
     * @param records decodes and compares the keys of records
     */
    SortedRecords(PackedCells records) {
        this.records = records;
    }

    /** Moves the cursor to a key, and returns its record or null. */
    @Nullable
    Object seek(Key key) {
        return seek(record -> records.compareKeys(record, key));
    }

    /** Seeks with a function that is negative for the records before the target, and positive for those after it. */
    private @Nullable Object seek(ToIntFunction<Object> position) {
        chunk = chunkOf(position);
        int low = 0;
        List<Object> candidates = chunks.get(chunk);
        int high = candidates.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = position.applyAsInt(candidates.get(middle));
            if (order == 0) {
                index = middle;
                return candidates.get(middle);
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        index = low;
        return null;
    }

    /** Returns the last chunk whose first record is not after a position, or else the first chunk. */
    private int chunkOf(ToIntFunction<Object> position) {
        int low = 0;
        int high = chunks.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (position.applyAsInt(chunks.get(middle).getFirst()) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Replaces the record found by the last {@link #seek}. */
    void replace(Object record) {
        chunks.get(chunk).set(index, record);
    }

    /** Inserts the record of a key which the last {@link #seek} has not found. */
    void insert(Object record) {
        List<Object> into = chunks.get(chunk);
        into.add(index, record);
        if (into.size() > MAX_CHUNK_SIZE) {
            List<Object> upper = into.subList(MAX_CHUNK_SIZE / 2, into.size());
            chunks.add(chunk + 1, new ArrayList<>(upper));
            upper.clear();
        }
    }

    /** Returns all records in key order. */
    Iterator<Object> all() {
        return Iterables.concat(chunks).iterator();
    }

    /** Returns the records from the first one that matches a predicate, which all later ones must match too. */
    Iterator<Object> from(Predicate<Object> isWanted) {
        seek(record -> isWanted.test(record) ? 1 : -1);
        return Iterators.concat(
                chunks.get(chunk).listIterator(index),
                Iterables.concat(chunks.subList(chunk + 1, chunks.size())).iterator());
    }
}
