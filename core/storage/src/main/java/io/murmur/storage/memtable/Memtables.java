package io.murmur.storage.memtable;

import com.google.common.collect.Comparators;
import io.murmur.model.Cell;
import io.murmur.model.Invariants;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Version;
import io.murmur.spi.Deadline;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.cell.PackedCells;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds a shard's active memtable, and the frozen ones that are waiting to be flushed. Confined to the shard's thread.
 */
public final class Memtables {

    private final PackedCells records;

    /** The frozen memtables, oldest first, and then the active one. */
    private final List<Memtable> all = new ArrayList<>();

    private long flushCount;
    private Runnable beforeFreeze = () -> {};

    public Memtables(PackedCells records) {
        this.records = records;
        all.add(new Memtable(records));
    }

    /** Returns the key's newest cell in any memtable, or null. */
    public @Nullable Cell get(Key key) {
        return mergeWithFrozen(key, all.getLast().merge(key, null));
    }

    /** Returns the version bound of the key's newest cell, or {@link Version#ZERO} if there is none. */
    public Version versionBound(Key key) {
        Version highest = Version.ZERO;
        for (Memtable memtable : all) {
            highest = Comparators.max(highest, memtable.versionBound(key));
        }
        return highest;
    }

    /** Loads the records of these keys into the CPU cache before the keys are written. */
    public void prefetch(List<Key> keys) {
        all.forEach(memtable -> memtable.prefetch(keys));
    }

    /** Writes a cell to the active memtable, and returns the key's newest cell in any memtable. */
    public Cell write(Key key, Cell cell, long segment) {
        return Objects.requireNonNull(mergeWithFrozen(key, all.getLast().write(key, cell, segment)));
    }

    private @Nullable Cell mergeWithFrozen(Key key, @Nullable Cell active) {
        Cell merged = active;
        for (int index = 0; index < frozen(); index++) {
            merged = all.get(index).merge(key, merged);
        }
        return merged;
    }

    /** Merges a sorted page with the needed entries of the memtables; see {@link Memtable#mergeWith}. */
    public List<KeyedCell> mergeWith(
            List<KeyedCell> page,
            @Nullable String cache,
            SlotSet slots,
            @Nullable Key after,
            int limit,
            BiPredicate<Key, Cell> isNeeded) {
        List<KeyedCell> merged = page;
        for (Memtable memtable : all) {
            merged = memtable.mergeWith(merged, cache, slots, after, limit, isNeeded);
        }
        return merged;
    }

    /** Passes the deadlines of the slots {@code firstSlot..lastSlot} in an index to an action, in any order. */
    public void forEachDeadline(String index, int firstSlot, int lastSlot, Consumer<Deadline> action) {
        all.forEach(memtable -> memtable.forEachDeadline(index, firstSlot, lastSlot, action));
    }

    public long activeBytes() {
        return all.getLast().bytes();
    }

    /** Returns whether the active memtable has a write from a log segment older than the given one. */
    public boolean activeIsOlderThan(long segment) {
        return all.getLast().oldestSegment() < segment;
    }

    /** Registers a callback that runs just before the active memtable is frozen. */
    public void beforeFreeze(Runnable callback) {
        beforeFreeze = callback;
    }

    public void freeze() {
        beforeFreeze.run();
        all.add(new Memtable(records));
    }

    public int frozen() {
        return all.size() - 1;
    }

    public @Nullable Memtable oldestFrozen() {
        return frozen() == 0 ? null : all.getFirst();
    }

    /** Removes the oldest frozen memtable, which has been flushed. */
    public void drop(Memtable memtable) {
        Invariants.check(memtable.equals(oldestFrozen()), "a memtable was flushed twice or out of order");
        all.removeFirst();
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
        long oldest = Long.MAX_VALUE;
        for (Memtable memtable : all) {
            oldest = Math.min(oldest, memtable.oldestSegment());
        }
        return oldest;
    }

    /** Returns a lower bound on the deletion times of all tombstones and expiring cells. */
    public long minDeletionTime() {
        return all.stream().mapToLong(Memtable::minDeletionTime).min().orElseThrow();
    }

    public long bytes() {
        long bytes = 0;
        for (Memtable memtable : all) {
            bytes += memtable.bytes();
        }
        return bytes;
    }
}
