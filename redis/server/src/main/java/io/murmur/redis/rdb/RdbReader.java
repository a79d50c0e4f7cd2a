package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.murmur.model.Units;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/**
 * Reads RDB primitives: lengths, strings and integers. Enforces a size limit per value, and does not allocate memory
 * for input that has not been read.
 */
final class RdbReader {

    private static final int ENCODED = 3;
    private static final int LENGTH_OF_32_BITS = 0x80;
    private static final int LENGTH_OF_64_BITS = 0x81;
    private static final int COMPRESSED = 3;

    private final InputStream in;
    private final int maxBytes;
    private long bytesLeft;

    /**
     * Creates a reader.
     *
     * @param maxBytes the maximum total size of one value's strings
     */
    RdbReader(InputStream in, int maxBytes) {
        this.in = in;
        this.maxBytes = maxBytes;
        this.bytesLeft = maxBytes;
    }

    /** Resets the size accounting for the next value. */
    void startValue() {
        bytesLeft = maxBytes;
    }

    /** Returns the size of the strings read since {@link #startValue}. */
    long valueBytes() {
        return maxBytes - bytesLeft;
    }

    /** Reads an unsigned byte. */
    int readByte() throws IOException {
        int next = in.read();
        check(next >= 0);
        return next;
    }

    /** Reads a signed little-endian integer of up to 8 bytes. */
    long readNumber(int bytes) throws IOException {
        return new PackedBytes(readBytes(bytes)).readNumber(bytes);
    }

    /** Reads a non-negative length or count. */
    long readLength() throws IOException {
        int first = readByte();
        check(first >>> 6 != ENCODED);
        return length(first);
    }

    /** Skips a length-encoded number without range checks, because it may be a sentinel such as -1. */
    void skipLength() throws IOException {
        anyLength(readByte());
    }

    /** Reads a length-encoded number that may use all 64 bits. */
    long readUnsigned() throws IOException {
        return anyLength(readByte());
    }

    private long length(int first) throws IOException {
        long length = anyLength(first);
        check(length >= 0);
        return length;
    }

    private long anyLength(int first) throws IOException {
        if (first >>> 6 == 0) {
            return first;
        }
        if (first >>> 6 == 1) {
            return ((first & 0x3FL) << 8) | readByte();
        }
        check(first == LENGTH_OF_32_BITS || first == LENGTH_OF_64_BITS);
        long length = 0;
        for (int i = first == LENGTH_OF_32_BITS ? 4 : 8; i > 0; i--) {
            length = (length << 8) | readByte();
        }
        return length;
    }

    /** Reads a raw, integer-encoded or compressed string. */
    byte[] readString() throws IOException {
        int first = readByte();
        if (first >>> 6 != ENCODED) {
            long length = length(first);
            byte[] bytes = readBytes(length);
            countBytes(length);
            return bytes;
        }
        int encoding = first & 0x3F;
        if (encoding == COMPRESSED) {
            long compressed = readLength();
            long length = readLength();
            byte[] bytes = readBytes(compressed);
            countBytes(length);
            return Lzf.decompress(bytes, (int) length);
        }
        check(encoding <= COMPRESSED);
        return Long.toString(readNumber(1 << encoding)).getBytes(US_ASCII);
    }

    /** Reads exactly {@code length} raw bytes. */
    byte[] readBytes(long length) throws IOException {
        if (length > maxBytes) {
            skip(length);
            throw tooLarge();
        }
        byte[] bytes = in.readNBytes((int) length);
        check(bytes.length >= length);
        return bytes;
    }

    /** Skips bytes, to distinguish an oversized value from truncated input. */
    private void skip(long length) throws IOException {
        try {
            in.skipNBytes(length);
        } catch (EOFException e) {
            throw DumpException.corrupt();
        }
    }

    /** Counts bytes against the current value's size limit. */
    void countBytes(long bytes) throws DumpException {
        if (bytes > bytesLeft) {
            throw tooLarge();
        }
        bytesLeft -= bytes;
    }

    private DumpException tooLarge() {
        return new DumpException("a value of more than " + Units.bytes(maxBytes));
    }
}
