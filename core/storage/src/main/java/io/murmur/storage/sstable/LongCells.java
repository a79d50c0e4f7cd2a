package io.murmur.storage.sstable;

import io.murmur.model.Cell;
import io.murmur.model.Limits;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.MalformedException;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.io.IOException;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;
import org.mapdb.Store;

/**
 * Cells with long values in a table: the value lies in the store as records of its own, each as long as MapDB keeps in one piece, and the row has the
 * rest of the cell and the records' numbers. MapDB takes seven times the memory of a longer record to read it, since it doubles an array until
 * all of it fits, and copies what it has each time.
 */
final class LongCells {

    /** The longest record that MapDB does not make a chain of. Sixteen of them fill one of its pages. */
    private static final int PART_BYTES = 65_520;

    /** What a row of a long cell begins with; no cell does. */
    private static final byte IN_PARTS = 0x7F;

    private static final byte[] NOTHING = {};

    private LongCells() {}

    /** Returns whether a table can have some whose largest cell takes so many bytes. */
    static boolean mayBeIn(int largestCellBytes) {
        return largestCellBytes > PART_BYTES;
    }

    /** Writes a cell's row, and its value into the store if that is long. */
    static void write(WireWriter row, Cell cell, Store store) {
        if (!(cell instanceof Cell.Live live) || live.value().length <= PART_BYTES) {
            CellCodec.writeCell(row, cell);
            return;
        }
        byte[] value = live.value();
        row.writeByte(IN_PARTS);
        CellCodec.writeCell(row, new Cell.Live(live.version(), live.expiresAtMillis(), NOTHING, live.lastChange()));
        row.writeCount(value.length, Limits.VALUE_CEILING_BYTES);
        for (int from = 0; from < value.length; from += PART_BYTES) {
            Part part = new Part(value, from);
            row.writeVarint(store.put(part, part));
        }
    }

    /** Reads the cell of a row. */
    static Cell read(byte[] row, Store store) {
        WireReader in = new WireReader(row);
        if (row.length == 0 || row[0] != IN_PARTS) {
            return CellCodec.readCell(in);
        }
        in.readByte();
        Cell cell = CellCodec.readCell(in);
        byte[] value = new byte[in.readCount(Limits.VALUE_CEILING_BYTES)];
        for (int from = 0; from < value.length; from += PART_BYTES) {
            store.get(in.readVarint(), new Part(value, from));
        }
        return new Cell.Live(cell.version(), ((Cell.Live) cell).expiresAtMillis(), value, cell.lastChange());
    }

    /** A stretch of a value, which is written from its array and read into it. */
    private record Part(byte[] value, int from) implements Serializer<Part> {

        private int length() {
            return Math.min(PART_BYTES, value.length - from);
        }

        @Override
        public void serialize(DataOutput2 out, Part part) throws IOException {
            out.write(value, from, length());
        }

        @Override
        public Part deserialize(DataInput2 in, int available) throws IOException {
            if (available != length()) {
                throw new MalformedException("a part of " + available + " bytes where " + length() + " must be");
            }
            in.readFully(value, from, available);
            return this;
        }
    }
}
