package io.murmur.redis.rdb;

import java.io.ByteArrayInputStream;
import java.io.IOException;

/** Form of a value in the answer to DUMP: a type, the value, the version of the format, and a checksum of all that. */
public final class DumpPayload {

    static final int VERSION_BYTES = 2;
    private static final int FOOTER_BYTES = VERSION_BYTES + Long.BYTES;

    /** That of Redis 5, which all later ones and Valkey read. */
    private static final int PLAIN = 9;

    /** That of Redis 7.4, the first whose fields expire. */
    private static final int WITH_EXPIRING_FIELDS = 12;

    /** That of Redis 8.12, the newest, and the first whose members expire. */
    private static final int WITH_EXPIRING_MEMBERS = 17;

    /** That of Valkey 9, which has gone its own way. */
    private static final int OF_VALKEY = 80;

    private static final int NEWEST_OF_VALKEY = 80;

    private DumpPayload() {}

    /**
     * Returns the value of a payload.
     *
     * @param mostBytes of all strings of the value together
     * @throws DumpException when it is damaged, too new, or of a kind that there is not here
     */
    public static RedisValue read(byte[] payload, int mostBytes) throws DumpException {
        int end = contentLength(payload);
        ByteArrayInputStream in = new ByteArrayInputStream(payload, 0, end);
        try {
            RedisValue value = new ValueReader(new RdbReader(in, mostBytes)).read(in.read());
            if (in.available() > 0) {
                throw DumpException.damaged();
            }
            return value;
        } catch (DumpException e) {
            throw e;
        } catch (IOException e) {
            throw new IllegalStateException("bytes in memory cannot be read", e);
        }
    }

    /**
     * Returns how many bytes stand in front of the version and the checksum.
     *
     * @throws DumpException when these are wrong
     */
    static int contentLength(byte[] payload) throws DumpException {
        int end = payload.length - FOOTER_BYTES;
        if (end < 0) {
            throw wrong();
        }
        int version = (payload[end] & 0xFF) | ((payload[end + 1] & 0xFF) << Byte.SIZE);
        boolean isKnown = version <= WITH_EXPIRING_MEMBERS || (version >= OF_VALKEY && version <= NEWEST_OF_VALKEY);
        if (!isKnown || checksum(payload) != Crc64.of(payload, end + VERSION_BYTES)) {
            throw wrong();
        }
        return end;
    }

    private static DumpException wrong() {
        return new DumpException("DUMP payload version or checksum are wrong");
    }

    private static long checksum(byte[] payload) throws DumpException {
        PackedBytes in = new PackedBytes(payload);
        in.skip(payload.length - Long.BYTES);
        return in.readNumber(Long.BYTES);
    }

    /** Returns the payload of a value. A server that knows no expiry of fields or members refuses that of a value that has some. */
    public static byte[] write(RedisValue value) {
        ValueWriter out = new ValueWriter();
        out.write(value);
        return out.sealed(version(value));
    }

    /** Returns the least version that has all of a value. */
    private static int version(RedisValue value) {
        return switch (value) {
            case RedisValue.Fields hash
            when hash.fields().stream().anyMatch(field -> field.expiresAtMillis() != RedisValue.Field.NEVER) ->
                WITH_EXPIRING_FIELDS;
            case RedisValue.Members set
            when set.members().stream().anyMatch(member -> member.expiresAtMillis() != RedisValue.Field.NEVER) ->
                WITH_EXPIRING_MEMBERS;
            default -> PLAIN;
        };
    }
}
