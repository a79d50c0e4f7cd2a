package io.murmur.redis.rdb;

import java.io.IOException;
import java.io.OutputStream;

/** Writes the numbers and strings of RDB data, and records the RDB version that the data needs. Not thread-safe. */
final class RdbWriter {

    /** The RDB version of Redis 5, which all later Redis and Valkey releases can read. */
    private static final int BASE_VERSION = 9;

    private static final int LENGTH_OF_32_BITS = 0x80;

    private final OutputStream out;
    private int version = BASE_VERSION;

    RdbWriter(OutputStream out) {
        this.out = out;
    }

    /** Records that the data uses an encoding that a dialect has introduced. */
    void require(RdbDialect dialect) {
        version = Math.max(version, dialect.version());
    }

    /** Returns the oldest RDB version that can represent the data so far. */
    int version() {
        return version;
    }

    /** Writes the function opcode and a library's source code. */
    void writeLibrary(byte[] code) throws IOException {
        require(RdbDialect.REDIS_7_0);
        writeByte(RdbType.FUNCTIONS);
        writeString(code);
    }

    void writeByte(int value) throws IOException {
        out.write(value);
    }

    void writeRaw(byte[] bytes) throws IOException {
        out.write(bytes);
    }

    void writeString(byte[] bytes) throws IOException {
        writeLength(bytes.length);
        out.write(bytes);
    }

    /** Writes an unsigned number in the length encoding. */
    void writeLength(long length) throws IOException {
        if (length >>> 6 == 0) {
            out.write((int) length);
        } else if (length >>> 14 == 0) {
            out.write((1 << 6) | (int) (length >>> 8));
            out.write((int) length);
        } else {
            boolean isShort = length >>> 32 == 0;
            out.write(isShort ? LENGTH_OF_32_BITS : LENGTH_OF_32_BITS + 1);
            for (int shift = isShort ? 24 : 56; shift >= 0; shift -= Byte.SIZE) {
                out.write((int) (length >>> shift));
            }
        }
    }

    /** Writes a little-endian integer of the given size. */
    void writeNumber(long number, int bytes) throws IOException {
        for (int i = 0; i < bytes; i++) {
            out.write((int) (number >>> (i * Byte.SIZE)));
        }
    }
}
