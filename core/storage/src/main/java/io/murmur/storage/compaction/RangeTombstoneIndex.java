package io.murmur.storage.compaction;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import io.murmur.spi.RangeTombstones;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.spi.Storage.ReadOutcome;
import io.murmur.storage.sstable.SsTable;
import io.murmur.storage.sstable.SsTableCaches;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Tracks, per cache and slot, the version up to which this replica's {@link RangeTombstone}s have cleared it. Cells up
 * to that version are hidden as soon as the range tombstone is durable, and dropped by flushes and compactions.
 *
 * <p>Rebuilt in memory at startup from the commit log and SSTable metadata ({@link SsTableCaches}). Thread-safe,
 * provided that only one thread adds the range tombstones of a given slot.
 */
public final class RangeTombstoneIndex implements RangeTombstones {

    /** Copy-on-write map, replaced when a cache is cleared for the first time. */
    private volatile Map<String, AtomicReferenceArray<@Nullable Bound>> byCache = Map.of();

    /**
     * The range tombstone in effect for a range of slots.
     *
     * @param rangeTombstone the newest cell stored under the range tombstone's key
     * @param found the read result for hidden cells; empty if the range tombstone itself was deleted
     */
    private record Bound(Cell rangeTombstone, ReadOutcome.Found found) {
        static Bound of(Cell rangeTombstone) {
            return new Bound(
                    rangeTombstone,
                    rangeTombstone instanceof Cell.Live
                            ? new ReadOutcome.Found(new Cell.Tombstone(rangeTombstone.version()))
                            : ReadOutcome.Found.NOTHING);
        }
    }

    /**
     * Adds a range tombstone.
     *
     * @return whether it is the newest range tombstone for any of its slots
     */
    public boolean add(Key key, Cell rangeTombstone) {
        String cache = RangeTombstone.cacheOf(key.cache());
        AtomicReferenceArray<@Nullable Bound> bounds = boundsOf(cache);
        Bound bound = Bound.of(rangeTombstone);
        boolean isNew = false;
        for (int slot = key.slot(); slot <= RangeTombstone.lastSlot(key); slot++) {
            Bound previous = bounds.get(slot);
            if (previous == null || Cell.compare(rangeTombstone, previous.rangeTombstone) > 0) {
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
        Map<String, AtomicReferenceArray<@Nullable Bound>> copy = new HashMap<>(byCache);
        copy.put(cache, fresh);
        byCache = Map.copyOf(copy);
        return fresh;
    }

    /**
     * Returns the read result for a cleared key: a tombstone with the range tombstone's version, or an empty result if
     * there is no range tombstone.
     */
    public ReadOutcome.Found of(Key key) {
        return of(key.cache(), key.slot());
    }

    private ReadOutcome.Found of(String cache, int slot) {
        AtomicReferenceArray<@Nullable Bound> bounds = byCache.get(cache);
        Bound bound = bounds == null ? null : bounds.get(slot);
        return bound == null ? ReadOutcome.Found.NOTHING : bound.found;
    }

    @Override
    public @Nullable Version clearedUpTo(String cache, int slot) {
        Cell bound = of(cache, slot).cell();
        return bound == null ? null : bound.version();
    }

    /** Returns whether a range tombstone hides the cell. */
    public boolean hides(Key key, CellView cell) {
        return hides(key, cell.version());
    }

    boolean hides(Key key, Version version) {
        Cell bound = of(key).cell();
        return bound != null && !version.isAfter(bound.version());
    }

    public boolean hides(KeyedCell entry) {
        return hides(entry.key(), entry.cell());
    }

    /**
     * Returns whether an SSTable's metadata proves that all its cells are cleared and all its range tombstones
     * superseded.
     */
    boolean hidesAll(SsTable.Stats table) {
        return !table.caches().summaries().isEmpty()
                && table.caches().rangeTombstones().stream().allMatch(this::isSuperseded)
                && table.caches().summaries().stream()
                        .filter(summary -> summary.cache().equals(RangeTombstone.cacheOf(summary.cache())))
                        .allMatch(summary -> hiddenSlots(summary, table) == slotCount(table));
    }

    private boolean isSuperseded(KeyedCell rangeTombstone) {
        AtomicReferenceArray<@Nullable Bound> bounds =
                byCache.get(RangeTombstone.cacheOf(rangeTombstone.key().cache()));
        Bound bound = bounds == null ? null : bounds.get(rangeTombstone.key().slot());
        return bound != null && Cell.compare(bound.rangeTombstone, rangeTombstone.cell()) > 0;
    }

    private static int slotCount(SsTable.Stats table) {
        return table.lastSlot() - table.firstSlot() + 1;
    }

    /** Returns the number of an SSTable's slots in which all cells of a cache are cleared. */
    private int hiddenSlots(SsTableCaches.CacheSummary summary, SsTable.Stats table) {
        AtomicReferenceArray<@Nullable Bound> bounds = byCache.get(summary.cache());
        int hidden = 0;
        for (int slot = table.firstSlot(); bounds != null && slot <= table.lastSlot(); slot++) {
            Bound bound = bounds.get(slot);
            Cell cleared = bound == null ? null : bound.found.cell();
            boolean isHidden = cleared != null
                    && Long.compareUnsigned(
                                    summary.greatestTimestamp(),
                                    cleared.version().timestamp())
                            < 0;
            hidden += isHidden ? 1 : 0;
        }
        return hidden;
    }

    /** Estimates the number of cleared cells in an SSTable, assuming an even distribution over slots. */
    long estimateCleared(SsTable.Stats table) {
        return table.caches().summaries().stream()
                .mapToLong(summary -> summary.entries() * hiddenSlots(summary, table) / slotCount(table))
                .sum();
    }
}
