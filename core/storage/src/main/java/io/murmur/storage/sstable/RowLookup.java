package io.murmur.storage.sstable;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import java.io.IOException;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;
import org.mapdb.BTreeMapJava;
import org.mapdb.DBException;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;
import org.mapdb.serializer.SerializerByteArray;

/**
 * Finds single rows in the B-tree of an SSTable. {@link BTreeMap#get} would copy all keys and values of each node from
 * the root down. This class skips the upper levels, compares keys in place, and copies only the row. Thread-safe.
 */
final class RowLookup {

    /** MapDB's result for the next node once the search has ended. */
    private static final long NO_NODE = -1;

    private static final int SLOTS_PER_RANGE = 4;

    private final BTreeMap<byte[], byte[]> tree;

    /** For each range of slots, the deepest node that leads to all its keys, or 0 before its first lookup. */
    private final AtomicLongArray startNodes = new AtomicLongArray(Slots.COUNT / SLOTS_PER_RANGE);

    RowLookup(BTreeMap<byte[], byte[]> tree) {
        this.tree = tree;
    }

    BTreeMap<byte[], byte[]> tree() {
        return tree;
    }

    /** Returns the row of a key, or null. Performs blocking I/O. */
    byte @Nullable [] find(Key key) {
        InPlaceArrays arrays = new InPlaceArrays();
        NodeSearch search = arrays.searchFor(SsTableKey.of(key));
        long node = startNode(key.slot() / SLOTS_PER_RANGE);
        while (node != NO_NODE) {
            node = read(node, search);
        }
        return arrays.row;
    }

    private long startNode(int range) {
        long node = startNodes.get(range);
        if (node == 0) {
            NodeSearch start = new InPlaceArrays().searchFor(SsTableKey.startOf(range * SLOTS_PER_RANGE));
            NodeSearch end = new InPlaceArrays().searchFor(SsTableKey.startOf((range + 1) * SLOTS_PER_RANGE));
            long next = read(tree.getRootRecidRecid(), Serializer.RECID);
            do {
                node = next;
                next = read(node, start);
            } while (next != NO_NODE && next == read(node, end));
            startNodes.set(range, node);
        }
        return node;
    }

    private <T> T read(long recordId, Serializer<T> serializer) {
        return Objects.requireNonNull(tree.getStore().get(recordId, serializer), "a record of the B-tree is missing");
    }

    /** Searches a node instead of decoding it, and returns the next node. A read-only store has no other raw access. */
    private record NodeSearch(BTreeMapJava.BinaryGet<byte[], byte[]> search) implements Serializer<Long> {
        @Override
        public Long deserialize(DataInput2 in, int available) throws IOException {
            return search.get(in, available);
        }

        @Override
        public void serialize(DataOutput2 out, Long node) {
            throw new UnsupportedOperationException("an SSTable is immutable");
        }
    }

    /** Reads the keys or rows of a node, which are stored as their count, and then the length and bytes of each. */
    private final class InPlaceArrays extends SerializerByteArray {
        /** The row that was found, which MapDB's search does not expose. */
        private byte @Nullable [] row;

        NodeSearch searchFor(byte[] key) {
            return new NodeSearch(new BTreeMapJava.BinaryGet<>(this, this, this, key));
        }

        /** Returns the same as {@link java.util.Arrays#binarySearch}, and leaves the input after the last key. */
        @Override
        @SuppressWarnings("rawtypes") // MapDB declares the raw type.
        public int valueArrayBinarySearch(byte[] key, DataInput2 in, int count, Comparator ignored) throws IOException {
            checkCount(in, count);
            for (int index = 0; index < count; index++) {
                int order = compareNext(in, key);
                if (order >= 0) {
                    skip(in, count - index - 1);
                    return order == 0 ? index : -index - 1;
                }
            }
            return -count - 1;
        }

        @Override
        public byte[] valueArrayBinaryGet(DataInput2 in, int count, int index) throws IOException {
            if (tree.getValueInline()) {
                checkCount(in, count);
                skip(in, index);
                row = deserialize(in, -1);
            } else {
                row = read(Serializer.RECID.valueArrayBinaryGet(in, count, index), Serializer.BYTE_ARRAY);
            }
            return row;
        }
    }

    private static void checkCount(DataInput2 in, int expected) throws IOException {
        if (in.unpackInt() != expected) {
            throw new DBException.DataCorruption("a node of the B-tree has the wrong number of entries");
        }
    }

    /** Consumes the next array, and compares it with a key as unsigned bytes. */
    private static int compareNext(DataInput2 in, byte[] key) throws IOException {
        int length = in.unpackInt();
        int common = Math.min(length, key.length);
        int order = 0;
        int at = 0;
        while (order == 0 && at < common) {
            order = Byte.compareUnsigned(in.readByte(), key[at++]);
        }
        in.skipBytes(length - at);
        return order == 0 ? length - key.length : order;
    }

    private static void skip(DataInput2 in, int arrays) throws IOException {
        for (int left = arrays; left > 0; left--) {
            in.skipBytes(in.unpackInt());
        }
    }
}
