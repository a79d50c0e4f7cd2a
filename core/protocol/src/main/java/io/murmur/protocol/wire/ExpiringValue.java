package io.murmur.protocol.wire;

import io.murmur.model.Cell;
import io.murmur.model.Expiration;
import io.murmur.model.ExpiredStub;
import io.murmur.model.TypedValue;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An encoded value and the expiry time of the cell that stores it. Also reads and changes the header of a hash or set
 * whose elements have TTLs, which contains four times:
 *
 * <ol>
 *   <li>The expiry of the last element, if all have one. The cell must expire with it.
 *   <li>The expiry of the key itself, which {@code TTL} reports, and which applies again when a persistent element is
 *       added.
 *   <li>The expiry of the first element that is still stored.
 *   <li>The time up to which elements have expired on any clock, because a client may have seen that
 *       (docs/design/eviction.md#expiry).
 * </ol>
 *
 * <p>A flat value starts with half the number of its times, and a paged one has them as the header of its root. Values
 * from older backups have only the first two. All times are in milliseconds since the Unix epoch, or {@link Cell#NEVER}.
 */
public record ExpiringValue(TypedValue value, long expiresAtMillis) {

    private static final int LAST = 0;
    private static final int KEY = Long.BYTES;
    private static final int FIRST = 2 * Long.BYTES;
    private static final int EXPIRED_UP_TO = 3 * Long.BYTES;
    private static final int PAIR_BYTES = 2 * Long.BYTES;
    private static final byte[] NO_TIMES = {};
    private static final int NO_OFFSET = -1;

    /** Combines an encoded value of any type with the expiry time of its key. */
    public static ExpiringValue of(TypedValue value, long keyExpiresAtMillis) {
        return offsetOf(value, KEY) == NO_OFFSET
                ? new ExpiringValue(value, keyExpiresAtMillis)
                : new ExpiringValue(
                        with(value, KEY, keyExpiresAtMillis),
                        Math.min(keyExpiresAtMillis, get(value, LAST, Cell.NEVER)));
    }

    /** Returns the expiry time of the key itself, regardless of its fields or members. */
    public static long keyExpiresAtMillis(Cell.Live cell) {
        return get(cell.value(), LAST, Cell.NEVER) == Cell.NEVER
                ? cell.expiresAtMillis()
                : get(cell.value(), KEY, Cell.NEVER);
    }

    /** Returns when and why a value expires. It must not be a placeholder. */
    public static Expiration expirationOf(Cell.Live cell) {
        return new Expiration(cell.originalExpiry(), Objects.requireNonNull(causeOf(cell)));
    }

    /** Returns why a value expires, or null for a placeholder, which clients see as an absent key. */
    public static Expiration.@Nullable Cause causeOf(Cell.Live cell) {
        if (ExpiredStub.isStub(cell)) {
            return ExpiredStub.causeOf(cell);
        }
        if (keyExpiresAtMillis(cell) <= cell.expiresAtMillis()) {
            return TagEnvelope.unwrap(cell).value().isPlaceholder() ? null : Expiration.Cause.KEY;
        }
        boolean isHash = cell.kind() == TypedValue.Kind.HASH || cell.kind() == TypedValue.Kind.PAGED_HASH;
        return isHash ? Expiration.Cause.LAST_FIELD : Expiration.Cause.LAST_MEMBER;
    }

    /** Returns whether the elements of this kind of value can expire. */
    public static boolean mayHaveExpiringElements(TypedValue.@Nullable Kind kind) {
        return kind == TypedValue.Kind.HASH
                || kind == TypedValue.Kind.EXPIRING_SET
                || kind == TypedValue.Kind.PAGED_HASH
                || kind == TypedValue.Kind.PAGED_SET;
    }

    /** Returns when the first stored element of a cell expires or has expired, or {@link Cell#NEVER}. */
    public static long firstElementExpiry(@Nullable Cell cell) {
        return cell instanceof Cell.Live live ? get(live.value(), FIRST, Cell.NEVER) : Cell.NEVER;
    }

    /** Returns whether an element of an unexpired value may have expired by a time, although no header records that. */
    public static boolean hasUnrecordedExpiry(@Nullable Cell cell, long wallMillis) {
        Cell.Live live = Cell.visible(cell, wallMillis);
        return live != null && firstElementExpiry(live) <= wallMillis && expiredUpTo(live) < wallMillis;
    }

    /** Returns the cell with a header that makes the elements that have expired by a time stay expired on any clock. */
    public static Cell recordExpiries(Cell cell, long wallMillis) {
        return cell instanceof Cell.Live live && hasUnrecordedExpiry(live, wallMillis)
                ? live.withValue(with(live.value(), EXPIRED_UP_TO, wallMillis))
                : cell;
    }

    /** Returns the result of a read, in which no further elements expire while the reader decodes it. */
    public static Cell.Live stopClock(Cell.Live cell) {
        return offsetOf(cell.value(), EXPIRED_UP_TO) == NO_OFFSET
                ? cell
                : cell.withValue(with(cell.value(), EXPIRED_UP_TO, ~expiredUpTo(cell)));
    }

    /** Returns the time that decides which elements of a value have expired, given the reader's clock. */
    public static long elementTime(Cell.Live cell, long nowMillis) {
        long recorded = get(cell.value(), EXPIRED_UP_TO, 0);
        return recorded < 0 ? ~recorded : Math.max(recorded, nowMillis);
    }

    private static long expiredUpTo(Cell.Live cell) {
        return elementTime(cell, 0);
    }

    private static long get(TypedValue value, int time, long ifAbsent) {
        int offset = offsetOf(value, time);
        return offset == NO_OFFSET ? ifAbsent : ByteBuffer.wrap(value.bytes()).getLong(offset);
    }

    private static TypedValue with(TypedValue value, int time, long millis) {
        return value.withBytes(ByteBuffer.wrap(value.bytes().clone())
                .putLong(offsetOf(value, time), millis)
                .array());
    }

    /** Returns the position of one of the times in a value, or {@link #NO_OFFSET}. */
    private static int offsetOf(TypedValue value, int time) {
        if (!mayHaveExpiringElements(value.kind())) {
            return NO_OFFSET;
        }
        byte[] bytes = value.bytes();
        if (!value.isPaged()) {
            boolean isPresent = time + Long.BYTES < bytes.length && time < bytes[0] * PAIR_BYTES;
            return isPresent ? 1 + time : NO_OFFSET;
        }
        try {
            WireReader in = new WireReader(bytes);
            in.skip(TypedValue.ROOT_FIXED_BYTES);
            // The next page number precedes the header.
            in.readVarint();
            return time + Long.BYTES <= in.readCount(in.remaining() - 1) ? in.position() + time : NO_OFFSET;
        } catch (MalformedException e) {
            // The operations that read the elements report the damage.
            return NO_OFFSET;
        }
    }

    /** Returns the times of a hash or set, or none if no element expires. {@link #of} fills in the key's expiry. */
    public static byte[] header(long firstMillis, long lastMillis, long expiredUpToMillis) {
        return firstMillis == Cell.NEVER
                ? NO_TIMES
                : ByteBuffer.allocate(2 * PAIR_BYTES)
                        .putLong(LAST, lastMillis)
                        .putLong(KEY, Cell.NEVER)
                        .putLong(FIRST, firstMillis)
                        .putLong(EXPIRED_UP_TO, firstMillis <= expiredUpToMillis ? expiredUpToMillis : 0)
                        .array();
    }

    /** Returns the root header for the union of two new hashes, sets, sorted sets or lists, whose keys have no TTL. */
    public static byte[] mergeRootHeaders(byte[] one, byte[] other) {
        return header(
                Math.min(timeIn(one, FIRST), timeIn(other, FIRST)),
                Math.max(timeIn(one, LAST), timeIn(other, LAST)),
                0);
    }

    private static long timeIn(byte[] header, int time) {
        return time < header.length ? ByteBuffer.wrap(header).getLong(time) : Cell.NEVER;
    }

    /** Returns the size of the times in a new value. */
    public static int headerBytes(TypedValue value) {
        return offsetOf(value, EXPIRED_UP_TO) == NO_OFFSET ? 0 : 2 * PAIR_BYTES;
    }

    /** Writes the {@link #header} of a flat hash or set. */
    public static void writeHeader(WireWriter out, byte[] header) {
        out.writeByte(header.length / PAIR_BYTES);
        out.writeRaw(header);
    }

    public static void skipHeader(WireReader in) {
        in.skip(in.readByte() * PAIR_BYTES);
    }
}
