package io.murmur.storage.sstable;

import io.murmur.model.Key;
import io.murmur.protocol.wire.WireReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import org.mapdb.BTreeMap;
import org.mapdb.DBException;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;

/**
 * Finds and iterates the rows of a MapDB B-tree without decoding its nodes. It is a serializer because a read-only
 * store has no other raw access. Performs blocking I/O, and may throw any runtime exception for a corrupt file. Not
 * thread-safe.
 *
 * <p>A node consists of its flags and key count, the id of its right sibling, its keys, and its children or values. Its
 * first and last key are the bounds of its range, except at the edges of the tree. Keys and inline values are stored as
 * their count, and then the length and bytes of each.
 */
final class RowCursor implements Serializer<RowCursor> {

    /** Stands for the child of a leaf, and for the sibling of the last node. */
    static final long NO_NODE = -1;

    private static final int LAST_KEY_HAS_VALUE = 1;
    private static final int RIGHT_EDGE = 2;
    private static final int LEFT_EDGE = 4;
    private static final int DIRECTORY = 8;
    private static final int FLAG_BITS = 4;

    /** Exceeds the height of any tree. Only a corrupt link leads to more nodes. */
    private static final int MAX_VISITS = 64;

    private final BTreeMap<byte[], byte[]> tree;
    private DataInput2.ByteArray in;
    private int visits;

    // The current node.
    private int nodeBytes;
    private boolean isLeaf;
    private long sibling;
    private int entriesLeft;

    // The offsets of the current row in the node. The next row's key and value follow them.
    private int keyFrom;
    private int keyTo;
    private int valueFrom;
    private int valueTo;

    /** Creates a cursor that copies each node into {@code buffer}, or into a new array if that is too small. */
    RowCursor(BTreeMap<byte[], byte[]> tree, byte[] buffer) {
        this.tree = tree;
        this.in = new DataInput2.ByteArray(buffer);
    }

    /** Returns the id of the root node. */
    long root() {
        return read(tree.getRootRecidRecid(), Serializer.RECID);
    }

    /** Reads a node, and returns its child that leads to the key, or {@link #NO_NODE} if it is a leaf. */
    long visit(long node, byte[] key) throws IOException {
        check(++visits <= MAX_VISITS, "is part of a cycle");
        read(node, this);
        if (isLeaf) {
            return NO_NODE;
        }
        int index = 0;
        // The last child has no upper bound in the last node of a level.
        for (; index < entriesLeft - 1; index++) {
            nextKey();
            if (compareKey(key) >= 0) {
                break;
            }
        }
        in.pos = valueTo;
        in.unpackLongSkip(index);
        return in.unpackLong();
    }

    /**
     * Moves to the first row whose key is at least {@code key}, and returns whether there is one.
     *
     * @param start a node that leads to the key
     */
    boolean seek(long start, byte[] key) throws IOException {
        long node = start;
        while (node != NO_NODE) {
            node = visit(node, key);
        }
        while (entriesLeft > 0 && next()) {
            if (compareKey(key) >= 0) {
                return true;
            }
        }
        check(sibling == NO_NODE, "ends before the searched key");
        return false;
    }

    /** Moves to the next row, and returns whether there is one. */
    boolean next() throws IOException {
        if (entriesLeft == 0 && sibling != NO_NODE) {
            read(sibling, this);
            check(isLeaf && (entriesLeft > 0 || sibling == NO_NODE), "is not a leaf with rows");
        }
        if (entriesLeft == 0) {
            return false;
        }
        entriesLeft--;
        nextKey();
        in.pos = valueTo;
        valueFrom = valueTo;
        // The number is the length of an inline value, or else the id of the value's record.
        long number = in.unpackLong();
        valueTo = in.pos + (tree.getValueInline() ? (int) number : 0);
        check(in.pos <= valueTo && valueTo <= nodeBytes, "is truncated");
        return true;
    }

    private void nextKey() throws IOException {
        in.pos = keyTo;
        int length = in.unpackInt();
        keyFrom = in.pos;
        keyTo = keyFrom + length;
    }

    /** Compares the current row's key with an encoded key. */
    int compareKey(byte[] key) {
        return Arrays.compareUnsigned(in.internalByteArray(), keyFrom, keyTo, key, 0, key.length);
    }

    Key key(SsTableKey.Decoder decoder) {
        return decoder.keyOf(in.internalByteArray(), keyFrom, keyTo);
    }

    /** Returns a reader of the current row's value, which is valid until the cursor moves. */
    WireReader value() throws IOException {
        in.pos = valueFrom;
        if (!tree.getValueInline()) {
            return new WireReader(read(DataIO.unpackRecid(in), Serializer.BYTE_ARRAY));
        }
        int length = in.unpackInt();
        return new WireReader(in.internalByteArray(), valueTo - length, valueTo);
    }

    private <T> T read(long recordId, Serializer<T> serializer) {
        return Objects.requireNonNull(tree.getStore().get(recordId, serializer), "a record of the B-tree is missing");
    }

    /** Makes a node the current one, and moves before its first row or child. */
    @Override
    public RowCursor deserialize(DataInput2 stored, int available) throws IOException {
        if (available > in.internalByteArray().length) {
            in = new DataInput2.ByteArray(new byte[available + available / 4]);
        }
        // A bulk copy overlaps the CPU cache misses, which a search in the mapped file would take one at a time.
        stored.readFully(in.internalByteArray(), 0, available);
        nodeBytes = available;
        in.pos = 0;
        int header = DataIO.parity1Get(in.unpackInt()) >>> 1;
        int keys = header >>> FLAG_BITS;
        isLeaf = (header & DIRECTORY) == 0;
        sibling = (header & RIGHT_EDGE) == 0 ? in.unpackLong() : NO_NODE;
        entriesLeft =
                keys - (isLeaf ? 2 : 1) + Integer.bitCount(header & (LEFT_EDGE | RIGHT_EDGE | LAST_KEY_HAS_VALUE));
        check(in.unpackInt() == keys && entriesLeft >= 0, "has the wrong number of keys");
        keyTo = in.pos;
        for (int left = keys; left > 0; left--) {
            in.skipBytes(in.unpackInt());
        }
        check(!isLeaf || !tree.getValueInline() || in.unpackInt() == entriesLeft, "has the wrong number of values");
        valueTo = in.pos;
        check(valueTo <= available, "is truncated");
        if ((header & LEFT_EDGE) == 0) {
            nextKey();
        }
        return this;
    }

    @Override
    public void serialize(DataOutput2 out, RowCursor node) {
        throw new UnsupportedOperationException("an SSTable is immutable");
    }

    private static void check(boolean isValid, String problem) {
        if (!isValid) {
            throw new DBException.DataCorruption("a node of the B-tree " + problem);
        }
    }
}
