package io.murmur.storage.sstable;

import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;
import org.mapdb.DBException;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;

/**
 * Searches the nodes of a MapDB B-tree for one key, without decoding them. It is a serializer because a read-only store
 * has no other raw access. Not thread-safe.
 *
 * <p>A node consists of its flags and key count, the id of its right sibling, its keys, and its children or values. Its
 * first and last key are the bounds of its range, except at the edges of the tree. Keys and inline values are stored as
 * their count, and then the length and bytes of each.
 */
final class NodeSearch implements Serializer<Long> {

    /** The next node once the search has ended. */
    static final long NO_NODE = -1;

    private static final int LAST_KEY_HAS_VALUE = 1;
    private static final int RIGHT_EDGE = 2;
    private static final int LEFT_EDGE = 4;
    private static final int DIRECTORY = 8;
    private static final int FLAG_BITS = 4;

    /** Exceeds the height of any tree. Only a corrupt link leads to more nodes. */
    private static final int MAX_VISITS = 64;

    private static final int BUFFER_BYTES = 32 << 10;
    private static final ThreadLocal<byte[]> BUFFER = ThreadLocal.withInitial(() -> new byte[BUFFER_BYTES]);

    private final BTreeMap<byte[], byte[]> tree;
    private final byte[] key;
    private byte @Nullable [] value;
    private int visits;

    NodeSearch(BTreeMap<byte[], byte[]> tree, byte[] key) {
        this.tree = tree;
        this.key = key;
    }

    /** Returns the id of the root node. Performs blocking I/O. */
    long root() {
        return read(tree.getRootRecidRecid(), Serializer.RECID);
    }

    /** Searches a node, and returns the next node to search, or {@link #NO_NODE}. Performs blocking I/O. */
    long visit(long node) {
        check(++visits <= MAX_VISITS, "is part of a cycle");
        return read(node, this);
    }

    /** Returns the key's value, or null if no visited node has it. */
    byte @Nullable [] value() {
        return value;
    }

    private <T> T read(long recordId, Serializer<T> serializer) {
        return Objects.requireNonNull(tree.getStore().get(recordId, serializer), "a record of the B-tree is missing");
    }

    @Override
    public Long deserialize(DataInput2 stored, int available) throws IOException {
        // A bulk copy overlaps the CPU cache misses, which a search in the mapped file would take one at a time.
        byte[] node = available <= BUFFER_BYTES ? BUFFER.get() : new byte[available];
        stored.readFully(node, 0, available);
        DataInput2.ByteArray in = new DataInput2.ByteArray(node);
        long next = search(in);
        check(in.pos <= available, "is truncated");
        return next;
    }

    private long search(DataInput2.ByteArray in) throws IOException {
        int header = DataIO.parity1Get(in.unpackInt()) >>> 1;
        int keys = header >>> FLAG_BITS;
        if (keys == 0) {
            return NO_NODE;
        }
        long sibling = (header & RIGHT_EDGE) == 0 ? in.unpackLong() : NO_NODE;
        int found = searchKeys(in, keys);
        int position = found >= 0 ? found : -found - 1;
        if (position == keys && sibling != NO_NODE) {
            return sibling;
        }
        int index = (header & LEFT_EDGE) == 0 ? position - 1 : position;
        check(index >= 0, "starts after the searched key");
        if ((header & DIRECTORY) != 0) {
            in.unpackLongSkip(index);
            return in.unpackLong();
        }
        int values = keys - 2 + Integer.bitCount(header & (LEFT_EDGE | RIGHT_EDGE | LAST_KEY_HAS_VALUE));
        if (found >= 0 && index < values) {
            value = readValue(in, values, index);
        }
        return NO_NODE;
    }

    @Override
    public void serialize(DataOutput2 out, Long node) {
        throw new UnsupportedOperationException("an SSTable is immutable");
    }

    /** Returns the same as {@link Arrays#binarySearch}, and leaves the input after the last key. */
    private int searchKeys(DataInput2.ByteArray in, int count) throws IOException {
        checkCount(in, count);
        for (int index = 0; index < count; index++) {
            int length = in.unpackInt();
            int order = Arrays.compareUnsigned(in.internalByteArray(), in.pos, in.pos + length, key, 0, key.length);
            in.skipBytes(length);
            if (order >= 0) {
                skip(in, count - index - 1);
                return order == 0 ? index : -index - 1;
            }
        }
        return -count - 1;
    }

    private byte[] readValue(DataInput2.ByteArray in, int count, int index) throws IOException {
        if (!tree.getValueInline()) {
            return read(Serializer.RECID.valueArrayBinaryGet(in, count, index), Serializer.BYTE_ARRAY);
        }
        checkCount(in, count);
        skip(in, index);
        int length = in.unpackInt();
        check(length <= in.internalByteArray().length, "has an oversized value");
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }

    private static void checkCount(DataInput2.ByteArray in, int expected) throws IOException {
        check(in.unpackInt() == expected, "has the wrong number of entries");
    }

    private static void check(boolean isValid, String problem) {
        if (!isValid) {
            throw new DBException.DataCorruption("a node of the B-tree " + problem);
        }
    }

    private static void skip(DataInput2.ByteArray in, int arrays) throws IOException {
        for (int left = arrays; left > 0; left--) {
            in.skipBytes(in.unpackInt());
        }
    }
}
