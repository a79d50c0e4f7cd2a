package io.murmur.storage.rowcache;

import io.murmur.cluster.Uses;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.storage.cell.PackedCells;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Records of a {@link RowCache} ({@link PackedCells}), each with its uses, known by their addresses in {@link Slabs}. A record that is too long for a row stays on the heap, and
 * its row keeps its place in the queue. On the shard's thread.
 */
final class Rows implements RowCacheIndex.Keys {

    /** Flag of a row that is in the main queue. */
    static final int IN_MAIN = 1 << 3;

    /** Flag of a row that is {@linkplain Uses.Used#isPromoted promoted}. */
    static final int PROMOTED = 1 << 4;

    private static final int USES_MASK = 7;
    private static final int ON_HEAP = 1 << 5;

    /** Of a row in the index, about. */
    private static final int INDEX_BYTES = 8;

    /** Of an entry in {@link #onHeap}, about. */
    private static final int ENTRY_BYTES = 56;

    private final PackedCells records;
    private final Slabs slabs = new Slabs();
    private final Map<Integer, Object> onHeap = new HashMap<>();

    /** The record that is being read or written. */
    private final byte[] copy = new byte[Slabs.MAX_CONTENT_BYTES];

    /** Whose record that is: a row is read once to be found and to be answered with. */
    private int copied = Slabs.NONE;

    Rows(PackedCells records) {
        this.records = records;
    }

    /** Rows in the order in which they came, those included whose key has another row by now. */
    final class Queue {

        private final Slabs.Fifo fifo = slabs.new Fifo();
        private long bytes;

        /** Returns a new last row; {@link Slabs#NONE} when it would take more than so many bytes. */
        int add(Key key, Cell cell, int flags, long maxBytes) {
            int length = PackedCells.packedLength(key, cell);
            if (length >= 0 && length <= copy.length && pack(key, cell)) {
                return INDEX_BYTES + Slabs.bytesFor(length) > maxBytes ? Slabs.NONE : add(copy, length, flags);
            }
            Object record = records.of(key, cell);
            return weightOnHeap(record) > maxBytes ? Slabs.NONE : add(record, 0, flags | ON_HEAP);
        }

        /** Returns a new last row with the record of another row. */
        int addCopy(int row, int flags) {
            return add(record(row), slabs.room(row), flags | (slabs.flags(row) & ON_HEAP));
        }

        private int add(Object record, int length, int flags) {
            int row = fifo.add(length, flags);
            if (has(row, ON_HEAP)) {
                onHeap.put(row, record);
            } else {
                slabs.write(row, copy);
                copied = row;
            }
            bytes += weight(row);
            return row;
        }

        int first() {
            return fifo.first();
        }

        void removeFirst() {
            int row = first();
            bytes -= weight(row);
            if (has(row, ON_HEAP)) {
                onHeap.remove(row);
            }
            fifo.removeFirst();
        }

        long bytes() {
            return bytes;
        }
    }

    private long weight(int row) {
        return has(row, ON_HEAP) ? weightOnHeap(record(row)) : INDEX_BYTES + slabs.bytes(row);
    }

    private static long weightOnHeap(Object record) {
        return (long) INDEX_BYTES + ENTRY_BYTES + PackedCells.weightBytes(record);
    }

    private boolean pack(Key key, Cell cell) {
        copied = Slabs.NONE;
        return records.pack(copy, key, cell);
    }

    /** Returns a row's record, which holds until another row is read or written. */
    Object record(int row) {
        if (has(row, ON_HEAP)) {
            return Objects.requireNonNull(onHeap.get(row));
        }
        if (copied != row) {
            slabs.read(row, copy);
            copied = row;
        }
        return copy;
    }

    /** Returns something that depends on short rows, so that the processor has them; see {@link Slabs#touch}. */
    int touch(int[] rows) {
        return slabs.touch(rows);
    }

    @Override
    public int touchKey(int row) {
        return slabs.touchHead(row);
    }

    /** Writes another cell of its key over a row, when it has just about the right length. */
    boolean overwrite(int row, Key key, Cell cell) {
        if (has(row, ON_HEAP) || !PackedCells.fits(PackedCells.packedLength(key, cell), slabs.room(row))) {
            return false;
        }
        // A value that is written anew, to outlive an eviction, has not been used by that.
        int uses = PackedCells.hasValue((byte[]) record(row), cell) ? 0 : uses(row);
        if (!pack(key, cell)) {
            return false;
        }
        slabs.write(row, copy);
        setUses(row, uses, true);
        return true;
    }

    @Override
    public boolean isOf(int row, Key key) {
        return records.isOf(record(row), key);
    }

    @Override
    public int hash(int row) {
        if (has(row, ON_HEAP)) {
            return records.hash(record(row));
        }
        // Without the value, most of which the processor then need not fetch.
        copied = Slabs.NONE;
        slabs.read(row, copy, PackedCells.BODY_AT);
        slabs.read(row, copy, PackedCells.keyEnd(copy));
        return records.hash(copy);
    }

    boolean has(int row, int flag) {
        return (slabs.flags(row) & flag) != 0;
    }

    int uses(int row) {
        return slabs.flags(row) & USES_MASK;
    }

    /** Counts a use, up to {@link Uses#MAX_USES}. */
    void use(int row) {
        if (uses(row) < Uses.MAX_USES) {
            slabs.setFlags(row, slabs.flags(row) + 1);
        }
    }

    void setUses(int row, int uses, boolean isPromoted) {
        slabs.setFlags(row, (slabs.flags(row) & ~(USES_MASK | PROMOTED)) | uses | (isPromoted ? PROMOTED : 0));
    }
}
