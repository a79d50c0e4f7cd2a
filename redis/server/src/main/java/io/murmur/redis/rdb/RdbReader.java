package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/**
 * Reader of lengths, strings and numbers as Redis writes them to its dump files. It makes room for nothing that has not come, and reads no more than it may.
 */
final class RdbReader {

    private static final int ENCODED = 3;
    private static final int LENGTH_OF_32_BITS = 0x80;
    private static final int LENGTH_OF_64_BITS = 0x81;
    private static final int COMPRESSED = 3;

    private final InputStream in;
    private final int mostBytes;
    private long bytesLeft;

    /** @param mostBytes of one value, all its strings together */
    RdbReader(InputStream in, int mostBytes) {
        this.in = in;
        this.mostBytes = mostBytes;
        this.bytesLeft = mostBytes;
    }

    /** The next value begins: it may have as many bytes as the last. */
    void beginValue() {
        bytesLeft = mostBytes;
    }

    /** Returns the next byte, without a sign. */
    int readByte() throws IOException {
        int next = in.read();
        if (next < 0) {
            throw DumpException.damaged();
        }
        return next;
    }

    /** Returns a number of so many bytes, at most 8, the lowest first, with its sign. */
    long readNumber(int bytes) throws IOException {
        return new PackedBytes(readBytes(bytes)).readNumber(bytes);
    }

    /** Returns a length or a count, at least 0. */
    long readLength() throws IOException {
        int first = readByte();
        if (first >>> 6 == ENCODED) {
            throw DumpException.damaged();
        }
        return length(first);
    }

    /** Passes a length by, which may be one that stands for none. */
    void skipLength() throws IOException {
        anyLength(readByte());
    }

    private long length(int first) throws IOException {
        long length = anyLength(first);
        if (length < 0) {
            throw DumpException.damaged();
        }
        return length;
    }

    private long anyLength(int first) throws IOException {
        if (first >>> 6 == 0) {
            return first;
        }
        if (first >>> 6 == 1) {
            return ((first & 0x3FL) << 8) | readByte();
        }
        if (first != LENGTH_OF_32_BITS && first != LENGTH_OF_64_BITS) {
            throw DumpException.damaged();
        }
        long length = 0;
        for (int i = first == LENGTH_OF_32_BITS ? 4 : 8; i > 0; i--) {
            length = (length << 8) | readByte();
        }
        return length;
    }

    /** Returns a string, also one that was written as a number, or compressed. */
    byte[] readString() throws IOException {
        int first = readByte();
        if (first >>> 6 != ENCODED) {
            long length = length(first);
            byte[] bytes = readBytes(length);
            take(length);
            return bytes;
        }
        int encoding = first & 0x3F;
        if (encoding == COMPRESSED) {
            long compressed = readLength();
            long length = readLength();
            byte[] bytes = readBytes(compressed);
            take(length);
            return Lzf.decompress(bytes, (int) length);
        }
        if (encoding > COMPRESSED) {
            throw DumpException.damaged();
        }
        return Long.toString(readNumber(1 << encoding)).getBytes(US_ASCII);
    }

    /** Returns so many bytes as they are. */
    byte[] readBytes(long length) throws IOException {
        if (length > mostBytes) {
            skip(length);
            throw tooLong();
        }
        byte[] bytes = in.readNBytes((int) length);
        if (bytes.length < length) {
            throw DumpException.damaged();
        }
        return bytes;
    }

    /** Finds out whether so many bytes are there at all. */
    private void skip(long length) throws IOException {
        try {
            in.skipNBytes(length);
        } catch (EOFException e) {
            throw DumpException.damaged();
        }
    }

    /** Counts what is to be a part of the value. */
    private void take(long bytes) throws DumpException {
        if (bytes > bytesLeft) {
            throw tooLong();
        }
        bytesLeft -= bytes;
    }

    private DumpException tooLong() {
        return new DumpException("a value of more than " + mostBytes + " bytes");
    }
}
