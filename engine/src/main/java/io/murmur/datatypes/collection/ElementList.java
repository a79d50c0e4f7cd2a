package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.PageContext;
import io.murmur.datatypes.tree.Root;
import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue.Kind;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A decoded list. Indexes start at 0 and must be within the list. Ranges include {@code from} and exclude {@code to}.
 * Not thread-safe.
 */
public final class ElementList extends ElementCollection {

    private ListLayout layout;

    private ElementList(ListLayout layout, @Nullable Root root, PageContext pages) {
        super(root, pages);
        this.layout = layout;
    }

    /** Creates an empty list. */
    public static ElementList empty(PageContext pages) {
        return new ElementList(new FlatList(new ArrayList<>()), null, pages);
    }

    /** Decodes a cell, as specified by {@link StoredCollection.Decoder#of}. */
    public static ElementList of(Cell.@Nullable Live cell, long nowMillis, PageContext pages) {
        if (cell == null) {
            return empty(pages);
        }
        if (hasKind(cell, Kind.PAGED_LIST)) {
            Root root = Root.decode(cell.value(), pages);
            return new ElementList(new PagedList(root), root, pages);
        }
        List<BinaryString> elements = new ArrayList<>();
        WireReader in = flatContent(cell, Kind.LIST);
        while (in.remaining() > 0) {
            elements.add(new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES)));
        }
        return new ElementList(new FlatList(elements), null, pages);
    }

    @Override
    Kind flatKind() {
        return Kind.LIST;
    }

    @Override
    void writeFlat(WireWriter out) {
        elements().forEach(element -> out.writeBytes(element.bytes(), Limits.VALUE_CEILING_BYTES));
    }

    @Override
    Root convertToPages(PageContext context) {
        List<BinaryString> all = elements();
        Root root = Root.create(Kind.PAGED_LIST, PagedList.TREES, context);
        layout = new PagedList(root);
        layout.insertAll(0, all);
        return root;
    }

    @Override
    public int size() {
        return layout.size();
    }

    /** Returns a copy of all elements. */
    public List<BinaryString> elements() {
        return range(0, size());
    }

    /** Returns a copy of a range of elements. */
    public List<BinaryString> range(int from, int to) {
        return layout.range(from, to);
    }

    /** Returns the element at an index. */
    public BinaryString get(int index) {
        return range(index, index + 1).getFirst();
    }

    /** Replaces the element at an index. */
    public void set(int index, BinaryString element) {
        layout.set(index, element);
        markChanged();
    }

    /** Inserts an element before an index, which may equal the size. */
    public void insert(int index, BinaryString element) {
        insertAll(index, List.of(element));
    }

    /** Inserts elements before an index, which may equal the size. */
    public void insertAll(int index, List<BinaryString> added) {
        layout.insertAll(index, added);
        markChanged();
    }

    /** Adds an element at one end. */
    public void push(BinaryString element, boolean isLeft) {
        insert(isLeft ? 0 : size(), element);
    }

    /** Removes and returns the first or last element. The list must not be empty. */
    public BinaryString pop(boolean isLeft) {
        return pop(isLeft, 1).getFirst();
    }

    /** Removes up to {@code count} elements from one end, and returns them with the outermost first. */
    public List<BinaryString> pop(boolean isLeft, long count) {
        int length = (int) Math.min(count, size());
        int from = isLeft ? 0 : size() - length;
        List<BinaryString> popped = layout.rangeToPop(from, from + length);
        removeRange(from, from + length);
        return isLeft ? popped : popped.reversed();
    }

    /** Removes a range of elements without reading them. */
    public void removeRange(int from, int to) {
        if (from < to) {
            layout.removeRange(from, to);
            markChanged();
        }
    }

    /** Returns the indexes at which an element occurs, in search order. The search stops at either limit. */
    public List<Integer> indexesOf(BinaryString element, boolean isFromEnd, long maxMatches, long maxCompared) {
        List<Integer> indexes = new ArrayList<>();
        ListLayout.Matches matches = layout.matches(element, isFromEnd);
        int size = size();
        for (int i = 0; i < size && i < maxCompared && indexes.size() < maxMatches; i++) {
            if (matches.next()) {
                indexes.add(isFromEnd ? size - 1 - i : i);
            }
        }
        return indexes;
    }

    /** Removes the first or last {@code maxMatches} occurrences of an element, and returns how many it found. */
    public int remove(BinaryString element, boolean isFromEnd, long maxMatches) {
        List<Integer> indexes = indexesOf(element, isFromEnd, maxMatches, Long.MAX_VALUE);
        for (int index : isFromEnd ? indexes : indexes.reversed()) {
            removeRange(index, index + 1);
        }
        return indexes.size();
    }
}
