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

    /** The RDB version of Redis 7.2, which introduced the active time of stream consumers. */
    private static final int WITH_ACTIVE_TIMES = 11;

    /** The RDB version of Redis 7.4, which introduced hash field expiry. */
    private static final int WITH_EXPIRING_FIELDS = 12;

    /** The RDB version of Redis 8.12, which introduced set member expiry. This is the newest supported version. */
    private static final int WITH_EXPIRING_MEMBERS = 17;

    /** The RDB version of Valkey 9, whose numbering diverges from Redis. */
    private static final int MIN_VALKEY_VERSION = 80;

    private static final int MAX_VALKEY_VERSION = 80;

    private DumpPayload() {}

    /**
     * Decodes a payload.
     *
     * @param maxBytes the maximum total size of the value's strings
     * @throws DumpException if the payload is corrupt or has an unsupported version or type
     */
    public static RedisValue read(byte[] payload, int maxBytes) throws DumpException {
        int end = contentLength(payload);
        ByteArrayInputStream in = new ByteArrayInputStream(payload, 0, end);
        try {
            RedisValue value = new ValueReader(new RdbReader(in, maxBytes)).read(in.read());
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
        boolean isKnown =
                version <= WITH_EXPIRING_MEMBERS || (version >= MIN_VALKEY_VERSION && version <= MAX_VALKEY_VERSION);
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

    /** Encodes a value. Servers without field or member expiry reject a payload that uses it. */
    public static byte[] write(RedisValue value) {
        ValueWriter out = new ValueWriter();
        out.write(value);
        return out.finish(version(value));
    }

    /** Returns the oldest RDB version that can represent the value. */
    private static int version(RedisValue value) {
        return switch (value) {
            case RedisValue.Fields hash
            when hash.fields().stream().anyMatch(field -> field.expiresAtMillis() != RedisValue.Field.NEVER) ->
                WITH_EXPIRING_FIELDS;
            case RedisValue.Members set
            when set.members().stream().anyMatch(member -> member.expiresAtMillis() != RedisValue.Field.NEVER) ->
                WITH_EXPIRING_MEMBERS;
            case RedisValue.Stream ignored -> WITH_ACTIVE_TIMES;
            default -> BASE_VERSION;
        };
    }
}
