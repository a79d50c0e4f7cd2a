package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Level;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/**
 * A transaction's lock, stored as the value of the locked key. The key's real value is undetermined until the
 * transaction commits or aborts.
 *
 * @param transactionId the version that identifies the transaction
 * @param previous the value before the lock, or null if the key was absent
 * @param region the region of a LOCAL_SERIAL transaction, or null for a SERIAL one
 */
public record TransactionLock(
        Version transactionId,
        Cell.@Nullable Live previous,
        @Nullable String region) {

    /** Upper bound on the bytes that a lock adds to the previous value. */
    public static final int MAX_OVERHEAD_BYTES = 128 + Member.MAX_TEXT_BYTES;

    /** Returns the level at which a node of {@code localRegion} sees all steps of the transaction. */
    public Level levelFrom(String localRegion) {
        if (region == null) {
            return Level.SERIAL;
        }
        return region.equals(localRegion) ? Level.LOCAL_SERIAL : Level.EACH_QUORUM;
    }

    /** Decodes the lock in a cell, or returns null if the cell is not a lock. */
    public static @Nullable TransactionLock of(@Nullable Cell cell) {
        if (!(cell instanceof Cell.Live live) || TypedValue.kindOf(live.value()) != TypedValue.Kind.LOCK) {
            return null;
        }
        WireReader in = new WireReader(live.value(), TypedValue.HEADER_BYTES, live.value().length);
        return new TransactionLock(
                CellCodec.readVersion(in),
                (Cell.Live) CellCodec.readOptionalCell(in),
                in.remaining() == 0 ? null : in.readText(Member.MAX_TEXT_BYTES));
    }

    public byte[] value() {
        WireWriter out = typedWriter(TypedValue.Kind.LOCK);
        CellCodec.writeVersion(out, transactionId);
        CellCodec.writeCell(out, previous);
        if (region != null) {
            out.writeText(region, Member.MAX_TEXT_BYTES);
        }
        return out.toByteArray();
    }

    /** Returns a writer that already contains the header of an internal value. */
    public static WireWriter typedWriter(TypedValue.Kind kind) {
        WireWriter out = new WireWriter();
        for (byte headerByte : TypedValue.header(kind)) {
            out.writeByte(headerByte);
        }
        return out;
    }
}
