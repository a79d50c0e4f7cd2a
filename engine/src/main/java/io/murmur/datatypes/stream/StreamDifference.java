package io.murmur.datatypes.stream;

import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.StoredRoot;
import io.murmur.datatypes.tree.TreeDifference;
import io.murmur.datatypes.tree.TreeDifference.EntryChanges;
import io.murmur.datatypes.tree.TreeEntry;
import io.murmur.protocol.wire.WireReader;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Compares two versions of a stream, at a cost that depends on the changes and not on the size. Each method may throw
 * {@link io.murmur.datatypes.tree.MissingPages}.
 *
 * @param before a decoded root
 * @param after a later decoded root of the same stream
 */
public record StreamDifference(Root before, Root after) {

    /**
     * The changes of one part of a stream.
     *
     * @param replaced the new states of the items that exist in both versions
     */
    public record Changes<K, V>(List<K> removed, List<V> added, List<V> replaced) {}

    /** An item, and the name of the consumer group to which it belongs. */
    public record InGroup<T>(byte[] group, T item) {}

    /** Returns the later version, which must not be modified. */
    public EntryStream stream() {
        return new EntryStream(after, true);
    }

    public Changes<StreamId, StreamEntry> entries() {
        return changes(EntryStream.ENTRIES, StreamId::of, StreamEntry::decode);
    }

    /** Returns whether any {@linkplain DelayedEntries delayed entry} was added or removed. */
    public boolean hasDelayedChanges() {
        int tree = StoredRoot.DELAYED_ENTRIES_TREE;
        before.ensureTreeCount(tree + 1);
        after.ensureTreeCount(tree + 1);
        Changes<StreamId, StreamEntry> delayed = changes(tree, StreamId::of, StreamEntry::decode);
        return !delayed.removed().isEmpty() || !delayed.added().isEmpty();
    }

    /** Returns the changes of the groups and their positions. */
    public Changes<byte[], ConsumerGroup> groups() {
        EntryStream stream = stream();
        return changes(
                EntryStream.GROUPS, name -> name, (name, position) -> ConsumerGroup.decode(stream, name, position));
    }

    /** Returns the changes of the consumers, including {@link ConsumerGroup#RELEASED}. */
    public Changes<InGroup<byte[]>, InGroup<GroupConsumer>> consumers() {
        return changesInGroups(EntryStream.CONSUMERS, name -> name, GroupConsumer::decode);
    }

    public Changes<InGroup<StreamId>, InGroup<PendingEntry>> pending() {
        return changesInGroups(EntryStream.PENDING, StreamId::of, PendingEntry::decode);
    }

    private <K, V> Changes<InGroup<K>, InGroup<V>> changesInGroups(
            int tree, Function<byte[], K> toKey, BiFunction<byte[], byte[], V> toValue) {
        return changes(
                tree, key -> inGroup(key, toKey), (key, value) -> inGroup(key, rest -> toValue.apply(rest, value)));
    }

    /** Decodes a key that starts with the prefix of a {@linkplain Section#part part}. */
    private static <T> InGroup<T> inGroup(byte[] key, Function<byte[], T> decoder) {
        WireReader in = new WireReader(key);
        byte[] group = in.readBytes(ConsumerGroup.MAX_NAME_BYTES);
        return new InGroup<>(group, decoder.apply(Arrays.copyOfRange(key, in.position(), key.length)));
    }

    private <K, V> Changes<K, V> changes(int tree, Function<byte[], K> toKey, BiFunction<byte[], byte[], V> toValue) {
        EntryChanges changes = new TreeDifference(before.tree(tree), after.tree(tree)).entries();
        Function<TreeEntry, V> decoder = entry -> toValue.apply(entry.key(), entry.value());
        return new Changes<>(
                changes.removed().stream().map(toKey).toList(),
                changes.added().stream().map(decoder).toList(),
                changes.replaced().stream().map(decoder).toList());
    }
}
