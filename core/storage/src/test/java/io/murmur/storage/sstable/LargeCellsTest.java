package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.CellCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mapdb.DB;
import org.mapdb.DBMaker;

class LargeCellsTest {

    private static final Version VERSION = new Version(7, new NodeId(1, 2));

    private final DB db = DBMaker.memoryDB().make();

    @AfterEach
    void close() {
        db.close();
    }

    /** Tests lengths around multiples of the part size, 65,520 bytes. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 65_519, 65_520, 65_521, 131_040, 131_041, 8 << 20})
    void roundTripsCell(int length) {
        byte[] value = new byte[length];
        new Random(length).nextBytes(value);

        for (long expiry : new long[] {Cell.NEVER, 12_345}) {
            Cell cell = new Cell.Live(VERSION, expiry, new TypedValue(TypedValue.Kind.HASH, value));
            assertThat(read(row(cell))).isEqualTo(cell);
        }
    }

    @Test
    void storesLargeValueOutsideRow() {
        assertThat(row(new Cell.Live(VERSION, Cell.NEVER, TypedValue.string(new byte[8 << 20]))))
                .hasSizeLessThan(1_000);
    }

    @Test
    void readsTombstone() {
        assertThat(read(row(new Cell.Tombstone(VERSION)))).isEqualTo(new Cell.Tombstone(VERSION));
    }

    @Test
    void rejectsPartOfWrongLength() {
        byte[] longer = row(new Cell.Live(VERSION, Cell.NEVER, TypedValue.string(new byte[100_000])));
        byte[] other = row(new Cell.Live(VERSION, Cell.NEVER, TypedValue.string(new byte[70_000])));
        // Both rows end with the record id of their last part.
        longer[longer.length - 1] = other[other.length - 1];

        assertThatThrownBy(() -> read(longer)).hasStackTraceContaining("value part has 4484 bytes");
    }

    private Cell read(byte[] row) {
        return LargeCells.read(new WireReader(row), db.getStore());
    }

    private byte[] row(Cell cell) {
        if (LargeCells.split(cell, db.getStore()) instanceof byte[] split) {
            return split;
        }
        WireWriter row = new WireWriter();
        CellCodec.writeStoredCell(row, cell);
        return row.toByteArray();
    }
}
