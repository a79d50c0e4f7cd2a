package io.murmur.scenarios;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.simulation.Violation;
import io.murmur.simulation.World;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Edits paged lists together with a model of each version, and reports any element that differs from its model. */
final class CheckedLists {
    private final World world;

    /** All versions, committed or not. The header of a root is an index into this list. */
    private final List<Model> versions = new ArrayList<>();

    /** The expected elements of a list, and the id of the operation that wrote them. */
    record Model(@Nullable String writer, List<String> elements) {}

    CheckedLists(World world) {
        this.world = world;
    }

    /** Decodes the list in a cell, or creates an empty one. */
    Editor open(@Nullable Cell cell, PageContext pages) {
        if (!(cell instanceof Cell.Live live)) {
            return new Editor(Root.create(TypedValue.Kind.PAGED_LIST, 1, pages), new Model(null, List.of()));
        }
        Root root = Root.decode(live.value(), pages);
        return new Editor(root, versions.get(ByteBuffer.wrap(root.header()).getInt()));
    }

    /** A list that is being read or changed. Any method may throw {@code MissingPages}. */
    final class Editor {
        private final Root root;
        private final Model original;
        private final List<String> elements;

        private Editor(Root root, Model original) {
            this.root = root;
            this.original = original;
            this.elements = new ArrayList<>(original.elements());
        }

        Model original() {
            return original;
        }

        int size() {
            return elements.size();
        }

        List<String> read(int from, int to) {
            List<String> found = root.tree(0).range(from, to).stream()
                    .map(entry -> new String(entry.value(), UTF_8))
                    .toList();
            if (root.tree(0).size() != size() || !found.equals(elements.subList(from, to))) {
                world.violation(new Violation(
                        "a collection has the elements that were written",
                        found + " from " + from + " of " + elements));
            }
            return found;
        }

        void insert(int index, List<String> added) {
            for (int offset = 0; offset < added.size(); offset++) {
                root.tree(0).insert((long) index + offset, added.get(offset).getBytes(UTF_8));
            }
            elements.addAll(index, added);
        }

        List<String> remove(int from, int to) {
            List<String> removed = read(from, to);
            root.tree(0).removeRange(from, to);
            elements.subList(from, to).clear();
            return removed;
        }

        TypedValue encode(String writer) {
            root.setHeader(
                    ByteBuffer.allocate(Integer.BYTES).putInt(versions.size()).array());
            versions.add(new Model(writer, List.copyOf(elements)));
            return root.encode();
        }
    }
}
