package io.murmur.storage.sstable;

import io.murmur.cluster.Storage.Entry;
import io.murmur.model.Cell;
import io.murmur.model.ClearMark;
import io.murmur.model.Key;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.cell.Timestamps;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Caches that a table has cells of, and the {@link ClearMark}s among its cells: so that a start knows what is cleared without a look into the
 * tables, and that a table is known to be worth rewriting when its cells are cleared.
 */
public record SsTableCaches(List<Share> shares, List<Entry> marks) {

    /**
     * Cells of one cache.
     *
     * @param greatestTimestamp of all their versions
     */
    public record Share(String cache, long entries, long greatestTimestamp) {
        private Share with(Cell cell) {
            return new Share(
                    cache,
                    entries + 1,
                    Timestamps.max(greatestTimestamp, cell.version().timestamp()));
        }
    }

    byte[] toBytes() {
        WireWriter out = new WireWriter();
        out.writeInt(shares.size());
        for (Share share : shares) {
            // A cache's name as keys have it.
            CellCodec.writeKey(out, Key.of(share.cache, ""));
            out.writeLong(share.entries);
            out.writeLong(share.greatestTimestamp);
        }
        out.writeInt(marks.size());
        for (Entry mark : marks) {
            CellCodec.writeKey(out, mark.key());
            CellCodec.writeCell(out, mark.cell());
        }
        byte[] bytes = new byte[out.size()];
        System.arraycopy(out.array(), 0, bytes, 0, bytes.length);
        return bytes;
    }

    static SsTableCaches of(byte[] bytes) {
        WireReader in = new WireReader(bytes, 0, bytes.length);
        List<Share> shares = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            shares.add(new Share(CellCodec.readKey(in).cache(), in.readLong(), in.readLong()));
        }
        List<Entry> marks = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            Key key = CellCodec.readKey(in);
            marks.add(new Entry(key, CellCodec.readCell(in)));
        }
        return new SsTableCaches(List.copyOf(shares), List.copyOf(marks));
    }

    /** Counts as a table is written. */
    static final class Census {
        private final Map<String, Share> shares = new TreeMap<>();
        private final List<Entry> marks = new ArrayList<>();
        private Share last = new Share("", 0, 0);

        void add(Entry entry) {
            String cache = entry.key().cache();
            // Keys come in order, so it is mostly the cache of the one before.
            if (!cache.equals(last.cache)) {
                shares.put(last.cache, last);
                last = shares.getOrDefault(cache, new Share(cache, 0, 0));
            }
            last = last.with(entry.cell());
            if (ClearMark.isKey(entry.key())) {
                marks.add(entry);
            }
        }

        SsTableCaches caches() {
            shares.put(last.cache, last);
            shares.remove("");
            return new SsTableCaches(List.copyOf(shares.values()), List.copyOf(marks));
        }
    }
}
