package io.murmur.peer.legacy;

import io.murmur.model.Cell;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.model.MessageStamps;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.model.ring.Member;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.spi.VoteHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cell that an unfinished transaction stored in each key that it changed. The key has the next value if the decision
 * record holds the transaction's commit, and otherwise the previous one.
 *
 * @param stored the cell that holds this intent
 * @param isRegional whether the transaction ran at LOCAL_SERIAL
 */
public record TransactionIntent(
        Cell.Live stored,
        Version transactionId,
        Key decisionKey,
        Cell.@Nullable Live previous,
        Cell.@Nullable Live next,
        long previousStamp,
        boolean isRegional) {

    public static boolean isIntent(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.kind() == TypedValue.Kind.LOCK;
    }

    /** Decodes the intent in a cell, or returns null if the cell holds none. */
    public static @Nullable TransactionIntent of(@Nullable Cell cell) {
        if (!(cell instanceof Cell.Live live && isIntent(live))) {
            return null;
        }
        WireReader in = new WireReader(live.bytes());
        Version id = CellCodec.readVersion(in);
        Key decisionKey = CellCodec.readKey(in);
        Cell.Live previous = (Cell.Live) CellCodec.readOptionalCell(in);
        Cell.Live next = (Cell.Live) CellCodec.readOptionalCell(in);
        String region = in.remaining() == 0 ? "" : in.readText(Member.MAX_TEXT_BYTES);
        long stamp = in.remaining() == 0 ? MessageStamps.NONE : in.readVarint();
        return new TransactionIntent(live, id, decisionKey, previous, next, stamp, !region.isEmpty());
    }

    /** Returns the header of the vote that replaces this intent. A majority of each region sees any regional decision. */
    public VoteHeader voteHeader() {
        Consistency level = isRegional ? Consistency.EACH_QUORUM : Consistency.SERIAL;
        return new VoteHeader(transactionId, decisionKey, level, List.of(), List.of());
    }

    /** Returns the cell that the transaction's coordinator has stored, or would have stored, after a commit. */
    public Cell committedCell() {
        Version version =
                new Version(stored.version().timestamp() + 1, stored.version().node());
        return cell(next, version, version, stored.messageStamp());
    }

    /** Returns the previous value, with a version between those of this intent and of {@link #committedCell}. */
    public Cell previousCell() {
        return cell(previous, committedCell().version().predecessor(), stored.lastChange(), previousStamp);
    }

    private static Cell cell(Cell.@Nullable Live value, Version version, Version lastChange, long stamp) {
        return value == null
                ? new Cell.Tombstone(version, lastChange, stamp, false)
                : new Cell.Live(version, value.expiresAtMillis(), value.value(), lastChange, stamp, false);
    }
}
