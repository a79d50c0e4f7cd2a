package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A decoded Redis list. */
public final class ElementList extends RedisCollection {

    private final List<BinaryString> elements = new ArrayList<>();

    /** Decodes a cell, or returns an empty collection if the cell is null. */
    public static ElementList of(Cell.@Nullable Live cell, long nowMillis) {
        ElementList list = new ElementList();
        WireReader in = content(cell, TypedValue.Kind.LIST);
        while (in != null && in.remaining() > 0) {
            list.elements.add(new BinaryString(in.readBytes(Limits.VALUE_CEILING_BYTES)));
        }
        return list;
    }

    @Override
    TypedValue.Kind kind() {
        return TypedValue.Kind.LIST;
    }

    @Override
    public int size() {
        return elements.size();
    }

    @Override
    void write(WireWriter out) {
        elements.forEach(element -> out.writeBytes(element.bytes(), Limits.VALUE_CEILING_BYTES));
    }

    /** Returns the elements. The caller must not modify the list. */
    public List<BinaryString> elements() {
        return elements;
    }

    /** Marks the list as changed and returns its elements for modification. */
    public List<BinaryString> mutableElements() {
        markChanged();
        return elements;
    }

    public void push(BinaryString element, boolean isLeft) {
        mutableElements().add(isLeft ? 0 : elements.size(), element);
    }

    /** Removes and returns the first or last element. The list must not be empty. */
    public BinaryString pop(boolean isLeft) {
        return mutableElements().remove(isLeft ? 0 : elements.size() - 1);
    }
}
