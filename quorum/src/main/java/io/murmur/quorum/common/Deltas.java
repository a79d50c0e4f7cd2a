package io.murmur.quorum.common;

import io.murmur.cluster.atomic.TransactionIntent;
import io.murmur.cluster.message.PeerRequest;
import io.murmur.cluster.wire.DeltaCodec;
import io.murmur.model.Cell;
import io.murmur.model.Checksums;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the value of a proposal with a delta from its parent cell, and restores it (decision 0082). A
 * {@link TypedValue.Kind#DELTA} describes the {@linkplain TypedValue#storedBytes stored form} of a value. This class is
 * thread-safe. A delta has three parts, of which the first is the same for all keys of a transaction:
 *
 * <ol>
 *   <li>If the value is a transaction's intent, the bytes that precede its copy of the parent cell. That copy is
 *       omitted. For other values, this part is empty.
 *   <li>The remaining bytes, either literally or encoded by {@link DeltaCodec}.
 *   <li>The value's kind and CRC32C, and the length of the first part in one byte.
 * </ol>
 */
public final class Deltas {

    /** Marks a delta whose second part is a length followed by the literal bytes. */
    private static final int LITERAL = 0;

    /** Marks a delta whose second part is the output of {@link DeltaCodec}. */
    private static final int EDITED = 1;

    /**
     * The delta that means "the new value inside the parent cell", which is a transaction's intent. All keys of a
     * transaction share this delta.
     */
    private static final TypedValue COMMITTED = new TypedValue(TypedValue.Kind.DELTA, new byte[0]);

    private static final int MIN_VALUE_BYTES = 64;
    private static final int MIN_COPY_BYTES = 16;

    /** A transaction usually replaces a shorter string as a whole, so its intent is not searched for common bytes. */
    private static final int MIN_SEARCHED_STRING_BYTES = 256;

    private Deltas() {}

    /** Returns whether a cell is large enough to be sent as a delta, or to be the parent of one. */
    public static boolean isLargeEnough(@Nullable Cell cell) {
        return cell instanceof Cell.Live live && live.value().length() >= MIN_VALUE_BYTES;
    }

    /**
     * Returns the request with a delta instead of its value, or unchanged if the delta saves less than an eighth.
     *
     * @param parent the cell from which the proposal was computed, or null if there is none. If the proposal is an
     *     intent with a previous value, that value must be {@code parent}.
     */
    public static PeerRequest.Accept encode(PeerRequest.Accept accept, @Nullable Cell parent) {
        if (accept.isBlind()
                || !(parent instanceof Cell.Live base && isLargeEnough(base))
                || !(accept.cell() instanceof Cell.Live cell && isLargeEnough(cell))) {
            return accept;
        }
        byte[] source = base.value().storedBytes();
        byte[] target = cell.value().storedBytes();
        boolean isNewIntent = cell.kind() == TypedValue.Kind.LOCK && base.kind() != TypedValue.Kind.LOCK;
        int offset = isNewIntent ? TransactionIntent.offsetOfPrevious(target) : 0;
        int head = offset > 0 && offset <= Byte.MAX_VALUE ? offset : 0;
        int from = head == 0 ? 0 : head + CellCodec.sizeOf(base);
        int length = target.length - from;
        int form = from > 0 && base.value().isString() && base.valueLength() < MIN_SEARCHED_STRING_BYTES
                ? LITERAL
                : EDITED;
        int fixedBytes = 3 + WireWriter.varintBytes(length) + Integer.BYTES;
        WireWriter out = new WireWriter(fixedBytes + head + (form == LITERAL ? length : 0));
        out.writeRaw(target, 0, head);
        out.writeByte(form);
        if (form == LITERAL) {
            out.writeRange(target, from, length);
        } else {
            // In a large value, short matches are accidental. They cost CPU time, and hide longer matches.
            int minCopyBytes = Math.max(MIN_COPY_BYTES, (int) Math.sqrt(length));
            DeltaCodec.write(
                    out, source, from == 0 ? target : Arrays.copyOfRange(target, from, target.length), minCopyBytes);
        }
        out.writeByte(cell.value().storedCode());
        out.writeInt(Checksums.crc32c(target));
        out.writeByte(head);
        return out.size() > Math.min(target.length / 8 * 7, Limits.VALUE_CEILING_BYTES)
                ? accept
                : accept.withCell(cell.withValue(new TypedValue(TypedValue.Kind.DELTA, out.finish())));
    }

    /** Returns the request without its value, which must be the new value of the intent that it replaces. */
    public static PeerRequest.Accept encodeCommit(PeerRequest.Accept accept) {
        return accept.cell() instanceof Cell.Live cell && isLargeEnough(cell)
                ? accept.withCell(cell.withValue(COMMITTED))
                : accept;
    }

    /** Returns the original of a request that has a delta, or null if {@code held} is not its parent cell. */
    public static PeerRequest.@Nullable Accept decode(PeerRequest.Accept accept, @Nullable Cell held) {
        if (!(held instanceof Cell.Live base)
                || !base.version().equals(accept.links().getFirst().parent())) {
            return null;
        }
        Cell.Live delta = (Cell.Live) accept.cell();
        try {
            TypedValue value =
                    base.kind() == TypedValue.Kind.LOCK && delta.value().equals(COMMITTED)
                            ? TransactionIntent.nextValue(base.bytes())
                            : restore(delta.bytes(), base);
            return value == null || value.kind() == TypedValue.Kind.DELTA
                    ? null
                    : accept.withCell(delta.withValue(value));
        } catch (MalformedException | IllegalArgumentException e) {
            return null;
        }
    }

    private static @Nullable TypedValue restore(byte[] delta, Cell.Live base) {
        WireReader in = new WireReader(delta);
        int head = delta.length == 0 ? 0 : Byte.toUnsignedInt(delta[delta.length - 1]);
        in.skip(head);
        boolean isLiteral = in.readCount(EDITED) == LITERAL;
        byte[] target = isLiteral ? delta : DeltaCodec.read(in, base.value().storedBytes(), Limits.CELL_CEILING_BYTES);
        if (head > 0) {
            int length = isLiteral ? in.readCount(delta.length) : target.length;
            in.skip(isLiteral ? length : 0);
            WireWriter intent = new WireWriter(head + CellCodec.sizeOf(base) + length);
            intent.writeRaw(delta, 0, head);
            CellCodec.writeCell(intent, base);
            intent.writeRaw(target, isLiteral ? in.position() - length : 0, length);
            target = intent.finish();
        }
        int code = in.readByte();
        // Comparing versions is not enough: an expired stub, for example, has the version of the value that it
        // replaced.
        boolean isIntact = Checksums.crc32c(target) == in.readInt() && target.length <= CellCodec.maxBytes(code);
        return isIntact ? TypedValue.ofStored(code, target) : null;
    }
}
