package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/** Writes the fields of a page or root, and records the references to pages. */
final class PageWriter {

    private final WireWriter out = new WireWriter();
    private final List<PageName> references = new ArrayList<>();
    private long referencedBytes;

    void writeNumber(long number) {
        out.writeVarint(number);
    }

    void writeBytes(byte[] bytes) {
        out.writeBytes(bytes, Integer.MAX_VALUE);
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
        return out.size() + referencedBytes;
    }

    byte[] toByteArray() {
        return out.toByteArray();
    }
}
