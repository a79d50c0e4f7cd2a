package io.murmur.datatypes.stream;

import io.murmur.datatypes.tree.Cursor;
import io.murmur.datatypes.tree.PagedTree;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A view of the elements of a tree whose keys share a prefix, so that all groups or consumers of a stream can use one
 * tree. Keys in arguments and results omit the prefix. Not thread-safe.
 */
record Section(PagedTree tree, byte[] prefix, Runnable onChange) {

    /** Creates a view of a whole tree. */
    Section(PagedTree tree, Runnable onChange) {
        this(tree, new byte[0], onChange);
    }

    /** Returns a named part of this section. Parts never overlap, because the name is preceded by its length. */
    Section part(byte[] name) {
        WireWriter out = new WireWriter();
        out.writeBytes(name, name.length);
        return new Section(tree, fullKey(out.toByteArray()), onChange);
    }

    /**
     * Returns an additional part, which is disjoint from every {@link #part} whose name has at most
     * {@code maxNameBytes}.
     */
    Section unnamedPart(int maxNameBytes) {
        WireWriter out = new WireWriter();
        out.writeVarint(maxNameBytes + 1);
        return new Section(tree, fullKey(out.toByteArray()), onChange);
    }

    long size() {
        return end() - start();
    }

    boolean contains(byte[] key) {
        return tree.contains(fullKey(key));
    }

    <T> @Nullable T get(byte[] key, BiFunction<byte[], byte[], T> decoder) {
        byte[] value = tree.get(fullKey(key));
        return value == null ? null : decoder.apply(key, value);
    }

    /** Returns the ID at an index, counted from the start of the section. */
    StreamId idAt(long index) {
        return StreamId.of(shortKey(tree.keyAt(start() + index)));
    }

    /** Returns the number of smaller IDs. */
    long countBefore(StreamId id) {
        return countBefore(id.bytes());
    }

    /** Returns the number of smaller keys. */
    long countBefore(byte[] key) {
        return tree.lowerBound(fullKey(key)) - start();
    }

    /** Returns the number of smaller or equal IDs. */
    long countUpTo(StreamId id) {
        return id.equals(StreamId.MAX) ? size() : countBefore(id.next());
    }

    /** Returns at most {@code limit} elements from index {@code from}, inclusive, to {@code to}, exclusive. */
    <T> List<T> range(long from, long to, long limit, BiFunction<byte[], byte[], T> decoder) {
        long count = Math.min(to - from, limit);
        if (count <= 0) {
            return List.of();
        }
        long first = start() + from;
        return tree.range(first, first + count).stream()
                .map(element -> decoder.apply(shortKey(element.key()), element.value()))
                .toList();
    }

    /** Returns at most {@code limit} elements between two IDs, both inclusive. */
    <T> List<T> range(StreamId first, StreamId last, long limit, BiFunction<byte[], byte[], T> decoder) {
        return range(countBefore(first), countUpTo(last), limit, decoder);
    }

    /** Returns the IDs from index {@code from}, inclusive, to {@code to}, exclusive, without reading large values. */
    List<StreamId> ids(long from, long to) {
        List<StreamId> ids = new ArrayList<>();
        if (from < to) {
            long first = start() + from;
            tree.prefetchRange(first, first + to - from, false);
            Cursor cursor = tree.ascending(first);
            while (ids.size() < to - from && cursor.next()) {
                ids.add(StreamId.of(shortKey(cursor.key())));
            }
        }
        return ids;
    }

    <T> List<T> all(BiFunction<byte[], byte[], T> decoder) {
        return range(0, size(), Long.MAX_VALUE, decoder);
    }

    void prefetch(List<StreamId> ids, boolean withValues) {
        tree.prefetch(ids.stream().map(id -> fullKey(id.bytes())).toList(), withValues);
    }

    /** Requests the pages of several keys together, except those of large values. */
    void prefetchKeys(List<byte[]> keys) {
        tree.prefetch(keys.stream().map(this::fullKey).toList(), false);
    }

    /** Requests, in one fetch, the pages for looking up each item's ID in the {@link #part} with the item's name. */
    <T> void prefetchInParts(List<T> items, Function<T, byte[]> name, Function<T, StreamId> id) {
        tree.prefetch(
                items.stream()
                        .map(item ->
                                part(name.apply(item)).fullKey(id.apply(item).bytes()))
                        .toList(),
                false);
    }

    void put(byte[] key, byte[] value) {
        tree.put(fullKey(key), value);
        onChange.run();
    }

    /** Adds an element whose key exceeds all keys of the tree. */
    void append(byte[] key, byte[] value) {
        tree.append(fullKey(key), value);
        onChange.run();
    }

    boolean remove(byte[] key) {
        boolean isRemoved = tree.remove(fullKey(key));
        if (isRemoved) {
            onChange.run();
        }
        return isRemoved;
    }

    /** Removes {@code count} elements from an index, without reading them. */
    void removeRange(long from, long count) {
        if (count > 0) {
            long first = start() + from;
            tree.removeRange(first, first + count);
            onChange.run();
        }
    }

    void clear() {
        removeRange(0, size());
    }

    private long start() {
        return prefix.length == 0 ? 0 : tree.lowerBound(prefix);
    }

    private long end() {
        for (int length = prefix.length; length > 0; length--) {
            if (prefix[length - 1] != (byte) 0xFF) {
                byte[] successor = Arrays.copyOf(prefix, length);
                successor[length - 1]++;
                return tree.lowerBound(successor);
            }
        }
        return tree.size();
    }

    private byte[] fullKey(byte[] key) {
        return ByteBuffer.allocate(prefix.length + key.length)
                .put(prefix)
                .put(key)
                .array();
    }

    private byte[] shortKey(byte[] fullKey) {
        return Arrays.copyOfRange(fullKey, prefix.length, fullKey.length);
    }
}
