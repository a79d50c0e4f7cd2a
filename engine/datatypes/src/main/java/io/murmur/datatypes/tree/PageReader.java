package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Reads the fields that a {@link PageWriter} wrote, and records the references to pages. */
final class PageReader {

    private final CollectionId collection;
    private final WireReader in;
    private final List<PageName> references = new ArrayList<>();

    PageReader(CollectionId collection, byte[] bytes, int from, int to) {
        this.collection = collection;
        this.in = new WireReader(bytes, from, to);
    }

    /** Runs a parser that must consume all input, and reports malformed input as a damaged collection. */
    <T> T readAll(Function<PageReader, T> parser) {
        try {
            T result = parser.apply(this);
            in.expectEnd();
            return result;
        } catch (MalformedException e) {
            throw new DamagedCollectionException("malformed data in " + collection + " (" + e.getMessage() + ")");
        }
    }

    long readNumber() {
        return in.readVarint();
    }

    byte[] readBytes() {
        return in.readBytes(Integer.MAX_VALUE);
    }

    <T> List<T> readList(Function<PageReader, T> parser) {
        int size = in.readCount(in.remaining());
        List<T> items = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            items.add(parser.apply(this));
        }
        return items;
    }

    PageName readReference() {
        PageName name = new PageName(collection, in.readVarint(), in.readInt());
        references.add(name);
        return name;
    }

    List<PageName> references() {
        return references;
    }
}
