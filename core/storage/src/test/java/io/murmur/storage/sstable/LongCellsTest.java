package io.murmur.storage.sstable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.protocol.wire.WireWriter;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mapdb.DB;
import org.mapdb.DBMaker;

class LongCellsTest {

    private static final Version VERSION = new Version(7, new NodeId(1, 2));

    private final DB db = DBMaker.memoryDB().make();

    @AfterEach
    void close() {
        db.close();
    }

    /** A part is 65,520 bytes: one less, just as many, one more, and several with and without a rest. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 65_519, 65_520, 65_521, 131_040, 131_041, 8 << 20})
    void aCellIsReadAsItWasWritten(int length) {
        byte[] value = new byte[length];
        new Random(length).nextBytes(value);

        for (long expiry : new long[] {Cell.NEVER, 12_345}) {
            Cell cell = new Cell.Live(VERSION, expiry, value);
            assertThat(LongCells.read(row(cell), db.getStore())).isEqualTo(cell);
        }
    }

    @Test
    void theRowOfALongCellIsShort() {
        assertThat(row(new Cell.Live(VERSION, Cell.NEVER, new byte[8 << 20]))).hasSizeLessThan(1_000);
    }

    @Test
    void readsTombstone() {
        assertThat(LongCells.read(row(new Cell.Tombstone(VERSION)), db.getStore()))
                .isEqualTo(new Cell.Tombstone(VERSION));
    }

    @Test
    void aRowThatNamesAnotherCellsPartIsRefused() {
        byte[] longer = row(new Cell.Live(VERSION, Cell.NEVER, new byte[100_000]));
        byte[] other = row(new Cell.Live(VERSION, Cell.NEVER, new byte[70_000]));
        // Both rows end with the number of the last part.
        longer[longer.length - 1] = other[other.length - 1];

        assertThatThrownBy(() -> LongCells.read(longer, db.getStore())).hasStackTraceContaining("a part of 4480 bytes");
    }

    private byte[] row(Cell cell) {
        WireWriter row = new WireWriter();
        LongCells.write(row, cell, db.getStore());
        return row.toByteArray();
    }
}
