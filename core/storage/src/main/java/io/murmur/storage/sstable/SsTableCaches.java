package io.murmur.storage.sstable;

import io.murmur.cluster.Storage.KeyedCell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.cell.Timestamps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Per-cache statistics and the {@link RangeTombstone}s of an SSTable. They let startup load range tombstones without
 * reading data files, and let compaction find SSTables with many cleared cells.
 */
public record SsTableCaches(List<CacheSummary> summaries, List<KeyedCell> rangeTombstones) {

    /**
     * Statistics on the cells of one cache.
     *
     * @param greatestTimestamp highest version timestamp of these cells
     */
    public record CacheSummary(String cache, long entries, long greatestTimestamp) {}

    void write(WireWriter out) {
        out.writeInt(summaries.size());
        for (CacheSummary summary : summaries) {
            // The cache name is encoded as an empty key.
            CellCodec.writeKey(out, Key.of(summary.cache, ""));
            out.writeLong(summary.entries);
            out.writeLong(summary.greatestTimestamp);
        }
        out.writeInt(rangeTombstones.size());
        for (KeyedCell rangeTombstone : rangeTombstones) {
            CellCodec.writeKey(out, rangeTombstone.key());
            CellCodec.writeCell(out, rangeTombstone.cell());
        }
    }

    static SsTableCaches read(WireReader in) {
        List<CacheSummary> summaries = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            summaries.add(new CacheSummary(CellCodec.readKey(in).cache(), in.readLong(), in.readLong()));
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
        }

        void add(Key key, CellView cell) {
            Totals totals = byCache.computeIfAbsent(key.cache(), cache -> new Totals());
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
                    .forEach((cache, totals) ->
                            summaries.add(new CacheSummary(cache, totals.entries, totals.greatestTimestamp)));
            return new SsTableCaches(List.copyOf(summaries), List.copyOf(rangeTombstones));
        }
    }
}
