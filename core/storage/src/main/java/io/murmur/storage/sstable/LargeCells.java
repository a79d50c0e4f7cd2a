package io.murmur.storage.sstable;

import io.murmur.model.Cell;
import io.murmur.model.CellView;
import io.murmur.model.Limits;
import io.murmur.model.TypedValue;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.io.IOException;
import java.util.Objects;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;
import org.mapdb.Store;

/**
 * Splits large SSTable values into separate MapDB records. The row holds the rest of the cell and the record ids. MapDB
 * would allocate seven times the size of one large record to read it, because it repeatedly doubles and copies its
 * buffer.
 */
final class LargeCells {

    /** With its checksum, the largest record that MapDB stores without chaining. Sixteen of them fill one MapDB page. */
    private static final int PART_BYTES = 65_520 - ChecksummedStore.CHECKSUM_BYTES;

    /** First byte of a row whose value is split. No encoded cell starts with it. */
    private static final byte SPLIT_MARKER = 0x7F;

    /** Replaces {@link #SPLIT_MARKER} if the value is compressed. */
    private static final byte COMPRESSED_MARKER = 0x7E;

    private static final byte[] EMPTY_VALUE = {};

    private LargeCells() {}

    /** Returns whether an SSTable with this maximum cell size can contain split values. */
    static boolean mayBeSplit(int largestCellBytes) {
        return largestCellBytes > PART_BYTES;
    }

    /** Stores a large value as separate records, and returns the bytes of its row. Returns any other cell itself. */
    static Object split(CellView cell, Store store) {
        if (!(cell instanceof Cell.Live live) || live.value().storedBytes().length <= PART_BYTES) {
            return cell;
        }
        byte[] value = live.value().storedBytes();
        WireWriter row = new WireWriter();
        row.writeByte(live.value().isCompressed() ? COMPRESSED_MARKER : SPLIT_MARKER);
        CellCodec.writeStoredCell(row, live.withValue(live.value().withBytes(EMPTY_VALUE)));
        row.writeCount(value.length, Limits.CELL_CEILING_BYTES);
        for (int from = 0; from < value.length; from += PART_BYTES) {
            row.writeVarint(store.put(Math.min(PART_BYTES, value.length - from), new Part(value, from)));
        }
        return row.toByteArray();
    }

    /** Reads the cell of a row. */
    static Cell read(WireReader in, Store store) {
        int flag = in.skipIf(COMPRESSED_MARKER) ? TypedValue.COMPRESSED_FLAG : 0;
        if (flag == 0 && !in.skipIf(SPLIT_MARKER)) {
            return CellCodec.readStoredCell(in);
        }
        Cell.Live cell = (Cell.Live) CellCodec.readStoredCell(in);
        byte[] value = new byte[in.readCount(Limits.CELL_CEILING_BYTES)];
        for (int from = 0; from < value.length; ) {
            from += Objects.requireNonNull(store.get(in.readVarint(), new Part(value, from)));
        }
        return cell.withValue(CellCodec.storedValue(cell.value().kindCode() | flag, value));
    }

    /** Reads a row's cell. A split value is not loaded, and so is empty. */
    static Cell readWithoutParts(WireReader in) {
        if (!in.skipIf(COMPRESSED_MARKER)) {
            in.skipIf(SPLIT_MARKER);
        }
        return CellCodec.readStoredCell(in);
    }

    /** Serializes a slice of a value directly from and into the value's array. The record is the slice's length. */
    private record Part(byte[] value, int from) implements Serializer<Integer> {

        @Override
        public void serialize(DataOutput2 out, Integer length) throws IOException {
            out.write(value, from, length);
        }

        @Override
        public Integer deserialize(DataInput2 in, int available) throws IOException {
            // Only the last part is shorter than the others, whose size depends on the format.
            int missing = value.length - from;
            if (available > missing || available < Math.min(missing, PART_BYTES)) {
                throw new MalformedException("value part has " + available + " bytes, but " + missing + " are missing");
            }
            in.readFully(value, from, available);
            return available;
        }
    }
}
