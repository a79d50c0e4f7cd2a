package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/** Writes the fields of a page or root, and records the references to pages. */
final class PageWriter {

    private final WireWriter out = new WireWriter();
    private final List<PageName> references = new ArrayList<>();
    private final List<Insertion> insertions = new ArrayList<>();
    private long referencedBytes;
    private int insertedBytes;

    /** Bytes that belong at an offset of {@link #out}, and are copied only once, into the result. */
    private record Insertion(int offset, ByteRange bytes) {}

    void writeNumber(long number) {
        out.writeVarint(number);
    }

    void writeBytes(byte[] bytes) {
        out.writeBytes(bytes, Integer.MAX_VALUE);
    }

    void writeBytes(byte[] array, int from, int length) {
        out.writeRange(array, from, length);
    }

    /** Like {@link #writeBytes}, for a byte string that may be long. */
    void writeRange(ByteRange bytes) {
        writeNumber(bytes.length());
        writeEncoded(bytes);
    }

    /** Writes fields that are already encoded. Their references to pages are not recorded. */
    void writeEncoded(ByteRange bytes) {
        insertions.add(new Insertion(out.size(), bytes));
        insertedBytes = Math.addExact(insertedBytes, bytes.length());
    }

    <T> void writeList(Collection<T> items, Consumer<T> writer) {
        writeNumber(items.size());
        items.forEach(writer);
    }

    /**
     * Writes a page's name without the collection id.
     *
     * @param totalBytes the size of the page and its descendants
     */
    void writeReference(PageName name, long totalBytes) {
        out.writeVarint(name.number());
        out.writeInt(name.checksum());
        references.add(name);
        referencedBytes += totalBytes;
    }

    List<PageName> references() {
        return references;
    }

    /** Returns the size of the output and of all pages that are reachable from it. */
    long totalBytes() {
        return referencedBytes + out.size() + insertedBytes;
    }

    byte[] toByteArray() {
        ByteBuffer result = ByteBuffer.allocate(out.size() + insertedBytes);
        int done = 0;
        for (Insertion insertion : insertions) {
            ByteRange bytes = insertion.bytes();
            result.put(out.array(), done, insertion.offset() - done).put(bytes.array(), bytes.from(), bytes.length());
            done = insertion.offset();
        }
        return result.put(out.array(), done, out.size() - done).array();
    }
}
