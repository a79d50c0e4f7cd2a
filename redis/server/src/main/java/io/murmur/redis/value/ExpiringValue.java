package io.murmur.redis.value;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.nio.ByteBuffer;

/**
 * An encoded value and the expiry time of the cell that stores it.
 *
 * <p>A cell normally expires with its key. If all fields of a hash or all members of a set have a TTL, the cell must
 * expire with the last of them, but {@code TTL} still reports the key's own time, and that time applies again when a
 * persistent field is added. So hashes and expiring sets begin with a flag that marks this case. If it is set, the
 * expiry times of the last element and of the key follow.
 *
 * <p>All times are in milliseconds since the Unix epoch, or {@link Cell#NEVER}.
 *
 * @param bytes must not be modified
 */
public record ExpiringValue(byte[] bytes, long expiresAtMillis) {

    private static final int FLAG_OFFSET = TypedValue.HEADER_BYTES;
    private static final int LAST_ELEMENT_OFFSET = FLAG_OFFSET + 1;
    private static final int KEY_OFFSET = LAST_ELEMENT_OFFSET + Long.BYTES;

    /** Combines an encoded value of any type with the expiry time of its key. */
    public static ExpiringValue of(byte[] value, long keyExpiresAtMillis) {
        if (!allElementsExpire(value)) {
            return new ExpiringValue(value, keyExpiresAtMillis);
        }
        byte[] copy = value.clone();
        ByteBuffer buffer = ByteBuffer.wrap(copy).putLong(KEY_OFFSET, keyExpiresAtMillis);
        return new ExpiringValue(copy, Math.min(keyExpiresAtMillis, buffer.getLong(LAST_ELEMENT_OFFSET)));
    }

    /** Returns the expiry time of the key itself, regardless of its fields or members. */
    public static long keyExpiresAtMillis(Cell.Live cell) {
        return allElementsExpire(cell.value())
                ? ByteBuffer.wrap(cell.value()).getLong(KEY_OFFSET)
                : cell.expiresAtMillis();
    }

    private static boolean allElementsExpire(byte[] value) {
        TypedValue.Kind kind = TypedValue.kindOf(value);
        return (kind == TypedValue.Kind.HASH || kind == TypedValue.Kind.EXPIRING_SET) && value[FLAG_OFFSET] != 0;
    }

    /**
     * Writes the expiry header of a hash or set. If all elements expire, the header includes the last element's expiry
     * time and a placeholder for the key's, which {@link #of} fills in.
     */
    static void writeHeader(WireWriter out, long lastElementExpiresAtMillis) {
        out.writeByte(lastElementExpiresAtMillis == Cell.NEVER ? 0 : 1);
        if (lastElementExpiresAtMillis != Cell.NEVER) {
            out.writeLong(lastElementExpiresAtMillis);
            out.writeLong(Cell.NEVER);
        }
    }

    static void skipHeader(WireReader in) {
        if (in.readBoolean()) {
            in.readLong();
            in.readLong();
        }
    }
}
