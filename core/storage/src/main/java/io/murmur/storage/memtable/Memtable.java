package io.murmur.storage.memtable;

import com.google.common.collect.Iterators;
import io.murmur.cluster.Storage.Entry;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.cell.TombstoneTimes;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes of a shard since its last flush, in key order. Changed by the shard's thread alone; once frozen it is not changed any more and
 * its entries may be read by others.
 *
 * <p>Each cell is one record ({@link PackedCells}), and so one object for a collection to copy.
 */
public final class Memtable {

    /** Of a record's place and hash, about. */
    private static final int OVERHEAD_BYTES = 12;

    private final PackedCells records;
    private final MemtableIndex index;
    private int size;
    private long bytes;
    private int largestCellBytes;
    private long oldestSegment = Long.MAX_VALUE;
    private long oldestDeath = TombstoneTimes.NEVER;

    Memtable(PackedCells records) {
        this.records = records;
        this.index = new MemtableIndex(records);
    }

    @Nullable
    Cell get(Key key) {
        Object record = index.get(key);
        return record == null ? null : records.cell(record);
    }

    /** Prefetches the records of these keys into the CPU cache. */
    void expect(List<Key> keys) {
        index.expect(keys);
    }

    /** Merges a cell into a key and returns what is held now. */
    Cell write(Key key, Cell cell, long segment) {
        Object held = index.get(key);
        if (held == null) {
            Object record = records.of(key, cell);
            index.add(key, record);
            size++;
            bytes += weight(record);
        } else if (records.compare(held, cell) >= 0) {
            return records.cell(held);
        } else if (!records.overwrite(held, key, cell)) {
            Object record = records.of(key, cell);
            index.replace(key, record);
            bytes += weight(record) - weight(held);
        }
        largestCellBytes = Math.max(largestCellBytes, cell.weightBytes());
        oldestSegment = Math.min(oldestSegment, segment);
        oldestDeath = Math.min(oldestDeath, TombstoneTimes.momentOf(cell));
        return cell;
    }

    private static long weight(Object record) {
        return (long) OVERHEAD_BYTES + PackedCells.weightBytes(record);
    }

    public int size() {
        return size;
    }

    /** Of memory, about. */
    long bytes() {
        return bytes;
    }

    /** No cell in here is larger. */
    public int largestCellBytes() {
        return largestCellBytes;
    }

    /** The oldest log segment that holds a write that is in here; greater than any when empty. */
    long oldestSegment() {
        return oldestSegment;
    }

    /** No cell in here is past a purge boundary that is not greater. */
    long oldestDeath() {
        return oldestDeath;
    }

    /** All entries in key order. */
    public Iterator<Entry> entries() {
        Iterator<Iterator<Object>> slots = IntStream.range(0, Slots.COUNT)
                .mapToObj(slot -> index.inOrder(slot, null))
                .iterator();
        return Iterators.transform(
                Iterators.concat(slots), record -> new Entry(records.key(record), records.cell(record)));
    }

    /** Merges the first entries of a range of slots, behind a key if there is one, into a page: at most so many. */
    void joinFirst(SortedMap<Key, Cell> page, int firstSlot, int lastSlot, @Nullable Key after, int limit) {
        int first = after == null ? firstSlot : Math.max(firstSlot, after.slot());
        int taken = 0;
        for (int number = first; number <= lastSlot; number++) {
            Iterator<Object> rest = index.inOrder(number, after == null || after.slot() < number ? null : after);
            while (rest.hasNext()) {
                if (taken == limit) {
                    return;
                }
                Object record = rest.next();
                page.merge(records.key(record), records.cell(record), Cell::mergePresent);
                taken++;
            }
        }
    }
}
