package io.murmur.storage.sstable;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Comparators;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the entries of one cache in some slots of an SSTable. Seeks past the slots in which the cache has no
 * cells, and past each long run of other entries. After such a run, it returns a tombstone with {@link Version#ZERO} for
 * one of their keys. The work for each returned entry is therefore bounded. Not thread-safe.
 */
final class CacheIterator extends AbstractIterator<SsTable.LazyEntry> {

    /** A seek costs about as much as skipping this many entries. */
    static final int MAX_SKIPPED = 64;

    private final SsTable table;
    private final Function<byte[], Iterator<SsTable.LazyEntry>> seek;
    private final SsTableCaches.CacheSummary cache;
    private final SlotSet slots;

    /** The number of slots that have about {@link #MAX_SKIPPED} entries. */
    private final long maxSkippedSlots;

    private Iterator<SsTable.LazyEntry> entries;

    /**
     * Creates an iterator.
     *
     * @param from the encoded key to start at, inclusive
     */
    CacheIterator(
            SsTable table,
            Function<byte[], Iterator<SsTable.LazyEntry>> seek,
            SsTableCaches.CacheSummary cache,
            SlotSet slots,
            byte[] from) {
        this.table = table;
        this.seek = seek;
        this.cache = cache;
        this.slots = slots;
        SsTable.Stats stats = table.stats();
        this.maxSkippedSlots = Math.ceilDiv(MAX_SKIPPED * (stats.lastSlot() - stats.firstSlot() + 1L), stats.entries());
        int firstSlot = cache.slots().next(slots, SsTableKey.slotOf(from));
        this.entries = firstSlot == Slots.COUNT
                ? Collections.emptyIterator()
                : seek.apply(Comparators.max(from, startOf(firstSlot), Arrays::compareUnsigned));
    }

    @Override
    protected SsTable.@Nullable LazyEntry computeNext() {
        for (int skipped = 0; entries.hasNext(); skipped++) {
            SsTable.LazyEntry entry = entries.next();
            Key key = entry.key();
            int order = key.cache().compareTo(cache.cache());
            if (order == 0 && slots.contains(key.slot())) {
                return entry;
            }
            int nextSlot = cache.slots().next(slots, order < 0 ? key.slot() : key.slot() + 1);
            if (nextSlot == Slots.COUNT) {
                break;
            }
            if (skipped == MAX_SKIPPED || nextSlot - key.slot() > maxSkippedSlots) {
                entries = seek.apply(startOf(nextSlot));
            }
            if (skipped == MAX_SKIPPED) {
                return new SsTable.LazyEntry(table, key, () -> new Cell.Tombstone(Version.ZERO));
            }
        }
        return endOfData();
    }

    private byte[] startOf(int slot) {
        return SsTableKey.startOf(slot, cache.cache());
    }
}
