package io.murmur.storage.compaction;

import io.murmur.cluster.Storage.Entry;
import io.murmur.cluster.Storage.ReadOutcome;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.model.Slots;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableCaches;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Versions up to which each cache has been cleared, by slot: what the {@link ClearMark}s say that this replica holds. Cells up to there are hidden
 * from the moment on at which their mark is durable, and dropped by flushes and compactions.
 *
 * <p>In memory, made from the log and from what tables tell of their marks ({@link SsTableCaches}). Safe from any thread; marks of one slot are
 * taken by one thread.
 */
public final class Clears {

    /** By cache; replaced when another one is cleared for the first time. */
    private volatile Map<String, AtomicReferenceArray<@Nullable Bound>> byCache = Map.of();

    /**
     * A bound of some slots.
     *
     * @param mark the greatest cell that is held under the mark's key
     * @param found what stands for all that is hidden; nothing when the mark itself was buried
     */
    private record Bound(Cell mark, ReadOutcome.Found found) {
        static Bound of(Cell mark) {
            return new Bound(
                    mark,
                    mark instanceof Cell.Live
                            ? new ReadOutcome.Found(new Cell.Tombstone(mark.version()))
                            : ReadOutcome.Found.NOTHING);
        }
    }

    /**
     * Takes a mark in.
     *
     * @return whether that changes what is hidden
     */
    public boolean take(Key key, Cell mark) {
        String cache = ClearMark.cacheOf(key.cache());
        AtomicReferenceArray<@Nullable Bound> bounds = boundsOf(cache);
        Bound bound = Bound.of(mark);
        boolean isNew = false;
        for (int slot = key.slot(); slot <= ClearMark.lastSlot(key); slot++) {
            Bound former = bounds.get(slot);
            if (former == null || Cell.compare(mark, former.mark) > 0) {
                bounds.set(slot, bound);
                isNew = true;
            }
        }
        return isNew;
    }

    private synchronized AtomicReferenceArray<@Nullable Bound> boundsOf(String cache) {
        AtomicReferenceArray<@Nullable Bound> known = byCache.get(cache);
        if (known != null) {
            return known;
        }
        AtomicReferenceArray<@Nullable Bound> fresh = new AtomicReferenceArray<>(Slots.COUNT);
        Map<String, AtomicReferenceArray<@Nullable Bound>> more = new HashMap<>(byCache);
        more.put(cache, fresh);
        byCache = Map.copyOf(more);
        return fresh;
    }

    /** Returns what a read finds of a key that holds nothing above the bound: a tombstone of the bound's version, or nothing when there is none. */
    public ReadOutcome.Found of(Key key) {
        AtomicReferenceArray<@Nullable Bound> bounds = byCache.get(key.cache());
        Bound bound = bounds == null ? null : bounds.get(key.slot());
        return bound == null ? ReadOutcome.Found.NOTHING : bound.found;
    }

    /** Returns whether the cell is not above the bound, and so is not there any more. */
    public boolean hides(Key key, Cell cell) {
        Cell bound = of(key).cell();
        return bound != null && !cell.version().isAfter(bound.version());
    }

    public boolean hides(Entry entry) {
        return hides(entry.key(), entry.cell());
    }

    /** Returns whether all cells of a table are hidden, as far as its facts tell; of marks, whether greater ones are held. */
    boolean hidesAll(SsTable.Facts table) {
        return !table.caches().shares().isEmpty()
                && table.caches().marks().stream().allMatch(this::isSuperseded)
                && table.caches().shares().stream()
                        .filter(share -> share.cache().equals(ClearMark.cacheOf(share.cache())))
                        .allMatch(share -> hiddenSlots(share, table) == slotsOf(table));
    }

    private boolean isSuperseded(Entry mark) {
        AtomicReferenceArray<@Nullable Bound> bounds =
                byCache.get(ClearMark.cacheOf(mark.key().cache()));
        Bound bound = bounds == null ? null : bounds.get(mark.key().slot());
        return bound != null && Cell.compare(bound.mark, mark.cell()) > 0;
    }

    private static int slotsOf(SsTable.Facts table) {
        return table.lastSlot() - table.firstSlot() + 1;
    }

    /** Returns in how many of a table's slots all cells of a cache are hidden. */
    private int hiddenSlots(SsTableCaches.Share share, SsTable.Facts table) {
        AtomicReferenceArray<@Nullable Bound> bounds = byCache.get(share.cache());
        int hidden = 0;
        for (int slot = table.firstSlot(); bounds != null && slot <= table.lastSlot(); slot++) {
            Bound bound = bounds.get(slot);
            Cell cleared = bound == null ? null : bound.found.cell();
            boolean isHidden = cleared != null
                    && Long.compareUnsigned(
                                    share.greatestTimestamp(), cleared.version().timestamp())
                            < 0;
            hidden += isHidden ? 1 : 0;
        }
        return hidden;
    }

    /** Returns about how many of a table's cells are hidden: as if each cache had as many in every slot. */
    long countIn(SsTable.Facts table) {
        return table.caches().shares().stream()
                .mapToLong(share -> share.entries() * hiddenSlots(share, table) / slotsOf(table))
                .sum();
    }
}
