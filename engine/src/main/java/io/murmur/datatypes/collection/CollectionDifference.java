package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.Root;
import io.murmur.datatypes.tree.TreeDifference;
import io.murmur.datatypes.tree.TreeDifference.EntryChanges;
import io.murmur.datatypes.tree.TreeDifference.Splice;
import io.murmur.datatypes.tree.TreeEntry;
import io.murmur.model.Cell;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * Compares two versions of a paged collection or string, at a cost that depends on the changes and not on the size.
 * Call the method for the kind of the roots. Each may throw {@link io.murmur.datatypes.tree.MissingPages}.
 *
 * @param before a decoded root
 * @param after a later decoded root of the same collection
 */
public record CollectionDifference(Root before, Root after) {

    /** The names that no longer exist, and the data of the names that are new or have changed. */
    public record NameChanges<T>(List<BinaryString> removed, Map<BinaryString, T> written) {}

    private TreeDifference tree(int index) {
        return new TreeDifference(before.tree(index), after.tree(index));
    }

    /** Returns the changes of a hash, or of a set, whose members have empty values. Includes expired elements. */
    public NameChanges<HashFields.Field> ofHashOrSet() {
        EntryChanges persistent = tree(PagedTable.PERSISTENT).entries();
        EntryChanges expiring = tree(PagedTable.EXPIRING).entries();
        Map<BinaryString, HashFields.Field> written = new LinkedHashMap<>();
        for (TreeEntry entry : persistent.written()) {
            written.put(NameKey.name(entry.key()), new HashFields.Field(entry.value(), Cell.NEVER));
        }
        for (TreeEntry entry : expiring.written()) {
            written.put(
                    NameKey.name(entry.key()),
                    new HashFields.Field(PagedTable.value(entry.value()), PagedTable.expiry(entry.value())));
        }
        List<BinaryString> removed = Stream.concat(persistent.removed().stream(), expiring.removed().stream())
                .map(NameKey::name)
                .filter(name -> !written.containsKey(name))
                .toList();
        return new NameChanges<>(removed, written);
    }

    /** Returns the changes of a sorted set, with the new scores. */
    public NameChanges<Double> ofSortedSet() {
        EntryChanges byName = tree(PagedScores.BY_NAME).entries();
        Map<BinaryString, Double> written = new LinkedHashMap<>();
        byName.written().forEach(entry -> written.put(NameKey.name(entry.key()), PagedScores.scoreOf(entry.value())));
        return new NameChanges<>(byName.removed().stream().map(NameKey::name).toList(), written);
    }

    /** Returns the changes of a list, in ascending order. */
    public List<Splice> ofList() {
        return tree(0).splices();
    }

    /** Returns the blocks of a string that may have changed, by offset. Omits the zeros that only extend it. */
    public SortedMap<Integer, byte[]> ofString() {
        EntryChanges changes = tree(0).entries();
        return PagedString.of(after)
                .blocksOf(Stream.concat(
                                changes.removed().stream(),
                                changes.written().stream().map(TreeEntry::key))
                        .toList());
    }
}
