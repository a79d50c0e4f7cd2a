package io.murmur.storage.sstable;

import com.google.common.collect.Lists;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.cell.OccupiedSlots;
import io.murmur.storage.cell.Timestamps;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Per-cache statistics and the {@link RangeTombstone}s of an SSTable. They let startup load range tombstones without
 * reading data files, and let compaction find SSTables with many cleared cells.
 *
 * @param summaries in the order of their names
 */
public record SsTableCaches(List<CacheSummary> summaries, List<KeyedCell> rangeTombstones) {

    /**
     * Statistics on the cells of one cache.
     *
     * @param greatestTimestamp highest version timestamp of these cells
     * @param slots the slots of these cells; in format 7, all slots of the SSTable
     */
    public record CacheSummary(String cache, long entries, long greatestTimestamp, OccupiedSlots slots) {}

    /** Returns the statistics of a cache, or null if the SSTable has none of its cells. */
    @Nullable
    CacheSummary of(String cache) {
        int index = Collections.binarySearch(Lists.transform(summaries, CacheSummary::cache), cache);
        return index < 0 ? null : summaries.get(index);
    }

    void write(WireWriter out) {
        out.writeInt(summaries.size());
        for (CacheSummary summary : summaries) {
            // The cache name is encoded as an empty key.
            CellCodec.writeKey(out, Key.of(summary.cache, ""));
            out.writeLong(summary.entries);
            out.writeLong(summary.greatestTimestamp);
            summary.slots.write(out);
        }
        out.writeInt(rangeTombstones.size());
        for (KeyedCell rangeTombstone : rangeTombstones) {
            CellCodec.writeKey(out, rangeTombstone.key());
            CellCodec.writeCell(out, rangeTombstone.cell());
        }
    }

    static SsTableCaches read(WireReader in, Function<WireReader, OccupiedSlots> readSlots) {
        List<CacheSummary> summaries = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            summaries.add(
                    new CacheSummary(CellCodec.readKey(in).cache(), in.readLong(), in.readLong(), readSlots.apply(in)));
        }
        List<KeyedCell> rangeTombstones = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            Key key = CellCodec.readKey(in);
            rangeTombstones.add(new KeyedCell(key, CellCodec.readCell(in)));
        }
        return new SsTableCaches(List.copyOf(summaries), List.copyOf(rangeTombstones));
    }

    /** Collects the statistics while an SSTable is written. */
    static final class Builder {
        private final Map<String, Totals> byCache = new HashMap<>();
        private final List<KeyedCell> rangeTombstones = new ArrayList<>();

        private static final class Totals {
            private long entries;
            private long greatestTimestamp;
            private final OccupiedSlots slots;

            Totals(int firstSlot) {
                slots = new OccupiedSlots(firstSlot);
            }
        }

        void add(Key key, CellView cell) {
            Totals totals = byCache.computeIfAbsent(key.cache(), cache -> new Totals(key.slot()));
            totals.slots.add(key.slot());
            totals.entries++;
            totals.greatestTimestamp =
                    Timestamps.max(totals.greatestTimestamp, cell.version().timestamp());
            if (RangeTombstone.isKey(key)) {
                rangeTombstones.add(new KeyedCell(key, cell.toCell()));
            }
        }

        SsTableCaches build() {
            List<CacheSummary> summaries = new ArrayList<>();
            new TreeMap<>(byCache)
                    .forEach((cache, totals) -> summaries.add(
                            new CacheSummary(cache, totals.entries, totals.greatestTimestamp, totals.slots)));
            return new SsTableCaches(List.copyOf(summaries), List.copyOf(rangeTombstones));
        }
    }
}
