package io.murmur.storage.memtable;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.spi.Deadline;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.cell.OccupiedSlots;
import io.murmur.storage.cell.PackedCells;
import io.murmur.storage.cell.TombstoneTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds a shard's writes since its last flush, and iterates them in key order. Only the shard's thread modifies it.
 * Once frozen, it is immutable and other threads may read it.
 *
 * <p>Each cell is one {@link PackedCells} record, and thus one object for the garbage collector.
 */
public final class Memtable {

    /** Approximate index overhead per record. */
    private static final int OVERHEAD_BYTES = 12;

    private final PackedCells records;
    private final MemtableIndex index;
    private int size;
    private long bytes;
    private int largestCellBytes;
    private long oldestSegment = Long.MAX_VALUE;
    private long minDeletionTime = TombstoneTimes.NEVER;

    Memtable(PackedCells records) {
        this.records = records;
        this.index = new MemtableIndex(records);
    }

    /** Merges the key's cell, if any, with another one. Does not decode a cell that is older. */
    @Nullable
    Cell merge(Key key, @Nullable Cell other) {
        Object record = index.get(key);
        return record == null || (other != null && records.compare(record, other) < 0)
                ? other
                : Cell.merge(other, records.cell(record));
    }

    /** Returns the version bound of the key's cell, or {@link Version#ZERO} if there is none. */
    Version versionBound(Key key) {
        Object record = index.get(key);
        return record == null ? Version.ZERO : records.versionBound(record);
    }

    /** Prefetches the records of these keys into the CPU cache. */
    void prefetch(List<Key> keys) {
        index.prefetch(keys);
    }

    /** Stores a cell unless the key has a newer one, and returns the resulting cell. */
    Cell write(Key key, Cell cell, long segment) {
        Object existing = index.get(key);
        if (existing == null) {
            Object record = records.of(key, cell);
            index.add(key, record);
            size++;
            bytes += weight(record);
        } else if (records.compare(existing, cell) >= 0) {
            return records.cell(existing);
        } else if (!records.overwrite(existing, key, cell)) {
            Object record = records.of(key, cell);
            index.replace(key, record);
            bytes += weight(record) - weight(existing);
        }
        largestCellBytes = Math.max(largestCellBytes, PackedCells.storedWeightBytes(cell));
        oldestSegment = Math.min(oldestSegment, segment);
        minDeletionTime = Math.min(minDeletionTime, TombstoneTimes.deletionTimeOf(cell));
        return cell;
    }

    private static long weight(Object record) {
        return (long) OVERHEAD_BYTES + PackedCells.weightBytes(record);
    }

    public int size() {
        return size;
    }

    /** Returns the approximate memory size. */
    public long bytes() {
        return bytes;
    }

    /** Returns an upper bound on the size of any cell. */
    public int largestCellBytes() {
        return largestCellBytes;
    }

    /** Returns the oldest log segment with a write in this memtable, or {@code Long.MAX_VALUE} if it is empty. */
    long oldestSegment() {
        return oldestSegment;
    }

    /** Returns a lower bound on the deletion times of all tombstones and expiring cells. */
    long minDeletionTime() {
        return minDeletionTime;
    }

    /** Receives the entries of a memtable. A view is valid until the memtable is modified. */
    public interface Visitor {
        void visit(Key key, CellView cell) throws IOException;
    }

    /** Visits all entries in key order, without copying their values. */
    public void forEach(Visitor visitor) throws IOException {
        OccupiedSlots used = index.slotsOf(null);
        for (int slot = used.next(SlotSet.ALL, 0); slot < Slots.COUNT; slot = used.next(SlotSet.ALL, slot + 1)) {
            for (Iterator<Object> rest = index.inOrder(slot); rest.hasNext(); ) {
                Object record = rest.next();
                visitor.visit(records.key(record), records.view(record));
            }
        }
    }

    /** Passes the deadline of each cell of the slots {@code firstSlot..lastSlot} in an index to an action. */
    void forEachDeadline(String name, int firstSlot, int lastSlot, Consumer<Deadline> action) {
        OccupiedSlots used = index.slotsOf(null);
        SlotSet slots = SlotSet.range(firstSlot, lastSlot);
        for (int slot = used.next(slots, 0); slot < Slots.COUNT; slot = used.next(slots, slot + 1)) {
            index.inOrder(slot).forEachRemaining(record -> {
                Key key = records.key(record);
                long atMillis = Deadline.timeIn(name, key, records.view(record));
                if (atMillis != Cell.NEVER) {
                    action.accept(new Deadline(atMillis, key));
                }
            });
        }
    }

    /**
     * Merges a page with this memtable's entries of some slots, and returns the first {@code limit} entries.
     *
     * @param page entries of the same slots, in key order
     * @param cache the only cache whose entries are merged, or null for all
     * @param after the exclusive start key, or null to start at the first key
     * @param isNeeded selects the entries to add to the page
     */
    List<KeyedCell> mergeWith(
            List<KeyedCell> page,
            @Nullable String cache,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            BiPredicate<Key, Cell> isNeeded) {
        OccupiedSlots used = index.slotsOf(cache);
        List<KeyedCell> merged = new ArrayList<>();
        int next = 0;
        for (int slot = used.next(slots, after == null ? 0 : after.slot());
                slot < Slots.COUNT && merged.size() < limit;
                slot = used.next(slots, slot + 1)) {
            Key afterInSlot = after == null || after.slot() < slot ? null : after;
            Iterator<Object> rest = index.inOrderFrom(
                    slot,
                    record -> (cache == null || records.cacheOf(record).compareTo(cache) >= 0)
                            && (afterInSlot == null || records.compareKeys(record, afterInSlot) > 0));
            while (rest.hasNext() && merged.size() < limit) {
                Object record = rest.next();
                if (cache != null && !records.cacheOf(record).equals(cache)) {
                    break;
                }
                Key key = records.key(record);
                Cell cell = records.cell(record);
                while (next < page.size() && page.get(next).key().compareTo(key) < 0) {
                    merged.add(page.get(next++));
                }
                if (next < page.size() && page.get(next).key().equals(key)) {
                    merged.add(new KeyedCell(
                            key, Cell.mergePresent(page.get(next++).cell(), cell)));
                } else if (isNeeded.test(key, cell)) {
                    merged.add(new KeyedCell(key, cell));
                }
            }
        }
        merged.addAll(page.subList(next, page.size()));
        return merged.size() > limit ? merged.subList(0, limit) : merged;
    }
}
