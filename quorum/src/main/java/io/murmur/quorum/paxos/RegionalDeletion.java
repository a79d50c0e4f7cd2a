package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.spi.atomic.UpdateFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@linkplain UpdateFunction#isDeletion deletion} within one of several regions. Like a plain delete, it always
 * writes a tombstone, and never depends on another region.
 */
record RegionalDeletion<R>(UpdateFunction<R> deletion) implements UpdateFunction.OfCell<R> {

    @Override
    public Update<R> applyToCell(Cell current, long wallMillis) {
        return new Update.Remove<>(deletion.applyToCell(current, wallMillis).result(), true);
    }

    @Override
    public byte @Nullable [] encodeResult(R result) {
        return deletion.encodeResult(result);
    }

    @Override
    public R decodeResult(byte @Nullable [] encoded) {
        return deletion.decodeResult(encoded);
    }
}
