package io.murmur.datatypes.tree;

import java.nio.ByteBuffer;

/**
 * Identifies a paged collection for its lifetime, even if its key is renamed. An id is never reused.
 *
 * @param slot the hash slot that stores the collection's pages
 * @param high the first half of a unique number
 * @param low the second half
 */
public record CollectionId(int slot, long high, long low) {

    /** The length of {@link #bytes()}. */
    public static final int BYTES = Short.BYTES + 2 * Long.BYTES;

    /** Reads the output of {@link #bytes()}, and advances the buffer. */
    public static CollectionId read(ByteBuffer in) {
        return new CollectionId(in.getShort(), in.getLong(), in.getLong());
    }

    public byte[] bytes() {
        return ByteBuffer.allocate(BYTES)
                .putShort((short) slot)
                .putLong(high)
                .putLong(low)
                .array();
    }

    @Override
    public String toString() {
        return slot + "-%016x%016x".formatted(high, low);
    }
}
