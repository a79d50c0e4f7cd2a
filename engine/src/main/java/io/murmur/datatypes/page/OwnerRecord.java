package io.murmur.datatypes.page;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.atomic.UpdateFunction;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Names the key that holds a collection's root. The record is written before the first page, and deleted only when the
 * root can never reappear, so pages without an owner record are garbage. The nested types are the atomic operations on
 * a record, which return whether they succeeded.
 *
 * @param key the bytes of the root's key, in the parent of the record's cache
 * @param leaseEndMillis the time until which no page may be deleted, in milliseconds since the Unix epoch
 */
public record OwnerRecord(byte[] key, long leaseEndMillis) {
    private static final byte FORMAT = 1;
    private static final int HEADER_BYTES = 1 + Long.BYTES;

    static OwnerRecord of(Cell.Live cell) {
        byte[] value = cell.bytes();
        return new OwnerRecord(
                Arrays.copyOfRange(value, HEADER_BYTES, value.length),
                ByteBuffer.wrap(value).getLong(1));
    }

    /** Returns the cell that replaces {@code current} when the root moves to {@code key}. */
    static Cell moved(Cell current, Key key) {
        long leaseEndMillis = current instanceof Cell.Live live ? of(live).leaseEndMillis : 0;
        return new Cell.Live(Version.ZERO, Cell.NEVER, new OwnerRecord(key.bytes(), leaseEndMillis).encode());
    }

    private TypedValue encode() {
        return TypedValue.string(ByteBuffer.allocate(HEADER_BYTES + key.length)
                .put(FORMAT)
                .putLong(leaseEndMillis)
                .put(key)
                .array());
    }

    private static UpdateFunction.Update<Boolean> put(byte[] key, long leaseEndMillis) {
        return new UpdateFunction.Update.Put<>(new OwnerRecord(key, leaseEndMillis).encode(), Cell.NEVER, true);
    }

    /** Creates the record. Keeps an existing one, because the collection may have been renamed. */
    public record Create(Key key, Duration lease) implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return current == null
                    ? put(key.bytes(), lease.isZero() ? 0 : wallMillis + lease.toMillis())
                    : new Update.Keep<>(true);
        }
    }

    /**
     * Tests whether the record exists. Like any atomic operation, the test also copies the record to a quorum of its
     * level.
     */
    public record Exists() implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return new Update.Keep<>(current != null);
        }
    }

    /**
     * Replaces the lease of an upload. Fails if the sweeper has deleted the record, or if the record names another key.
     */
    public record Renew(Key key, Duration lease) implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return current != null && Arrays.equals(of(current).key, key.bytes())
                    ? put(key.bytes(), wallMillis + lease.toMillis())
                    : new Update.Keep<>(false);
        }
    }

    /** Extends the lease for a reader. Fails if the collection has no stored pages. */
    record Retain(Duration lease) implements UpdateFunction<Boolean> {
        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            if (current == null) {
                return new Update.Keep<>(false);
            }
            OwnerRecord owner = of(current);
            return put(owner.key, Math.max(owner.leaseEndMillis, wallMillis + lease.toMillis()));
        }
    }

    /** Deletes the record, unless a rename or a lease has changed it since it was read. */
    public record Retire(Cell.Live expected) implements UpdateFunction<Boolean> {
        boolean matches(Cell.@Nullable Live current) {
            return current != null
                    && current.lastChange().equals(expected.lastChange())
                    && current.value().equals(expected.value());
        }

        @Override
        public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
            return matches(current) ? new Update.Remove<>(true) : new Update.Keep<>(false);
        }
    }
}
