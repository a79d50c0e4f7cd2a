package io.murmur.storage.sstable;

import com.google.common.primitives.Ints;
import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Key;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.Deadline;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;
import org.mapdb.DB;
import org.mapdb.Serializer;

/**
 * Writes and reads the B-tree of an SSTable's {@link Deadline}s. Cells arrive in key order, so the tree consists of runs
 * that are sorted in memory. A run has a bounded size and covers few slots. Not thread-safe.
 *
 * <pre>
 *   entry:  run (group of slots, number), name of the index, a zero byte, time, key
 * </pre>
 */
final class DeadlineTree {

    private static final String NAME = "DEADLINES";
    private static final int MAX_NODE_ENTRIES = 128;
    private static final int SLOTS_PER_GROUP = 64;
    private static final int GROUP_SHIFT = 20;
    private static final int MAX_RUN_BYTES = 1 << 20;

    private final DB db;
    private final WireWriter entry = new WireWriter();
    private final List<byte[]> unsorted = new ArrayList<>();
    private int run;
    private int runBytes;

    /** Created on demand, because an empty tree cannot be read. */
    private DB.@Nullable TreeMapSink<byte[], Boolean> sink;

    DeadlineTree(DB db) {
        this.db = db;
    }

    /** Adds the deadlines of a cell, if it has any. Keys must be increasing. */
    void add(Key key, CellView cell) {
        add(key.cache(), key, cell);
        add(Deadline.CONTENTS, key, cell);
    }

    private void add(String index, Key key, CellView cell) {
        long atMillis = Deadline.timeIn(index, key, cell);
        if (atMillis == Cell.NEVER) {
            return;
        }
        if (firstRunOf(key.slot()) > run || runBytes > MAX_RUN_BYTES) {
            writeRun();
            run = Math.max(run + 1, firstRunOf(key.slot()));
        }
        unsorted.add(encode(entry, run, index, atMillis, key));
        runBytes += entry.size();
    }

    private static int firstRunOf(int slot) {
        return (slot / SLOTS_PER_GROUP) << GROUP_SHIFT;
    }

    private static byte[] encode(WireWriter out, int run, String index, long atMillis, Key key) {
        out.clear();
        out.writeInt(run);
        for (int i = 0; i < index.length(); i++) {
            out.writeByte(index.charAt(i));
        }
        out.writeByte(0);
        out.writeLong(atMillis);
        SsTableKey.write(out, key);
        return Arrays.copyOf(out.array(), out.size());
    }

    private void writeRun() {
        unsorted.sort(Arrays::compareUnsigned);
        for (byte[] each : unsorted) {
            if (sink == null) {
                sink = tree(db).maxNodeSize(MAX_NODE_ENTRIES).createFromSink();
            }
            sink.put(each, true);
        }
        unsorted.clear();
        runBytes = 0;
    }

    void finish() {
        writeRun();
        if (sink != null) {
            sink.create();
        }
    }

    private static DB.TreeMapMaker<byte[], Boolean> tree(DB db) {
        return db.treeMap(NAME, Serializer.BYTE_ARRAY_DELTA, Serializer.BOOLEAN);
    }

    /** Returns the tree of a file, or null if no cell has a deadline. */
    static @Nullable BTreeMap<byte[], Boolean> open(DB db) {
        return db.exists(NAME) ? tree(db).open() : null;
    }

    /**
     * Passes the deadlines after a position to a visitor, one run after another.
     *
     * @param visitor returns false to skip the later deadlines of the run
     */
    static void visit(
            BTreeMap<byte[], Boolean> tree,
            String index,
            SlotRange slots,
            Deadline after,
            Predicate<Deadline> visitor) {
        SsTableKey.Decoder keys = new SsTableKey.Decoder();
        int timeAt = Integer.BYTES + index.length() + 1;
        int endRun = firstRunOf(slots.last() + SLOTS_PER_GROUP);
        for (int run = nextRun(tree, firstRunOf(slots.first())); run < endRun; run = nextRun(tree, run + 1)) {
            byte[] from = encode(new WireWriter(), run, index, after.atMillis(), after.key());
            for (Iterator<byte[]> rest = tree.keyIterator(from, false, null, false); rest.hasNext(); ) {
                byte[] found = rest.next();
                if (Arrays.mismatch(from, found) < timeAt) {
                    break;
                }
                Key key = keys.keyOf(found, timeAt + Long.BYTES, found.length);
                if (slots.first() <= key.slot()
                        && key.slot() <= slots.last()
                        && !visitor.test(new Deadline(ByteBuffer.wrap(found).getLong(timeAt), key))) {
                    break;
                }
            }
        }
    }

    /** Returns the first run with at least this number, or {@link Integer#MAX_VALUE}. */
    private static int nextRun(BTreeMap<byte[], Boolean> tree, int run) {
        Iterator<byte[]> rest = tree.keyIterator(Ints.toByteArray(run), true, null, false);
        return rest.hasNext() ? Ints.fromByteArray(rest.next()) : Integer.MAX_VALUE;
    }
}
