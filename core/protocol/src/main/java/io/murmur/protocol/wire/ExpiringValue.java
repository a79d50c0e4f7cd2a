package io.murmur.protocol.wire;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import java.nio.ByteBuffer;

/**
 * An encoded value and the expiry time of the cell that stores it.
 *
 * <p>A cell normally expires with its key. If all fields of a hash or all members of a set have a TTL, the cell must
 * expire with the last of them, but {@code TTL} still reports the key's own time, and that time applies again when a
 * persistent field is added. So hashes and expiring sets begin with a flag that marks this case. If it is set, the
 * expiry times of the last element and of the key follow. A paged hash or set has these two times in the header of
 * its root, which is otherwise empty.
 *
 * <p>All times are in milliseconds since the Unix epoch, or {@link Cell#NEVER}.
 */
public record ExpiringValue(TypedValue value, long expiresAtMillis) {

    private static final int FLAG_OFFSET = 0;
    private static final int TIMES_OFFSET = FLAG_OFFSET + 1;
    private static final int TIMES_BYTES = 2 * Long.BYTES;
    private static final byte[] NO_TIMES = {};
    private static final int NO_OFFSET = -1;

    /** Combines an encoded value of any type with the expiry time of its key. */
    public static ExpiringValue of(TypedValue value, long keyExpiresAtMillis) {
        int offset = timesOffset(value);
        if (offset == NO_OFFSET) {
            return new ExpiringValue(value, keyExpiresAtMillis);
        }
        ByteBuffer bytes = ByteBuffer.wrap(value.bytes().clone()).putLong(offset + Long.BYTES, keyExpiresAtMillis);
        return new ExpiringValue(value.withBytes(bytes.array()), Math.min(keyExpiresAtMillis, bytes.getLong(offset)));
    }

    /** Returns the expiry time of the key itself, regardless of its fields or members. */
    public static long keyExpiresAtMillis(Cell.Live cell) {
        int offset = timesOffset(cell.value());
        return offset == NO_OFFSET
                ? cell.expiresAtMillis()
                : ByteBuffer.wrap(cell.bytes()).getLong(offset + Long.BYTES);
    }

    /** Returns the position of the two times if all elements of the value expire, or else {@link #NO_OFFSET}. */
    private static int timesOffset(TypedValue value) {
        return switch (value.kind()) {
            case HASH, EXPIRING_SET -> value.bytes()[FLAG_OFFSET] != 0 ? TIMES_OFFSET : NO_OFFSET;
            case PAGED_HASH, PAGED_SET -> rootTimesOffset(value.bytes());
            default -> NO_OFFSET;
        };
    }

    private static int rootTimesOffset(byte[] root) {
        try {
            WireReader in = new WireReader(root);
            in.skip(TypedValue.ROOT_FIXED_BYTES);
            // The next page number precedes the header.
            in.readVarint();
            return in.readCount(in.remaining()) == TIMES_BYTES ? in.position() : NO_OFFSET;
        } catch (MalformedException e) {
            // The operations that read the elements report the damage.
            return NO_OFFSET;
        }
    }

    private static byte[] times(long lastElementExpiresAtMillis, long keyExpiresAtMillis) {
        return ByteBuffer.allocate(TIMES_BYTES)
                .putLong(lastElementExpiresAtMillis)
                .putLong(keyExpiresAtMillis)
                .array();
    }

    /** Returns the root header for the union of two hashes, sets, sorted sets or lists, whose keys have no TTL. */
    public static byte[] mergeRootHeaders(byte[] first, byte[] second) {
        return first.length == 0 || second.length == 0
                ? NO_TIMES
                : rootHeader(Math.max(
                        ByteBuffer.wrap(first).getLong(),
                        ByteBuffer.wrap(second).getLong()));
    }

    /** Returns the header for the root of a paged hash or set. {@link #of} fills in the key's expiry time. */
    public static byte[] rootHeader(long lastElementExpiresAtMillis) {
        return lastElementExpiresAtMillis == Cell.NEVER ? NO_TIMES : times(lastElementExpiresAtMillis, Cell.NEVER);
    }

    /**
     * Writes the expiry header of a flat hash or set. If all elements expire, the header has the last element's expiry
     * time and a placeholder for the key's, which {@link #of} fills in.
     */
    public static void writeHeader(WireWriter out, long lastElementExpiresAtMillis) {
        out.writeByte(lastElementExpiresAtMillis == Cell.NEVER ? 0 : 1);
        if (lastElementExpiresAtMillis != Cell.NEVER) {
            out.writeLong(lastElementExpiresAtMillis);
            out.writeLong(Cell.NEVER);
        }
    }

    public static void skipHeader(WireReader in) {
        if (in.readBoolean()) {
            in.readLong();
            in.readLong();
        }
    }
}
