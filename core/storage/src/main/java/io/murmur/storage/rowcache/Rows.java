package io.murmur.storage.rowcache;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.spi.AccessCounters;
import io.murmur.storage.cell.PackedCells;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Stores the {@link PackedCells} records of a {@link RowCache} and their use counts as rows in {@link Slabs}. A record
 * too large for a row stays on the heap, with a placeholder row in the queue. Confined to the shard's thread.
 */
final class Rows implements RowCacheIndex.Keys {

    /** Flag of a row that is in the main queue. */
    static final int IN_MAIN = 1 << 3;

    /** Flag of a row that is {@linkplain AccessCounters.AccessCount#isPromoted promoted}. */
    static final int PROMOTED = 1 << 4;

    private static final int USES_MASK = 7;

    private static final int ON_HEAP = 1 << 5;

    /** Approximate index overhead per row. */
    private static final int INDEX_BYTES = 8;

    /** Approximate overhead per entry of {@link #onHeap}. */
    private static final int ENTRY_BYTES = 56;

    private final PackedCells records;
    private final Slabs slabs = new Slabs();
    private final Map<Integer, Object> onHeap = new HashMap<>();

    /** Buffer for the record being read or written. */
    private final byte[] buffer = new byte[Slabs.MAX_CONTENT_BYTES];

    /** The row currently in the buffer, so that matching its key and decoding it need only one copy. */
    private int bufferedRow = Slabs.NONE;

    Rows(PackedCells records) {
        this.records = records;
    }

    /** A FIFO queue of rows, including superseded ones. */
    final class Queue {

        private final Slabs.Fifo fifo = slabs.new Fifo();
        private long bytes;
        private long supersededBytes;

        /** Appends a row and returns its address, or {@link Slabs#NONE} if it would exceed {@code maxBytes}. */
        int add(Key key, Cell cell, int flags, long maxBytes) {
            int length = PackedCells.packedLength(key, cell);
            if (length >= 0 && length <= buffer.length && pack(key, cell)) {
                return INDEX_BYTES + Slabs.bytesFor(length) > maxBytes ? Slabs.NONE : add(buffer, length, flags);
            }
            Object record = records.of(key, cell);
            return weightOnHeap(record) > maxBytes ? Slabs.NONE : add(record, 0, flags | ON_HEAP);
        }

        /** Appends a copy of a row and returns its address. */
        int addCopy(int row, int flags) {
            return add(record(row), slabs.capacity(row), flags | (slabs.flags(row) & ON_HEAP));
        }

        private int add(Object record, int length, int flags) {
            int row = fifo.add(length, flags);
            if (hasFlag(row, ON_HEAP)) {
                onHeap.put(row, record);
            } else {
                slabs.write(row, buffer);
                bufferedRow = row;
            }
            bytes += weight(row);
            return row;
        }

        int first() {
            return fifo.first();
        }

        void removeFirst(boolean isSuperseded) {
            int row = first();
            bytes -= weight(row);
            supersededBytes -= isSuperseded ? weight(row) : 0;
            if (hasFlag(row, ON_HEAP)) {
                onHeap.remove(row);
            }
            fifo.removeFirst();
        }

        long bytes() {
            return bytes;
        }

        /** Records that a row of this queue has left the index. */
        void markSuperseded(int row) {

            supersededBytes += weight(row);
        }

        long supersededBytes() {
            return supersededBytes;
        }
    }

    private long weight(int row) {
        return hasFlag(row, ON_HEAP) ? weightOnHeap(record(row)) : INDEX_BYTES + slabs.bytes(row);
    }

    private static long weightOnHeap(Object record) {
        return (long) INDEX_BYTES + ENTRY_BYTES + PackedCells.weightBytes(record);
    }

    private boolean pack(Key key, Cell cell) {
        bufferedRow = Slabs.NONE;
        return records.pack(buffer, key, cell);
    }

    /** Returns a row's record, which is valid until another row is read or written. */
    Object record(int row) {
        if (hasFlag(row, ON_HEAP)) {
            return Objects.requireNonNull(onHeap.get(row));
        }
        if (bufferedRow != row) {
            slabs.read(row, buffer);
            bufferedRow = row;
        }
        return buffer;
    }

    /** Prefetches rows into the CPU cache. See {@link Slabs#prefetch}. */
    int prefetch(int[] rows) {
        return slabs.prefetch(rows);
    }

    @Override
    public int prefetchKey(int row) {
        return slabs.prefetchHead(row);
    }

    /** Overwrites a row in place if the key's new cell has a similar length, and returns whether it did. */
    boolean overwrite(int row, Key key, Cell cell) {
        int length = PackedCells.packedLength(key, cell);
        int capacity = slabs.capacity(row);
        // Up to a quarter may be wasted, so that small changes in length need no new row.
        if (hasFlag(row, ON_HEAP) || length > capacity || length < capacity - capacity / 4) {
            return false;
        }
        // Renewing an unchanged value so that it survives eviction does not count as a use.
        int uses = PackedCells.hasValue((byte[]) record(row), cell) ? 0 : uses(row);
        if (!pack(key, cell)) {
            return false;
        }
        slabs.write(row, buffer);
        setUses(row, uses, true);
        return true;
    }

    @Override
    public boolean hasKey(int row, Key key) {
        return records.hasKey(record(row), key);
    }

    @Override
    public int hash(int row) {
        if (hasFlag(row, ON_HEAP)) {
            return records.hash(record(row));
        }
        // Copy only the header and the key, so that the CPU need not fetch the value.
        bufferedRow = Slabs.NONE;
        slabs.read(row, buffer, PackedCells.BODY_AT);
        slabs.read(row, buffer, PackedCells.keyEnd(buffer));
        return records.hash(buffer);
    }

    int flags(int row) {
        return slabs.flags(row);
    }

    boolean hasFlag(int row, int flag) {
        return (slabs.flags(row) & flag) != 0;
    }

    int uses(int row) {
        return slabs.flags(row) & USES_MASK;
    }

    /** Counts a use, up to {@link AccessCounters#MAX_USES}. */
    void recordUse(int row) {
        if (uses(row) < AccessCounters.MAX_USES) {
            slabs.setFlags(row, slabs.flags(row) + 1);
        }
    }

    void setUses(int row, int uses, boolean isPromoted) {
        slabs.setFlags(row, (slabs.flags(row) & ~(USES_MASK | PROMOTED)) | uses | (isPromoted ? PROMOTED : 0));
    }
}
