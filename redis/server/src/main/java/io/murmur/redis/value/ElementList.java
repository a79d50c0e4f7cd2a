package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.model.TaggedValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** List that a key holds. */
public final class ElementList extends HeldCollection {

    private final List<Word> elements = new ArrayList<>();

    /** Decodes a cell, or returns an empty collection if the cell is null. */
    public static ElementList of(Cell.@Nullable Live cell, long nowMillis) {
        ElementList list = new ElementList();
        WireReader in = content(cell, TaggedValue.Kind.LIST);
        while (in != null && in.remaining() > 0) {
            list.elements.add(new Word(in.readBytes(Limits.VALUE_CEILING_BYTES)));
        }
        return list;
    }

    @Override
    TaggedValue.Kind kind() {
        return TaggedValue.Kind.LIST;
    }

    @Override
    public int size() {
        return elements.size();
    }

    @Override
    void write(WireWriter out) {
        elements.forEach(element -> out.writeBytes(element.bytes(), Limits.VALUE_CEILING_BYTES));
    }

    /** Returns the elements, to read them. */
    public List<Word> elements() {
        return elements;
    }

    /** Returns the elements, to change them. */
    public List<Word> changing() {
        changed();
        return elements;
    }

    public void push(Word element, boolean isLeft) {
        changing().add(isLeft ? 0 : elements.size(), element);
    }

    /** Takes the first or the last element away. There must be one. */
    public Word pop(boolean isLeft) {
        return changing().remove(isLeft ? 0 : elements.size() - 1);
    }
}
