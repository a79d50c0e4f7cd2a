package io.murmur.quorum.common;

import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.wire.DeltaCodec;
import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the value of a proposal with a delta from the value of its parent cell, and restores it (decision 0082). A
 * {@link TypedValue.Kind#DELTA} consists of the proposed value's CRC32C, its kind, and the output of
 * {@link DeltaCodec}. All three describe the {@linkplain TypedValue#storedBytes stored form}. Thread-safe.
 */
public final class Deltas {

    private static final int MIN_VALUE_BYTES = 64;
    private static final int MIN_COPY_BYTES = 16;

    private Deltas() {}

    /** Returns whether a cell is large enough to be sent as a delta, or to be the parent of one. */
    public static boolean isLargeEnough(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.value().length() >= MIN_VALUE_BYTES;
    }

    /**
     * Returns the request with a delta instead of its value, or unchanged if that saves less than an eighth.
     *
     * @param parent the cell that the request's first link names, or null if there is none
     */
    public static PeerRequest.Accept encode(PeerRequest.Accept accept, @Nullable Cell parent) {
        if (accept.isBlind()
                || !(parent instanceof Cell.Live base && isLargeEnough(base))
                || !(accept.cell() instanceof Cell.Live cell && isLargeEnough(cell))) {
            return accept;
        }
        byte[] target = cell.value().storedBytes();
        WireWriter out = new WireWriter();
        out.writeInt(Checksums.crc32c(target));
        out.writeByte(cell.value().storedCode());
        // In a large value, short matches are accidental. They cost CPU time, and hide the long ones.
        DeltaCodec.write(
                out, base.value().storedBytes(), target, Math.max(MIN_COPY_BYTES, (int) Math.sqrt(target.length)));
        return out.size() > Math.min(target.length / 8 * 7, Limits.VALUE_CEILING_BYTES)
                ? accept
                : accept.withCell(cell.withValue(new TypedValue(TypedValue.Kind.DELTA, out.toByteArray())));
    }

    /** Returns the original of a request that has a delta, or null if {@code held} is not its parent cell. */
    public static PeerRequest.@Nullable Accept decode(PeerRequest.Accept accept, @Nullable Cell held) {
        if (!(held instanceof Cell.Live base)
                || !base.version().equals(accept.links().getFirst().basis())) {
            return null;
        }
        // The version does not suffice: an expired stub, for example, has that of the value that it replaced.
        Cell.Live delta = (Cell.Live) accept.cell();
        try {
            WireReader in = new WireReader(delta.bytes());
            int checksum = in.readInt();
            int code = in.readByte();
            byte[] target = DeltaCodec.read(in, base.value().storedBytes(), Limits.CELL_CEILING_BYTES);
            return Checksums.crc32c(target) == checksum
                    ? accept.withCell(delta.withValue(TypedValue.ofStored(code, target)))
                    : null;
        } catch (MalformedException | IllegalArgumentException e) {
            return null;
        }
    }
}
