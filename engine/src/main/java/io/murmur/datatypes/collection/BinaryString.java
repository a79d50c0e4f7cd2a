package io.murmur.datatypes.collection;

import java.util.Arrays;

/** A hash field name, set member or list element. Compared by unsigned byte order, as in Redis. */
public record BinaryString(byte[] bytes) implements Comparable<BinaryString> {

    static final BinaryString EMPTY = new BinaryString(new byte[0]);

    @Override
    public int compareTo(BinaryString other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof BinaryString that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return new String(bytes, java.nio.charset.StandardCharsets.UTF_8);
    }
}
