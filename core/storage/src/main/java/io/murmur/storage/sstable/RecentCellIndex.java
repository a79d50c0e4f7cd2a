package io.murmur.storage.sstable;

import com.google.common.collect.AbstractIterator;
import com.google.common.primitives.Longs;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.model.RangeTombstone;
import io.murmur.storage.sstable.SsTable.LazyEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;
import org.mapdb.DB;
import org.mapdb.Serializer;

/**
 * The B-tree that lists the keys of an SSTable's newest cells, with the times of their versions. A compaction mixes new
 * cells with old ones, and this tree lets an incremental repair find the new ones without reading the others.
 * Thread-safe.
 *
 * @param sinceMillis the tree lists all range tombstones, and all cells from this time on, in epoch milliseconds
 */
public record RecentCellIndex(BTreeMap<byte[], byte[]> tree, long sinceMillis) {

    /** The listed share of the cells. Looking up more than that would take longer than scanning all. */
    private static final double SHARE = 1.0 / 8;

    private static final int MAX_NODE_ENTRIES = 128;
    private static final String TREE = "RECENT";
    private static final String SINCE = "RECENT_SINCE";

    /** Returns the time from which a merge of these SSTables lists its cells, or empty if they are too small. */
    public static OptionalLong sinceMillisFor(List<SsTable> inputs) {
        NavigableMap<Long, Long> bytesByTime = new TreeMap<>();
        int points = 0;
        for (SsTable input : inputs) {
            CellSample sample = input.stats().sample();
            points += sample.points().size();
            sample.points()
                    .forEach(point -> bytesByTime.merge(point.version().wallMillis(), sample.strideBytes(), Long::sum));
        }
        if (points * SHARE < 1) {
            return OptionalLong.empty();
        }
        double remainingBytes = SHARE * SsTable.cellBytes(inputs);
        while (bytesByTime.lastEntry().getValue() <= remainingBytes) {
            remainingBytes -= bytesByTime.pollLastEntry().getValue();
        }
        return OptionalLong.of(bytesByTime.lastKey() + 1);
    }

    /** Returns the tree of a file, or null if it has none. */
    static @Nullable RecentCellIndex open(DB db) {
        return db.exists(TREE)
                ? new RecentCellIndex(
                        db.treeMap(TREE, Serializer.BYTE_ARRAY, Serializer.BYTE_ARRAY)
                                .open(),
                        db.atomicLong(SINCE).open().get())
                : null;
    }

    /**
     * Iterates over the range tombstones and the cells from a time on, from an encoded key to the end of a slot.
     *
     * @param fromMillis at least {@link #sinceMillis}
     * @param onRead receives the size of each row of the tree that is read
     */
    Iterator<LazyEntry> iterate(SsTable table, long fromMillis, byte[] from, int lastSlot, LongConsumer onRead) {
        RowCursor cursor = new RowCursor(tree, new byte[0]);
        SsTableKey.Decoder keys = new SsTableKey.Decoder();
        return new AbstractIterator<>() {
            private boolean isStarted;

            @Override
            protected @Nullable LazyEntry computeNext() {
                try {
                    while (isStarted ? cursor.next() : cursor.seek(cursor.root(), from)) {
                        isStarted = true;
                        Key key = cursor.key(keys);
                        if (key.slot() > lastSlot) {
                            break;
                        }
                        onRead.accept(key.bytes().length + Long.BYTES);
                        if (cursor.value().readLong() >= fromMillis) {
                            return new LazyEntry(table, key, () -> cellOf(table, key));
                        }
                    }
                    return endOfData();
                } catch (IOException | RuntimeException e) {
                    throw new UncheckedIOException(SsTable.toIoException(table.number(), e));
                }
            }
        };
    }

    private static Cell cellOf(SsTable table, Key key) {
        try {
            return table.getListed(key);
        } catch (IOException | RuntimeException e) {
            throw new UncheckedIOException(SsTable.toIoException(table.number(), e));
        }
    }

    /** Writes the tree. Not thread-safe. */
    static final class Writer {
        private final DB db;
        private final RowSerializer rows;
        private final long sinceMillis;

        /** Created on demand, because an empty tree cannot be read. */
        private DB.@Nullable TreeMapSink<Object, Object> sink;

        Writer(DB db, RowSerializer rows, long sinceMillis) {
            this.db = db;
            this.rows = rows;
            this.sinceMillis = sinceMillis;
        }

        /** Appends a key if its cell is recent. Keys must be increasing. */
        void add(Key key, CellView cell) {
            long millis =
                    RangeTombstone.isKey(key) ? Long.MAX_VALUE : cell.version().wallMillis();
            if (millis >= sinceMillis) {
                if (sink == null) {
                    sink = db.treeMap(TREE, rows, rows)
                            .maxNodeSize(MAX_NODE_ENTRIES)
                            .createFromSink();
                }
                sink.put(key, Longs.toByteArray(millis));
            }
        }

        void finish() {
            if (sink != null) {
                sink.create();
                db.atomicLong(SINCE, sinceMillis).create();
            }
        }
    }
}
