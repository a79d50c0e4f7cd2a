package io.murmur.redis.rdb;

import static io.murmur.redis.rdb.DumpException.check;

import java.io.ByteArrayInputStream;
import java.io.IOException;

/** Reads and writes DUMP payloads, which consist of a type byte, the value, the RDB version and a checksum. */
public final class DumpPayload {

    static final int VERSION_BYTES = 2;
    private static final int FOOTER_BYTES = VERSION_BYTES + Long.BYTES;

    /** The RDB version of Redis 5, which all later Redis and Valkey releases can read. */
    private static final int BASE_VERSION = 9;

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
        return encode(value, RdbDialect.REDIS_8_12);
    }

    /**
     * Encodes a value for the servers that read a dialect.
     *
     * @throws DumpException if those servers cannot store the value
     */
    public static byte[] write(RedisValue value, RdbDialect dialect) throws DumpException {
        if (hasExpiringFields(value) && !dialect.hasFieldExpiry()) {
            throw new DumpException("a hash whose fields expire, which " + dialect.servers() + " cannot store");
        }
        if (hasExpiringMembers(value) && !dialect.hasMemberExpiry()) {
            throw new DumpException("a set whose members expire, which " + dialect.servers() + " cannot store");
        }
        return encode(value, dialect);
    }

    private static byte[] encode(RedisValue value, RdbDialect dialect) {
        ValueWriter out = new ValueWriter(dialect);
        out.write(value);
        return out.finish(version(value, dialect));
    }

    /** Returns the oldest RDB version that can represent the value. */
    private static int version(RedisValue value, RdbDialect dialect) {
        if (hasExpiringFields(value)) {
            return (dialect == RdbDialect.VALKEY_9 ? dialect : RdbDialect.REDIS_7_4).version();
        }
        if (hasExpiringMembers(value)) {
            return dialect.version();
        }
        return value instanceof RedisValue.Stream
                ? Math.min(dialect.version(), RdbDialect.REDIS_7_2.version())
                : BASE_VERSION;
    }

    private static boolean hasExpiringFields(RedisValue value) {
        return value instanceof RedisValue.Fields hash
                && hash.fields().stream().anyMatch(field -> field.expiresAtMillis() != RedisValue.Field.NEVER);
    }

    private static boolean hasExpiringMembers(RedisValue value) {
        return value instanceof RedisValue.Members set
                && set.members().stream().anyMatch(member -> member.expiresAtMillis() != RedisValue.Field.NEVER);
    }
}
