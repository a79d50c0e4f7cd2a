package io.murmur.datatypes.collection;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Encodes tree keys that are ordered by a signed number, such as an expiry time, and then by name. */
final class NumberKey {

    private NumberKey() {}

    static byte[] of(long number, BinaryString name) {
        return ByteBuffer.allocate(Long.BYTES + name.bytes().length)
                .putLong(number ^ Long.MIN_VALUE)
                .put(name.bytes())
                .array();
    }

    /** Returns the smallest key that has the given number. */
    static byte[] first(long number) {
        return of(number, BinaryString.EMPTY);
    }

    static long number(byte[] key) {
        return ByteBuffer.wrap(key).getLong() ^ Long.MIN_VALUE;
    }

    static BinaryString name(byte[] key) {
        return new BinaryString(Arrays.copyOfRange(key, Long.BYTES, key.length));
    }
}
