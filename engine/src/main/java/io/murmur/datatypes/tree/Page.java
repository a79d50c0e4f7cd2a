package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An immutable part of a collection: a tree node or a large value. Thread-safe. */
public final class Page {
    static final byte LEAF = 1;
    static final byte BRANCH = 2;
    static final byte VALUE = 3;

    private final PageName name;
    private final byte[] content;

    /** Null until a lookup needs it. Several threads may build it, with the same result. */
    private volatile @Nullable PageIndex index;

    private volatile boolean isVerified;

    /**
     * Creates a page.
     *
     * @param content a type byte and the data; independent of the collection's id, and never modified
     */
    public Page(PageName name, byte[] content) {
        this.name = name;
        this.content = content;
    }

    public PageName name() {
        return name;
    }

    public byte[] content() {
        return content;
    }

    /**
     * Returns the pages that this page refers to directly.
     *
     * @throws DamagedCollectionException if the content does not match the name
     */
    public List<PageName> references() {
        verify();
        if (!name.hasReferences()) {
            return List.of();
        }
        PageReader in = reader();
        in.readAll(TreeNode::read);
        return in.references();
    }

    /** Returns the number of elements without decoding them; 0 unless the page is a leaf. */
    public int elementCount() {
        return countAt(LEAF, 1);
    }

    /** Returns the approximate memory of the page, including the index that a lookup adds to it. */
    public int heapBytes() {
        return content.length + Integer.BYTES * elementCount() + (Integer.BYTES + Long.BYTES) * countAt(BRANCH, 2);
    }

    /**
     * Reads the count at an offset if the page has the given type. Returns 0 for another type, and for a malformed
     * page, which a client may have uploaded.
     */
    private int countAt(byte type, int offset) {
        if (content.length <= offset || content[0] != type) {
            return 0;
        }
        try {
            return new WireReader(content, offset, content.length).readCount(content.length);
        } catch (MalformedException e) {
            return 0;
        }
    }

    TreeNode node() {
        verify();
        return reader().readAll(TreeNode::read);
    }

    PageIndex index() {
        PageIndex known = index;
        if (known == null) {
            verify();
            known = reader().readAll(PageIndex::new);
            index = known;
        }
        return known;
    }

    PageReader reader() {
        return new PageReader(name.collection(), content, 0, content.length);
    }

    ByteRange value() {
        verify();
        return new ByteRange(content, 1, content.length);
    }

    static byte[] contentOf(byte[] value) {
        return ByteBuffer.allocate(1 + value.length).put(VALUE).put(value).array();
    }

    private void verify() {
        if (!isVerified) {
            if (!name.matches(content)) {
                throw new DamagedCollectionException(name + " has the wrong checksum");
            }
            isVerified = true;
        }
    }
}
