package io.murmur.storage.sstable;

import io.murmur.model.Key;
import io.murmur.model.Slots;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;

/**
 * Finds single rows in the B-tree of an SSTable. {@link BTreeMap#get} would decode all keys and values of each node
 * from the root down. This class skips the upper levels, and decodes only the row. Thread-safe.
 */
final class RowLookup {

    private static final int SLOTS_PER_RANGE = 2;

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
        NodeSearch search = new NodeSearch(tree, SsTableKey.of(key));
        long node = startNode(key.slot() / SLOTS_PER_RANGE);
        while (node != NodeSearch.NO_NODE) {
            node = search.visit(node);
        }
        return search.value();
    }

    private long startNode(int range) {
        long node = startNodes.get(range);
        if (node == 0) {
            NodeSearch start = new NodeSearch(tree, SsTableKey.startOf(range * SLOTS_PER_RANGE));
            NodeSearch end = new NodeSearch(tree, SsTableKey.startOf((range + 1) * SLOTS_PER_RANGE));
            long next = start.root();
            do {
                node = next;
                next = start.visit(node);
            } while (next != NodeSearch.NO_NODE && next == end.visit(node));
            startNodes.set(range, node);
        }
        return node;
    }
}
