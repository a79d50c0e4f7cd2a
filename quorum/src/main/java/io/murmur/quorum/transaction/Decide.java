package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.quorum.paxos.TransactionStep;
import org.jspecify.annotations.Nullable;

/**
 * Stores the outcome of a transaction in its {@linkplain DecisionRecords decision record}, unless it has one already.
 * The result is whether the transaction is committed.
 */
public record Decide(Version transactionId, boolean isCommit) implements TransactionStep<Boolean> {

    @Override
    public Update<Boolean> apply(Cell.@Nullable Live current, long wallMillis) {
        Decide last = of(current);
        if (last != null && !transactionId.isAfter(last.transactionId)) {
            return new Update.Keep<>(last.commits(transactionId));
        }
        WireWriter out = new WireWriter();
        CellCodec.writeVersion(out, transactionId);
        out.writeByte(isCommit ? 1 : 0);
        return new Update.Put<>(new TypedValue(TypedValue.Kind.DECISION, out.toByteArray()), Cell.NEVER, isCommit);
    }

    /** Returns whether this is the commit of the given transaction. */
    boolean commits(Version id) {
        return isCommit && transactionId.equals(id);
    }

    /** Decodes the decision in a cell, or returns null if the cell holds none. */
    static @Nullable Decide of(@Nullable Cell cell) {
        if (!(cell instanceof Cell.Live live) || live.kind() != TypedValue.Kind.DECISION) {
            return null;
        }
        WireReader in = new WireReader(live.bytes());
        return new Decide(CellCodec.readVersion(in), in.readBoolean());
    }
}
