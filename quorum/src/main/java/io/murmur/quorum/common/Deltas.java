package io.murmur.quorum.common;

import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.peer.PeerRequest;
import io.murmur.peer.wire.DeltaCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a proposed value as its difference from the parent cell (docs/design/replication.md#deltas). A delta is a
 * {@link DeltaCodec} script, followed by the value's stored code and checksum.
 */
public final class Deltas {

    private static final int MIN_VALUE_BYTES = 64;
    private static final int MIN_COPY_BYTES = 16;
    private static final int MIN_VOTED_VALUE_BYTES = 256;

    private Deltas() {}

    /** Returns whether a cell's value is large enough to be a delta's source or target. */
    public static boolean isLargeEnough(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.value().length() >= MIN_VALUE_BYTES;
    }

    /** Returns whether a cell is too small for a delta to matter in a message with many cells. */
    public static boolean isSmall(Cell cell) {
        return cell.valueLength() < MIN_VOTED_VALUE_BYTES;
    }

    public static boolean isDelta(Cell cell) {
        return cell instanceof Cell.Live live && live.kind() == TypedValue.Kind.DELTA;
    }

    /** Returns the proposal with a delta as its value, or unchanged if that would save little. */
    public static PeerRequest.Accept encode(PeerRequest.Accept accept, @Nullable Cell parent) {
        Cell delta = accept.isBlind() ? null : encode(accept.cell(), parent);
        return delta == null ? accept : accept.withCell(delta);
    }

    /** Returns the cell with a delta as its value, or null if that would save little. */
    public static @Nullable Cell encode(Cell proposed, @Nullable Cell parent) {
        if (!(parent instanceof Cell.Live base && isLargeEnough(base))
                || !(proposed instanceof Cell.Live cell && isLargeEnough(cell))) {
            return null;
        }
        byte[] target = cell.value().storedBytes();
        WireWriter out = new WireWriter(MIN_VALUE_BYTES);
        // In a large value, short matches are accidental. They cost CPU time, and hide longer matches.
        int minCopyBytes = Math.max(MIN_COPY_BYTES, (int) Math.sqrt(target.length));
        DeltaCodec.write(out, base.value().storedBytes(), target, minCopyBytes);
        if (out.size() + 1 + Integer.BYTES > target.length / 8 * 7) {
            return null;
        }
        out.writeByte(cell.value().storedCode());
        out.writeInt(Checksums.crc32c(target));
        return cell.withValue(new TypedValue(TypedValue.Kind.DELTA, out.finish()));
    }

    /** Restores a proposal from its delta. Returns null if the replica's cell is not the parent. */
    public static PeerRequest.@Nullable Accept decode(PeerRequest.Accept accept, @Nullable Cell held) {
        Cell whole =
                held != null && held.version().equals(accept.links().getFirst().parent())
                        ? decode(accept.cell(), held)
                        : null;
        return whole == null ? null : accept.withCell(whole);
    }

    /** Restores a cell from its delta. Returns null if the delta does not belong to this parent. */
    public static @Nullable Cell decode(Cell delta, Cell parent) {
        if (!(parent instanceof Cell.Live base) || !(delta instanceof Cell.Live cell)) {
            return null;
        }
        try {
            WireReader in = new WireReader(cell.bytes());
            byte[] target = DeltaCodec.read(in, base.value().storedBytes(), Limits.VALUE_CEILING_BYTES);
            int code = in.readByte();
            // Comparing versions is not enough: an expired stub, for example, has the version of the value that it
            // replaced.
            TypedValue value = Checksums.crc32c(target) == in.readInt() ? TypedValue.ofStored(code, target) : null;
            return value == null || value.kind() == TypedValue.Kind.DELTA ? null : cell.withValue(value);
        } catch (MalformedException | IllegalArgumentException e) {
            return null;
        }
    }
}
