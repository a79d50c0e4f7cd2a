package io.murmur.quorum.paxos;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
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
 * @param crossSlot null for a transaction within one slot
 */
public record TransactionLock(
        Version transactionId,
        Cell.@Nullable Live previous,
        @Nullable String region,
        @Nullable CrossSlot crossSlot) {

    /**
     * The additional fields of a cross-slot transaction's lock.
     *
     * @param decisionKey the key under which the transaction is decided
     * @param finished the previous transaction under that key, whose locks are all released, or {@link Version#ZERO}
     * @param priority the arrival time of the oldest request; a transaction waits only for younger ones
     * @param keyCount the number of the transaction's keys, which extends the time until waiters abort it
     */
    public record CrossSlot(Key decisionKey, Version finished, Version priority, int keyCount) {}

    /** Precedes the cross-slot fields. Other locks have a 0 here only as their last byte, for an empty region. */
    private static final int CROSS_SLOT_TAG = 0;

    /** Creates the lock of a transaction within one slot. */
    public TransactionLock(Version transactionId, Cell.@Nullable Live previous, @Nullable String region) {
        this(transactionId, previous, region, null);
    }

    /** Returns an upper bound on the bytes that this lock adds to the previous value. */
    public int maxOverheadBytes() {
        return (crossSlot == null ? 128 : 512) + Member.MAX_TEXT_BYTES;
    }

    /** Returns the level at which a node of {@code localRegion} sees all steps of the transaction. */
    public Consistency levelFrom(String localRegion) {
        if (region == null) {
            return Consistency.SERIAL;
        }
        return region.equals(localRegion) ? Consistency.LOCAL_SERIAL : Consistency.EACH_QUORUM;
    }

    /** Decodes the lock in a cell, or returns null if the cell is not a lock. */
    public static @Nullable TransactionLock of(@Nullable Cell cell) {
        if (!(cell instanceof Cell.Live live) || live.kind() != TypedValue.Kind.LOCK) {
            return null;
        }
        WireReader in = new WireReader(live.bytes());
        Version transactionId = CellCodec.readVersion(in);
        Cell.Live previous = (Cell.Live) CellCodec.readOptionalCell(in);
        CrossSlot crossSlot = null;
        if (in.remaining() > 1 && live.bytes()[in.position()] == CROSS_SLOT_TAG) {
            in.readByte();
            crossSlot = new CrossSlot(
                    CellCodec.readKey(in), CellCodec.readVersion(in), CellCodec.readVersion(in), (int) in.readVarint());
        }
        return new TransactionLock(
                transactionId, previous, in.remaining() == 0 ? null : in.readText(Member.MAX_TEXT_BYTES), crossSlot);
    }

    public TypedValue value() {
        WireWriter out = new WireWriter();
        CellCodec.writeVersion(out, transactionId);
        CellCodec.writeCell(out, previous);
        if (crossSlot != null) {
            out.writeByte(CROSS_SLOT_TAG);
            CellCodec.writeKey(out, crossSlot.decisionKey());
            CellCodec.writeVersion(out, crossSlot.finished());
            CellCodec.writeVersion(out, crossSlot.priority());
            out.writeVarint(crossSlot.keyCount());
        }
        if (region != null) {
            out.writeText(region, Member.MAX_TEXT_BYTES);
        }
        return new TypedValue(TypedValue.Kind.LOCK, out.toByteArray());
    }
}
