package io.murmur.storage.memtable;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** A shard's memtables: the active one, which is written into, and the frozen ones, which wait to become tables. On its thread. */
public final class Memtables {

    private final PackedCells records;
    private Memtable active;
    private final Deque<Memtable> frozen = new ArrayDeque<>();
    private long drops;

    public Memtables(PackedCells records) {
        this.records = records;
        this.active = new Memtable(records);
    }

    /** The merge of what they hold for a key. */
    public @Nullable Cell get(Key key) {
        Cell cell = active.get(key);
        for (Memtable table : frozen) {
            cell = Cell.merge(cell, table.get(key));
        }
        return cell;
    }

    /** Prefetches the records of keys that are about to be written into the CPU cache. */
    public void expect(List<Key> keys) {
        active.expect(keys);
        frozen.forEach(table -> table.expect(keys));
    }

    /** Merges a cell into the active one, and returns its merge with what all hold. */
    public Cell write(Key key, Cell cell, long segment) {
        Cell merged = active.write(key, cell, segment);
        if (frozen.isEmpty()) {
            return merged;
        }
        for (Memtable table : frozen) {
            Cell older = table.get(key);
            merged = older == null ? merged : Cell.mergePresent(merged, older);
        }
        return merged;
    }

    /** The first entries of a range are enough: a page takes no more than its limit from any source. */
    public void joinFirst(SortedMap<Key, Cell> page, int firstSlot, int lastSlot, @Nullable Key after, int limit) {
        active.joinFirst(page, firstSlot, lastSlot, after, limit);
        frozen.forEach(table -> table.joinFirst(page, firstSlot, lastSlot, after, limit));
    }

    public long activeBytes() {
        return active.bytes();
    }

    /** Whether the active one holds a write from a log segment older than this. */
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

    /** Lets go of a frozen one that has become a table. */
    public void drop(Memtable table) {
        frozen.remove(table);
        drops++;
    }

    /** Grows when a memtable has become a table: whoever looked into the tables before has to look again. */
    public long drops() {
        return drops;
    }

    /** The oldest log segment that holds a write that is in no table yet; greater than any when there is none. */
    public long oldestSegment() {
        long oldest = active.oldestSegment();
        for (Memtable table : frozen) {
            oldest = Math.min(oldest, table.oldestSegment());
        }
        return oldest;
    }

    /** No cell is past a purge boundary that is not greater. */
    public long oldestDeath() {
        long oldest = active.oldestDeath();
        for (Memtable table : frozen) {
            oldest = Math.min(oldest, table.oldestDeath());
        }
        return oldest;
    }

    public long bytes() {
        long bytes = active.bytes();
        for (Memtable table : frozen) {
            bytes += table.bytes();
        }
        return bytes;
    }
}
