package io.murmur.quorum.transaction;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of a {@linkplain DecisionRecords decision record}.
 *
 * @param value the stored form: the id, the outcome, and optionally the {@link Intents}
 */
public record Decision(Version transactionId, boolean isCommit, TypedValue value) {

    /**
     * The maximum size of the key list in a decision, so that the commit does not take much longer than other atomic
     * operations.
     */
    private static final int MAX_BYTES = 4 << 20;

    private static final int HEADER_BYTES = CellCodec.VERSION_BYTES + 1;

    /**
     * The keys in which a committed transaction has stored intents.
     *
     * @param epoch the epoch of the coordinator's ring at the commit
     */
    record Intents(long epoch, List<Key> keys) {}

    /** Returns a decision that lists no intents. */
    public static Decision of(Version transactionId, boolean isCommit) {
        return new Decision(transactionId, isCommit, valueOf(header(transactionId, isCommit, 0)));
    }

    /** Returns a commit that lists its intents, unless their keys exceed {@link #MAX_BYTES}. */
    public static Decision commit(Version transactionId, long epoch, Collection<Key> keys) {
        long keyBytes = keys.stream().mapToLong(CellCodec::sizeOf).sum();
        if (keyBytes > MAX_BYTES) {
            return of(transactionId, true);
        }
        WireWriter out = header(transactionId, true, WireWriter.varintBytes(epoch) + (int) keyBytes);
        out.writeVarint(epoch);
        keys.forEach(key -> CellCodec.writeKey(out, key));
        return new Decision(transactionId, true, valueOf(out));
    }

    private static WireWriter header(Version transactionId, boolean isCommit, int moreBytes) {
        WireWriter out = new WireWriter(HEADER_BYTES + moreBytes);
        CellCodec.writeVersion(out, transactionId);
        out.writeByte(isCommit ? 1 : 0);
        return out;
    }

    private static TypedValue valueOf(WireWriter out) {
        return new TypedValue(TypedValue.Kind.DECISION, out.finish());
    }

    /** Decodes the decision in a cell, or returns null if the cell holds none. */
    static @Nullable Decision in(@Nullable Cell cell) {
        if (!(cell instanceof Cell.Live live) || live.kind() != TypedValue.Kind.DECISION) {
            return null;
        }
        WireReader in = new WireReader(live.bytes());
        return new Decision(CellCodec.readVersion(in), in.readBoolean(), live.value());
    }

    /** Decodes the intents, or returns null if this decision does not list them. */
    @Nullable
    Intents intents() {
        WireReader in = new WireReader(value.bytes());
        in.skip(HEADER_BYTES);
        if (in.remaining() == 0) {
            return null;
        }
        long epoch = in.readVarint();
        List<Key> keys = new ArrayList<>();
        while (in.remaining() > 0) {
            keys.add(CellCodec.readKey(in));
        }
        return new Intents(epoch, keys);
    }

    /** Returns whether this is the commit of the given transaction. */
    boolean commits(Version id) {
        return isCommit && transactionId.equals(id);
    }
}
