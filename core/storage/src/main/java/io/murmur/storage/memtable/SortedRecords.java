package io.murmur.storage.memtable;

import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.storage.cell.PackedCells;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Stores one slot's records in key order. They are split into chunks, so that insertion stays cheap however many keys
 * share the slot. One thread seeks and modifies, and others may iterate once it is frozen.
 */
final class SortedRecords {

    private static final int INITIAL_CAPACITY = 4;
    private static final int MAX_CHUNK_SIZE = 256;

    private final PackedCells records;

    /** A chunk is never empty unless it is the only one. */
    private @Nullable Object[][] chunks = {new Object[INITIAL_CAPACITY]};

    private int[] lengths = {0};
    private int chunkCount = 1;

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
        chunk = chunkOf(key);
        int low = 0;
        int high = lengths[chunk];
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = records.compareKeys(at(chunk, middle), key);
            if (order == 0) {
                index = middle;
                return at(chunk, middle);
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

    /** Returns the last chunk whose first key is not greater than {@code key}, or else the first chunk. */
    private int chunkOf(Key key) {
        int low = 0;
        int high = chunkCount - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (records.compareKeys(at(middle, 0), key) <= 0) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    private Object at(int chunkIndex, int position) {
        Object record = chunks[chunkIndex][position];
        if (record == null) {
            throw Invariants.fail("a memtable chunk is missing a record");
        }
        return record;
    }

    /** Replaces the record found by the last {@link #seek}. */
    void replace(Object record) {
        chunks[chunk][index] = record;
    }

    /** Inserts the record of a key which the last {@link #seek} has not found. */
    void insert(Object record) {
        if (lengths[chunk] == chunks[chunk].length) {
            growOrSplit();
        }
        @Nullable Object[] into = chunks[chunk];
        System.arraycopy(into, index, into, index + 1, lengths[chunk] - index);
        into[index] = record;
        lengths[chunk]++;
    }

    private void growOrSplit() {
        int length = lengths[chunk];
        if (length < MAX_CHUNK_SIZE) {
            chunks[chunk] = Arrays.copyOf(chunks[chunk], 2 * length);
            return;
        }
        if (chunkCount == chunks.length) {
            chunks = Arrays.copyOf(chunks, 2 * chunkCount);
            lengths = Arrays.copyOf(lengths, 2 * chunkCount);
        }
        System.arraycopy(chunks, chunk + 1, chunks, chunk + 2, chunkCount - chunk - 1);
        System.arraycopy(lengths, chunk + 1, lengths, chunk + 2, chunkCount - chunk - 1);
        chunkCount++;
        int kept = length / 2;
        @Nullable Object[] upper = new Object[MAX_CHUNK_SIZE];
        System.arraycopy(chunks[chunk], kept, upper, 0, length - kept);
        Arrays.fill(chunks[chunk], kept, length, null);
        chunks[chunk + 1] = upper;
        lengths[chunk + 1] = length - kept;
        lengths[chunk] = kept;
        if (index > kept) {
            chunk++;
            index -= kept;
        }
    }

    /** Returns all records in key order. */
    Iterator<Object> all() {
        return new RecordIterator(0, 0);
    }

    /** Returns the records whose keys are greater than {@code key}. */
    Iterator<Object> after(Key key) {
        boolean isPresent = seek(key) != null;
        return new RecordIterator(chunk, isPresent ? index + 1 : index);
    }

    private final class RecordIterator implements Iterator<Object> {
        private int chunkIndex;
        private int position;

        RecordIterator(int chunkIndex, int position) {
            this.chunkIndex = chunkIndex;
            this.position = position;
        }

        @Override
        public boolean hasNext() {
            while (chunkIndex < chunkCount && position == lengths[chunkIndex]) {
                chunkIndex++;
                position = 0;
            }
            return chunkIndex < chunkCount;
        }

        @Override
        public Object next() {
            if (!hasNext()) {
                throw new NoSuchElementException();
            }
            return at(chunkIndex, position++);
        }
    }
}
