package io.murmur.storage.sstable;

import io.murmur.model.Key;
import io.murmur.protocol.wire.WireReader;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;

/**
 * Finds single rows in the B-tree of an SSTable. {@link BTreeMap#get} would decode all keys and values of each node
 * from the root down. This class skips the upper levels, and decodes only the row. Thread-safe.
 */
final class RowLookup {

    private static final int SLOTS_PER_RANGE = 2;

    private static final ThreadLocal<byte[]> BUFFER = ThreadLocal.withInitial(() -> new byte[32 << 10]);

    private final BTreeMap<byte[], byte[]> tree;

    /** For each range of slots, the deepest node that leads to all its keys, or 0 before its first lookup. */
    private final AtomicLongArray startNodes;

    private final int firstRange;

    /** Creates the lookup for a tree whose keys are in the slots {@code firstSlot..lastSlot}. */
    RowLookup(BTreeMap<byte[], byte[]> tree, int firstSlot, int lastSlot) {
        this.tree = tree;
        this.firstRange = firstSlot / SLOTS_PER_RANGE;
        this.startNodes = new AtomicLongArray(lastSlot / SLOTS_PER_RANGE - firstRange + 1);
    }

    /** Returns a new cursor, for an iteration. */
    RowCursor cursor() {
        return new RowCursor(tree, new byte[0]);
    }

    /** Returns the row of a key, which is valid until this thread's next lookup, or null. Performs blocking I/O. */
    @Nullable
    WireReader find(Key key) throws IOException {
        int range = key.slot() / SLOTS_PER_RANGE;
        if (range < firstRange || range >= firstRange + startNodes.length()) {
            return null;
        }
        byte[] encoded = SsTableKey.of(key);
        RowCursor cursor = new RowCursor(tree, BUFFER.get());
        boolean isFound = cursor.seek(startNode(range), encoded) && cursor.compareKey(encoded) == 0;
        return isFound ? cursor.value() : null;
    }

    private long startNode(int range) throws IOException {
        long node = startNodes.get(range - firstRange);
        if (node == 0) {
            RowCursor cursor = new RowCursor(tree, BUFFER.get());
            byte[] start = SsTableKey.startOf(range * SLOTS_PER_RANGE);
            byte[] end = SsTableKey.startOf((range + 1) * SLOTS_PER_RANGE);
            long next = cursor.root();
            do {
                node = next;
                next = cursor.visit(node, start);
            } while (next != RowCursor.NO_NODE && next == cursor.visit(node, end));
            startNodes.set(range - firstRange, node);
        }
        return node;
    }
}
