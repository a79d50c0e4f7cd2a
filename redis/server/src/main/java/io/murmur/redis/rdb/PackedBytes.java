package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

import java.util.Arrays;

/** A sequential, bounds-checked reader for the bytes of a compact encoding such as a listpack. */
final class PackedBytes {

    private final byte[] bytes;
    private int next;

    PackedBytes(byte[] bytes) {
        this.bytes = bytes;
    }

    int remaining() {
        return bytes.length - next;
    }

    /** Reads an unsigned byte. */
    int readByte() throws DumpException {
        skip(1);
        return bytes[next - 1] & 0xFF;
    }

    /** Reads a signed little-endian integer of up to 8 bytes. */
    long readNumber(int size) throws DumpException {
        skip(size);
        long number = 0;
        for (int i = 1; i <= size; i++) {
            number = (number << Byte.SIZE) | (bytes[next - i] & 0xFF);
        }
        int unused = Long.SIZE - size * Byte.SIZE;
        return (number << unused) >> unused;
    }

    /** Reads an unsigned little-endian 32-bit length. */
    long readLength() throws DumpException {
        return readNumber(Integer.BYTES) & 0xFFFF_FFFFL;
    }

    byte[] readBytes(long length) throws DumpException {
        skip(length);
        return Arrays.copyOfRange(bytes, next - (int) length, next);
    }

    void skip(long length) throws DumpException {
        check(length <= remaining());
        next += (int) length;
    }
}
