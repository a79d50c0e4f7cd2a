package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.cluster.atomic.UpdateFunction.Update;
import io.murmur.model.Cell;
import org.jspecify.annotations.Nullable;

/**
 * A put or delete as an atomic operation. It does not depend on the current value, so replicas need not read that, and
 * it can be sent to another coordinator.
 *
 * @param cell the value to write, in its stored form, or a tombstone. Its version is ignored.
 */
public record BlindWrite(Cell cell) implements UpdateFunction<Boolean> {
    @Override
    public boolean isDeletion() {
        return cell instanceof Cell.Tombstone;
    }

    @Override
    public boolean usesStoredForm() {
        return true;
    }

    @Override
    public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
        return cell instanceof Cell.Live live
                ? new Update.Put<>(live.value(), live.expiresAtMillis(), true)
                : new Update.Remove<>(true, true);
    }

    /** Returns whether a cell already has the content of this write, so that applying it would change nothing. */
    boolean matches(Cell current) {
        return cell instanceof Cell.Live live
                ? current instanceof Cell.Live other
                        && live.expiresAtMillis() == other.expiresAtMillis()
                        && live.value().equals(other.value())
                : current instanceof Cell.Tombstone;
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
