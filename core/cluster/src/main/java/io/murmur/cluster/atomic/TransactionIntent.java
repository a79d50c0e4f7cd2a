package io.murmur.cluster.atomic;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/**
 * A transaction's intent to change a key, stored as the key's value. The transaction's decision record determines
 * which of the two values counts.
 *
 * @param transactionId identifies the transaction in its decision record
 * @param previous the value before the transaction, or null if the key was absent
 * @param next the value after the transaction, or null for a deletion
 * @param previousStamp the {@link Cell#messageStamp} after an abort. A commit keeps that of the intent's cell.
 * @param region the region of a LOCAL_SERIAL transaction, or null for a SERIAL one
 */
public record TransactionIntent(
        Version transactionId,
        Key decisionKey,
        Cell.@Nullable Live previous,
        Cell.@Nullable Live next,
        long previousStamp,
        @Nullable String region) {

    /** Returns the value of the key, or null if it is absent, given the transaction's outcome. */
    public Cell.@Nullable Live outcome(boolean isCommitted) {
        return isCommitted ? next : previous;
    }

    /** Returns the cell that replaces this intent, which is the value of {@code held}. */
    public Cell resolve(boolean isCommitted, Version version, Cell held) {
        Cell.Live value = outcome(isCommitted);
        Version change = isCommitted ? version : held.lastChange();
        long stamp = isCommitted ? held.messageStamp() : previousStamp;
        return value == null
                ? new Cell.Tombstone(version, change, stamp, false)
                : new Cell.Live(version, value.expiresAtMillis(), value.value(), change, stamp, false);
    }

    /** Returns the level at which a node of {@code localRegion} sees all steps of the transaction. */
    public Consistency levelFrom(String localRegion) {
        if (region == null) {
            return Consistency.SERIAL;
        }
        return region.equals(localRegion) ? Consistency.LOCAL_SERIAL : Consistency.EACH_QUORUM;
    }

    /** Decodes the intent in a cell, or returns null if the cell is not an intent. */
    public static @Nullable TransactionIntent of(@Nullable Cell cell) {
        if (!(cell instanceof Cell.Live live) || live.kind() != TypedValue.Kind.LOCK) {
            return null;
        }
        WireReader in = new WireReader(live.bytes());
        Version id = CellCodec.readVersion(in);
        Key decisionKey = CellCodec.readKey(in);
        Cell.Live previous = (Cell.Live) CellCodec.readOptionalCell(in);
        Cell.Live next = (Cell.Live) CellCodec.readOptionalCell(in);
        // The stamp comes last, because the intents in older backups end with the region.
        String region = in.remaining() == 0 ? "" : in.readText(Member.MAX_TEXT_BYTES);
        long stamp = in.remaining() == 0 ? MessageStamps.NONE : in.readVarint();
        return new TransactionIntent(id, decisionKey, previous, next, stamp, region.isEmpty() ? null : region);
    }

    /**
     * Returns a cell's unexpired value, or null if it has none. For an intent, returns the value before the transaction,
     * which may have committed since. That suffices for statistics.
     */
    public static Cell.@Nullable Live visibleBefore(@Nullable Cell cell, long wallMillis) {
        TransactionIntent intent = of(cell);
        return Cell.visible(intent == null ? cell : intent.previous, wallMillis);
    }

    public TypedValue value() {
        WireWriter out = new WireWriter(CellCodec.VERSION_BYTES
                + CellCodec.sizeOf(decisionKey)
                + CellCodec.sizeOf(previous)
                + CellCodec.sizeOf(next));
        CellCodec.writeVersion(out, transactionId);
        CellCodec.writeKey(out, decisionKey);
        CellCodec.writeCell(out, previous);
        CellCodec.writeCell(out, next);
        if (previousStamp != MessageStamps.NONE || region != null) {
            out.writeText(region == null ? "" : region, Member.MAX_TEXT_BYTES);
        }
        if (previousStamp != MessageStamps.NONE) {
            out.writeVarint(previousStamp);
        }
        return new TypedValue(TypedValue.Kind.LOCK, out.finish());
    }

    /** Returns the offset of the {@link #previous} cell in the bytes of an intent, or -1 if it has none. */
    public static int offsetOfPrevious(byte[] intent) {
        WireReader in = atPrevious(intent);
        return in.skipIf(CellCodec.ABSENT) ? -1 : in.position();
    }

    /** Returns the {@link #next} value in the bytes of an intent, or null for a deletion. Decodes nothing else. */
    public static @Nullable TypedValue nextValue(byte[] intent) {
        WireReader in = atPrevious(intent);
        in.skip(CellCodec.skipToValue(in) < 0 ? 0 : in.readCount(intent.length));
        int code = CellCodec.skipToValue(in);
        return code < 0 ? null : CellCodec.storedValue(code, in.readBytes(intent.length));
    }

    private static WireReader atPrevious(byte[] intent) {
        WireReader in = new WireReader(intent);
        in.skip(CellCodec.VERSION_BYTES);
        CellCodec.skipKey(in);
        return in;
    }
}
