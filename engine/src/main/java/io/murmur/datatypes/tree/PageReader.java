package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** Reads the fields that a {@link PageWriter} wrote, and records the references to pages. */
final class PageReader {

    private final CollectionId collection;
    private final byte[] bytes;
    private final WireReader in;
    private final List<PageName> references = new ArrayList<>();

    PageReader(CollectionId collection, byte[] bytes, int from, int to) {
        this.collection = collection;
        this.bytes = bytes;
        this.in = new WireReader(bytes, from, to);
    }

    PageReader(CollectionId collection, ByteRange input) {
        this(collection, input.array(), input.from(), input.to());
    }

    CollectionId collection() {
        return collection;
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

    /** Reads a byte string without copying it. */
    ByteRange readRange() {
        int length = skipBytes();
        return rangeFrom(position() - length);
    }

    /** Returns the array that is being read. */
    byte[] array() {
        return bytes;
    }

    int position() {
        return in.position();
    }

    /** Moves to a position. The input then extends from there to the end of the array. */
    void seek(int position) {
        in.reset(bytes, position, bytes.length);
    }

    /** Returns the input from an earlier position up to the current one. */
    ByteRange rangeFrom(int start) {
        return new ByteRange(bytes, start, position());
    }

    /** Skips a byte string, and returns its length. */
    int skipBytes() {
        int length = in.readCount(Integer.MAX_VALUE);
        in.skip(length);
        return length;
    }

    /** Skips a byte string, and compares it with {@code other} in unsigned order. */
    int compareBytes(byte[] other) {
        int length = skipBytes();
        return Arrays.compareUnsigned(bytes, in.position() - length, in.position(), other, 0, other.length);
    }

    /** Reads the number of items in a list. */
    int readSize() {
        return in.readCount(in.remaining());
    }

    <T> List<T> readList(Function<PageReader, T> parser) {
        int size = readSize();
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
