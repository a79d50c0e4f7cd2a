package io.murmur.storage.sstable;

import com.google.common.collect.AbstractIterator;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.SlotSet;
import io.murmur.model.Slots;
import io.murmur.model.Version;
import java.util.Iterator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the entries of one cache in some slots of an SSTable. Seeks past each long run of other entries, and
 * returns a tombstone with {@link Version#ZERO} for one of their keys. The work for each returned entry is therefore
 * bounded. Not thread-safe.
 */
final class CacheIterator extends AbstractIterator<SsTable.LazyEntry> {

    /** A seek costs about as much as skipping this many entries. */
    static final int MAX_SKIPPED = 64;

    private final SsTable table;
    private final Function<byte[], Iterator<SsTable.LazyEntry>> seek;
    private final String cache;
    private final SlotSet slots;
    private Iterator<SsTable.LazyEntry> entries;

    CacheIterator(
            SsTable table,
            Function<byte[], Iterator<SsTable.LazyEntry>> seek,
            String cache,
            SlotSet slots,
            byte[] from) {
        this.table = table;
        this.seek = seek;
        this.cache = cache;
        this.slots = slots;
        this.entries = seek.apply(from);
    }

    @Override
    protected SsTable.@Nullable LazyEntry computeNext() {
        for (int skipped = 0; entries.hasNext(); skipped++) {
            SsTable.LazyEntry entry = entries.next();
            Key key = entry.key();
            if (key.cache().equals(cache) && slots.contains(key.slot())) {
                return entry;
            }
            int nextSlot = slots.next(key.cache().compareTo(cache) < 0 ? key.slot() : key.slot() + 1);
            if (nextSlot == Slots.COUNT) {
                break;
            }
            if (skipped == MAX_SKIPPED) {
                entries = seek.apply(SsTableKey.startOf(nextSlot, cache));
                return new SsTable.LazyEntry(table, key, () -> new Cell.Tombstone(Version.ZERO));
            }
        }
        return endOfData();
    }
}
