package io.murmur.quorum.paxos;

import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.atomic.UpdateFunction;
import io.murmur.model.Cell;
import io.murmur.protocol.wire.TagEnvelope;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@linkplain UpdateFunction#isDeletion deletion} within one of several regions. Like a plain delete, it always
 * writes a tombstone, and never depends on another region.
 */
record RegionalDeletion<R>(UpdateFunction<R> deletion, String region) implements UpdateFunction.OfCell<R> {

    /**
     * Returns whether the deletion may overwrite a transaction's intent, which it does if resolving the intent needs
     * another region.
     */
    boolean canBypass(TransactionIntent intent) {
        return !region.equals(intent.region());
    }

    @Override
    public Update<R> applyToCell(Cell current, long wallMillis) {
        TransactionIntent intent = TransactionIntent.of(current);
        Cell value =
                intent == null ? current : TagEnvelope.unwrap(Cell.valueOrTombstone(intent.previous(), wallMillis));
        return new Update.Remove<>(deletion.applyToCell(value, wallMillis).result(), true);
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
