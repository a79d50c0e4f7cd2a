package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Reads and writes DUMP payloads, which consist of a type byte, the value, the RDB version and a checksum. */
public final class DumpPayload {

    private static final int VERSION_BYTES = 2;
    private static final int FOOTER_BYTES = VERSION_BYTES + Long.BYTES;

    private DumpPayload() {}

    /**
     * Decodes a payload.
     *
     * @param maxBytes the maximum total size of the value's strings
     * @throws DumpException if the payload is corrupt or has an unsupported version or type
     */
    public static RedisValue read(byte[] payload, int maxBytes) throws DumpException {
        return read(payload, maxBytes, ElementCollector.MAX_ELEMENTS);
    }

    /** Like {@link #read}, but for a payload from a trusted server, whose value may have any number of elements. */
    public static RedisValue readTrusted(byte[] payload) throws DumpException {
        return read(payload, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    private static RedisValue read(byte[] payload, int maxBytes, int maxElements) throws DumpException {
        int end = contentLength(payload);
        ByteArrayInputStream in = new ByteArrayInputStream(payload, 0, end);
        try {
            RedisValue value = new ValueReader(new RdbReader(in, maxBytes), maxElements).read(in.read());
            check(in.available() == 0);
            return value;
        } catch (DumpException e) {
            throw e;
        } catch (IOException e) {
            throw new IllegalStateException("unexpected I/O error while reading a byte array", e);
        }
    }

    /**
     * Validates the footer and returns the number of bytes before it.
     *
     * @throws DumpException if the version or checksum is invalid
     */
    static int contentLength(byte[] payload) throws DumpException {
        int end = payload.length - FOOTER_BYTES;
        if (end < 0) {
            throw invalidFooter();
        }
        int version = (payload[end] & 0xFF) | ((payload[end + 1] & 0xFF) << Byte.SIZE);
        boolean isKnown = version <= RdbDialect.REDIS_8_12.version() || version == RdbDialect.VALKEY_9.version();
        if (!isKnown || checksum(payload) != Crc64.of(payload, end + VERSION_BYTES)) {
            throw invalidFooter();
        }
        return end;
    }

    private static DumpException invalidFooter() {
        return new DumpException("DUMP payload version or checksum are wrong");
    }

    private static long checksum(byte[] payload) throws DumpException {
        PackedBytes in = new PackedBytes(payload);
        in.skip(payload.length - Long.BYTES);
        return in.readNumber(Long.BYTES);
    }

    /** Encodes a value for the newest Redis. Servers without field or member expiry reject a payload that uses it. */
    public static byte[] write(RedisValue value) {
        return encode(out -> new ValueWriter(out, RdbDialect.REDIS_8_12, null).write(value));
    }

    /**
     * Encodes a value for the servers that read a dialect.
     *
     * @throws DumpException if those servers cannot store the value
     */
    public static byte[] write(RedisValue value, RdbDialect dialect) throws DumpException {
        try {
            return encode(out -> new ValueWriter(out, dialect, null).write(value));
        } catch (UncheckedIOException e) {
            if (e.getCause() instanceof DumpException unsupported) {
                throw unsupported;
            }
            throw e;
        }
    }

    /** Writes the part of a payload that precedes the footer. */
    interface Content {
        void writeTo(RdbWriter out) throws IOException;
    }

    /**
     * Returns the content, followed by the oldest RDB version that can represent it and the checksum.
     *
     * @throws UncheckedIOException if the content throws an exception
     */
    static byte[] encode(Content content) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        RdbWriter out = new RdbWriter(bytes);
        try {
            content.writeTo(out);
            out.writeNumber(out.version(), VERSION_BYTES);
            out.writeNumber(Crc64.of(bytes.toByteArray(), bytes.size()), Long.BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }
}
