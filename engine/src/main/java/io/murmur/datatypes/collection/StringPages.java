package io.murmur.datatypes.collection;

import io.murmur.datatypes.tree.CollectionId;
import io.murmur.datatypes.tree.MemoryPages;
import io.murmur.datatypes.tree.Page;
import io.murmur.datatypes.tree.TreeShape;
import io.murmur.model.TypedValue;
import java.util.List;

/** Converts a string to pages in batches, so that an upload needs no second copy of it. Not thread-safe. */
public final class StringPages {

    private static final int BATCH_BYTES = 512 << 10;

    private final byte[] content;
    private final PagedString string;
    private int offset;

    /** Prepares the pages of a new string with the given id. */
    public StringPages(byte[] content, TreeShape shape, CollectionId id) {
        this.content = content;
        this.string = PagedString.create(content.length, new MemoryPages(shape, () -> id));
    }

    public boolean hasNext() {
        return offset < content.length;
    }

    /** Returns the next pages, which may be none. */
    public List<Page> next() {
        offset = string.load(content, offset, Math.min(content.length, offset + BATCH_BYTES));
        return string.root().takePages();
    }

    /** Returns the root, after all pages have been taken. */
    public TypedValue root() {
        return string.root().encode();
    }
}
