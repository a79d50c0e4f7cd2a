package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.spi.atomic.UpdateFunction;
import io.murmur.spi.atomic.UpdateFunction.Update;
import org.jspecify.annotations.Nullable;

/**
 * A put or delete as an atomic operation. It does not depend on the current value, so replicas need not read that
 * value, and the write can be forwarded to another coordinator.
 *
 * @param value the value to write, in its stored form, or null to delete the key
 */
public record BlindWrite(@Nullable TypedValue value, long expiresAtMillis) implements UpdateFunction<Boolean> {

    public static final BlindWrite DELETE = new BlindWrite(null, Cell.NEVER);

    /** Returns a write that stores the value and expiry time of a cell, or a delete if the cell is a tombstone. */
    public static BlindWrite of(Cell cell) {
        return cell instanceof Cell.Live live ? new BlindWrite(live.value(), live.expiresAtMillis()) : DELETE;
    }

    /** Returns the cell that this write stores under a version. */
    public Cell cell(Version version) {
        return value == null ? new Cell.Tombstone(version) : new Cell.Live(version, expiresAtMillis, value);
    }

    /** Returns whether the value is the root of a paged collection. */
    public boolean isPaged() {
        return value != null && value.isPaged();
    }

    /**
     * Returns this write with a collection id derived from {@code version}, if its value is the root of a paged
     * collection. A restamped write needs a new id, because another client may already have renamed the collection of
     * the earlier attempt, or changed it so that its pages are deleted.
     */
    public BlindWrite withCollectionIdFor(Version version) {
        return value != null && isPaged() ? new BlindWrite(value.withCollectionIdFor(version), expiresAtMillis) : this;
    }

    @Override
    public boolean isDeletion() {
        return value == null;
    }

    @Override
    public boolean usesStoredForm() {
        return true;
    }

    @Override
    public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
        return value == null ? new Update.Remove<>(true, true) : new Update.Put<>(value, expiresAtMillis, true);
    }

    /** Returns whether a cell already has the content of this write, so that applying it would change nothing. */
    boolean matches(Cell current) {
        return current instanceof Cell.Live live
                ? expiresAtMillis == live.expiresAtMillis() && live.value().equals(value)
                : value == null;
    }

    @Override
    public byte @Nullable [] encodeResult(Boolean result) {
        return null;
    }

    @Override
    public Boolean decodeResult(byte @Nullable [] encoded) {
        return true;
    }
}
