package io.murmur.model;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Creates and recognizes expired stubs: the small cells with which compaction replaces expired values until they can be
 * purged.
 *
 * <p>A stub has the version, {@link Digest} and purge time of the original cell, and {@linkplain Cell#compare compares}
 * equal to it. Replicas therefore agree whether or not they have compacted, which they would not with a tombstone.
 *
 * <p>A stub is a {@link Cell.Live} whose expiry time is a negative constant, so it is unreadable at any clock setting.
 * Its value holds the original expiry time and checksum, and the cause of the expiry.
 */
@SuppressWarnings("EnumOrdinal")
public final class ExpiredStub {

    /** Size of a stub's value, in bytes. */
    public static final int VALUE_BYTES = Long.BYTES + Integer.BYTES + 1;

    /** Lower than the expiry of any eviction tombstone, but high enough that time differences do not overflow. */
    private static final long EXPIRY = Long.MIN_VALUE / 2;

    private ExpiredStub() {}

    /** Returns the stub for a value that has expired. The cause is null for a placeholder, whose expiry has no event. */
    public static Cell.Live of(Cell.Live expired, Expiration.@Nullable Cause cause) {
        byte[] bytes = ByteBuffer.allocate(VALUE_BYTES)
                .putLong(originalExpiry(expired))
                .putInt(expired.checksum())
                .put((byte) (cause == null ? -1 : cause.ordinal()))
                .array();
        return new Cell.Live(
                expired.version(),
                EXPIRY,
                new TypedValue(TypedValue.Kind.EXPIRED_STUB, bytes),
                expired.lastChange(),
                expired.messageStamp(),
                expired.isUnsettled());
    }

    /** Returns whether a cell is a stub. */
    public static boolean isStub(Cell.Live cell) {
        return cell.kind() == TypedValue.Kind.EXPIRED_STUB;
    }

    /** Returns the cause of a stub's expiry, or null if the stub has replaced a placeholder. Old backups have no cause. */
    public static Expiration.@Nullable Cause causeOf(Cell.Live stub) {
        int code = stub.bytes().length < VALUE_BYTES ? 0 : stub.bytes()[VALUE_BYTES - 1];
        return code < 0 ? null : Expiration.Cause.values()[code];
    }

    /** Returns the expiry time of a cell or, for a stub, of the cell that it replaced, in epoch milliseconds. */
    static long originalExpiry(Cell.Live cell) {
        return isStub(cell) ? ByteBuffer.wrap(cell.bytes()).getLong() : cell.expiresAtMillis();
    }

    static int originalChecksum(Cell.Live stub) {
        return ByteBuffer.wrap(stub.bytes()).getInt(Long.BYTES);
    }

    /** Compares two cells of the same version, of which at least one is a stub. A stub wins over a different value. */
    static int compare(Cell.Live a, Cell.Live b) {
        int byChecksum = Integer.compare(a.checksum(), b.checksum());
        return byChecksum == 0 || isStub(a) == isStub(b) ? byChecksum : Boolean.compare(isStub(a), isStub(b));
    }
}
