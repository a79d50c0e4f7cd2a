package io.murmur.storage.memtable;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.model.Cell;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Holds a shard's active memtable, and the frozen ones that are waiting to be flushed. Confined to the shard's thread.
 */
public final class Memtables {

    private final PackedCells records;
    private Memtable active;
    private final Deque<Memtable> frozen = new ArrayDeque<>();
    private long flushCount;

    public Memtables(PackedCells records) {
        this.records = records;
        this.active = new Memtable(records);
    }

    /** Returns the key's newest cell in any memtable, or null. */
    public @Nullable Cell get(Key key) {
        Cell cell = active.get(key);
        for (Memtable memtable : frozen) {
            cell = Cell.merge(cell, memtable.get(key));
        }
        return cell;
    }

    /** Loads the records of these keys into the CPU cache before the keys are written. */
    public void prefetch(List<Key> keys) {
        active.prefetch(keys);
        frozen.forEach(memtable -> memtable.prefetch(keys));
    }

    /** Writes a cell to the active memtable, and returns the key's newest cell in any memtable. */
    public Cell write(Key key, Cell cell, long segment) {
        Cell merged = active.write(key, cell, segment);
        if (frozen.isEmpty()) {
            return merged;
        }
        for (Memtable memtable : frozen) {
            Cell older = memtable.get(key);
            merged = older == null ? merged : Cell.mergePresent(merged, older);
        }
        return merged;
    }

    /** Merges a sorted page with the memtables' entries of some slots, and returns the first {@code limit} entries. */
    public List<KeyedCell> mergeWith(List<KeyedCell> page, SlotSet slots, @Nullable Key after, int limit) {
        List<KeyedCell> merged = active.mergeWith(page, slots, after, limit);
        for (Memtable memtable : frozen) {
            merged = memtable.mergeWith(merged, slots, after, limit);
        }
        return merged;
    }

    public long activeBytes() {
        return active.bytes();
    }

    /** Returns whether the active memtable has a write from a log segment older than the given one. */
    public boolean activeIsOlderThan(long segment) {
        return active.oldestSegment() < segment;
    }

    public void freeze() {
        frozen.addLast(active);
        active = new Memtable(records);
    }

    public int frozen() {
        return frozen.size();
    }

    public @Nullable Memtable oldestFrozen() {
        return frozen.peekFirst();
    }

    /** Removes the oldest frozen memtable, which has been flushed. */
    public void drop(Memtable memtable) {
        Invariants.check(memtable.equals(frozen.pollFirst()), "a memtable was flushed twice or out of order");
        flushCount++;
    }

    /**
     * Returns the number of flushed memtables. An SSTable read that overlaps a change of this number must be repeated.
     */
    public long flushCount() {
        return flushCount;
    }

    /** Returns the oldest log segment with an unflushed write, or {@code Long.MAX_VALUE} if there is none. */
    public long oldestSegment() {
        long oldest = active.oldestSegment();
        for (Memtable memtable : frozen) {
            oldest = Math.min(oldest, memtable.oldestSegment());
        }
        return oldest;
    }

    /** Returns a lower bound on the deletion times of all tombstones and expiring cells. */
    public long minDeletionTime() {
        long oldest = active.minDeletionTime();
        for (Memtable memtable : frozen) {
            oldest = Math.min(oldest, memtable.minDeletionTime());
        }
        return oldest;
    }

    public long bytes() {
        long bytes = active.bytes();
        for (Memtable memtable : frozen) {
            bytes += memtable.bytes();
        }
        return bytes;
    }
}
