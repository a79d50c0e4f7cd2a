package io.murmur.datatypes.tree;

import io.murmur.protocol.wire.WireReader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * An immutable part of a collection: a tree node or a large value.
 *
 * @param content a type byte and the data; independent of the collection's id, and never modified
 */
@SuppressWarnings("ArrayRecordComponent")
public record Page(PageName name, byte[] content) {

    static final byte LEAF = 1;
    static final byte BRANCH = 2;
    static final byte VALUE = 3;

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
        PageReader in = new PageReader(name.collection(), content, 0, content.length);
        in.readAll(TreeNode::read);
        return in.references();
    }

    /** Returns the number of elements in an intact page without decoding them; 0 unless the page is a leaf. */
    public static long elementCount(byte[] content) {
        return content[0] == LEAF ? new WireReader(content, 1, content.length).readVarint() : 0;
    }

    TreeNode node() {
        verify();
        return new PageReader(name.collection(), content, 0, content.length).readAll(TreeNode::read);
    }

    /** Implements {@link PagedTree#rank} for a {@linkplain #verifyLeaf verified} leaf, without decoding its elements. */
    long rankInLeaf(byte[] key) {
        return leafReader().readPrefix(in -> {
            long count = in.readNumber();
            for (long rank = 0; rank < count; rank++) {
                int order = Element.skipAndCompare(in, key);
                if (order >= 0) {
                    return order == 0 ? rank : -rank - 1;
                }
            }
            return -count - 1;
        });
    }

    /** Returns one element of a {@linkplain #verifyLeaf verified} leaf, without decoding the others. */
    Element elementInLeaf(long rank) {
        return leafReader().readPrefix(in -> {
            in.readNumber();
            for (long skipped = 0; skipped < rank; skipped++) {
                Element.skip(in);
            }
            return new Element(in);
        });
    }

    /** Verifies that this page is an intact leaf with {@code count} elements. */
    void verifyLeaf(long count) {
        verify();
        if (content[0] != LEAF || leafReader().readPrefix(PageReader::readNumber) != count) {
            throw new DamagedCollectionException(name + " does not match its parent");
        }
    }

    private PageReader leafReader() {
        return new PageReader(name.collection(), content, 1, content.length);
    }

    byte[] value() {
        verify();
        return Arrays.copyOfRange(content, 1, content.length);
    }

    static byte[] contentOf(byte[] value) {
        return ByteBuffer.allocate(1 + value.length).put(VALUE).put(value).array();
    }

    private void verify() {
        if (!name.matches(content)) {
            throw new DamagedCollectionException(name + " has the wrong checksum");
        }
    }
}
