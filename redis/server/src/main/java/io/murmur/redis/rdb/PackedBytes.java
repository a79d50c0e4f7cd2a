package io.murmur.redis.rdb;

import java.util.Arrays;

/** Bytes of a packed encoding that are read from the front. Reading beyond their end throws. */
final class PackedBytes {

    private final byte[] bytes;
    private int next;

    PackedBytes(byte[] bytes) {
        this.bytes = bytes;
    }

    int remaining() {
        return bytes.length - next;
    }

    /** Returns the next byte, without a sign. */
    int readByte() throws DumpException {
        skip(1);
        return bytes[next - 1] & 0xFF;
    }

    /** Returns a number of so many bytes, at most 8, the lowest first, with its sign. */
    long readNumber(int size) throws DumpException {
        skip(size);
        long number = 0;
        for (int i = 1; i <= size; i++) {
            number = (number << Byte.SIZE) | (bytes[next - i] & 0xFF);
        }
        int unused = Long.SIZE - size * Byte.SIZE;
        return (number << unused) >> unused;
    }

    /** Returns a length of four bytes, the lowest first. */
    long readLength() throws DumpException {
        return readNumber(Integer.BYTES) & 0xFFFF_FFFFL;
    }

    byte[] readBytes(long length) throws DumpException {
        skip(length);
        return Arrays.copyOfRange(bytes, next - (int) length, next);
    }

    void skip(long length) throws DumpException {
        if (length > remaining()) {
            throw DumpException.damaged();
        }
        next += (int) length;
    }
}
