package io.murmur.storage.sstable;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.ExpiredStub;
import io.murmur.model.Key;
import io.murmur.model.KeySample;
import io.murmur.model.TypedValue;
import java.util.EnumMap;
import java.util.Map;
import org.mapdb.BTreeMap;
import org.mapdb.DB;
import org.mapdb.Serializer;

/**
 * Writes and opens an SSTable's additional B-trees, one for each {@link KeySample}. They have the sampled keys with empty
 * values, so that {@link io.murmur.cluster.Storage#scanKeys} reads a small part of the file. Not thread-safe.
 */
final class KeyTrees {

    /** A smaller SSTable is scanned as a whole. */
    private static final long MIN_TABLE_BYTES = 256 << 10;

    /** The leaves are scattered over the file, so each should be worth a disk read. */
    private static final int MAX_NODE_ENTRIES = 128;

    private static final KeySample[] SAMPLES = KeySample.values();
    private static final byte[] NO_BYTES = {};

    private final DB db;
    private final RowSerializer rows;
    private final SsTableWriter.SizeEstimate expected;

    /** Filled on demand, because an empty tree cannot be read. */
    private final Map<KeySample, DB.TreeMapSink<Object, Object>> sinks = new EnumMap<>(KeySample.class);

    KeyTrees(DB db, RowSerializer rows, SsTableWriter.SizeEstimate expected) {
        this.db = db;
        this.rows = rows;
        this.expected = expected;
    }

    /** Appends an entry to the trees that include its key. */
    void add(Key key, long hash, CellView cell) {
        Cell empty = null;
        for (KeySample sample : SAMPLES) {
            if (expected.bytes() >= MIN_TABLE_BYTES
                    && sample.includes(hash)
                    && (sample != KeySample.ALL || expected.hasLargeCells())) {
                empty = empty == null ? withoutValue(cell.toCell()) : empty;
                sinks.computeIfAbsent(sample, this::create).put(key, empty);
            }
        }
    }

    private DB.TreeMapSink<Object, Object> create(KeySample sample) {
        return db.treeMap(sample.name(), rows, rows)
                .maxNodeSize(MAX_NODE_ENTRIES)
                .createFromSink();
    }

    private static Cell withoutValue(Cell cell) {
        return cell instanceof Cell.Live live && !ExpiredStub.isStub(live)
                ? live.withValue(new TypedValue(live.kind(), NO_BYTES))
                : cell;
    }

    void finish() {
        sinks.values().forEach(DB.TreeMapSink::create);
    }

    /** Opens the smallest tree of a file that contains each sample. A sample is missing if only the main tree does. */
    static Map<KeySample, BTreeMap<byte[], byte[]>> open(DB db) {
        Map<KeySample, BTreeMap<byte[], byte[]>> trees = new EnumMap<>(KeySample.class);
        BTreeMap<byte[], byte[]> smallest = null;
        for (KeySample sample : SAMPLES) {
            if (db.exists(sample.name())) {
                smallest = db.treeMap(sample.name(), Serializer.BYTE_ARRAY, Serializer.BYTE_ARRAY)
                        .open();
            }
            if (smallest != null) {
                trees.put(sample, smallest);
            }
        }
        return trees;
    }
}
