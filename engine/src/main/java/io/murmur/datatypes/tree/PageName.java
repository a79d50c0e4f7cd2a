package io.murmur.datatypes.tree;

import io.murmur.model.Checksums;
import java.nio.ByteBuffer;

/**
 * Identifies a page and its content.
 *
 * @param number higher than the numbers of the collection's earlier pages, and odd if the page refers to other pages
 * @param checksum the CRC-32C of the content
 */
public record PageName(CollectionId collection, long number, int checksum) {

    /** The length of {@link #bytes()}. */
    public static final int BYTES = CollectionId.BYTES + Long.BYTES + Integer.BYTES;

    /** Reads the output of {@link #bytes()}, and advances the buffer. */
    public static PageName read(ByteBuffer in) {
        return new PageName(CollectionId.read(in), in.getLong(), in.getInt());
    }

    static int checksumOf(byte[] content) {
        return Checksums.crc32c(content);
    }

    /** Returns an encoding that sorts by collection, then by number. */
    public byte[] bytes() {
        return ByteBuffer.allocate(BYTES)
                .put(collection.bytes())
                .putLong(number)
                .putInt(checksum)
                .array();
    }

    /** Returns whether the page refers to other pages. */
    public boolean hasReferences() {
        return (number & 1) == 1;
    }

    /** Returns whether the content has this page's checksum. */
    public boolean matches(byte[] content) {
        return checksumOf(content) == checksum;
    }

    /** Returns the name of this page's copy in another collection. */
    public PageName withCollection(CollectionId other) {
        return new PageName(other, number, checksum);
    }

    @Override
    public String toString() {
        return "page " + number + " of collection " + collection;
    }
}
