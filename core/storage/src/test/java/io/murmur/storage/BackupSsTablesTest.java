package io.murmur.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.sstable.SsTableWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BackupSsTablesTest {

    private static final Key KEY = Key.of("default", "account");
    private static final Cell RIGHT = cell(1);
    private static final Cell WRONG = cell(9);

    private static Cell cell(int value) {
        return new Cell.Live(
                new Version(7, new NodeId(1, 2)), Cell.NEVER, TypedValue.string(new byte[] {(byte) value}));
    }

    /** Opens a backup that has one SSTable for each copy. */
    private static BackupSsTables backupOf(Cell... copies) throws IOException {
        SimulatedDisk disk = new SimulatedDisk(new Random(1));
        for (int index = 0; index < copies.length; index++) {
            SsTableWriter writer = new SsTableWriter(disk, index + 1, new SsTableWriter.SizeEstimate(1, 100, 100));
            writer.add(KEY, copies[index]);
            writer.finish().release();
        }
        return BackupSsTables.open(disk, (number, key) -> true);
    }

    @Test
    void returnsTheCopyOfTheMajority() throws Exception {
        try (BackupSsTables backup = backupOf(RIGHT, WRONG, RIGHT)) {
            List<KeyedCell> entries = new ArrayList<>();
            backup.forEach(entries::add);

            assertThat(entries).containsExactly(new KeyedCell(KEY, RIGHT));
            assertThat(backup.get(KEY)).isEqualTo(RIGHT);
        }
    }

    @Test
    void failsIfNoCopyHasAMajority() throws IOException {
        try (BackupSsTables backup = backupOf(RIGHT, WRONG)) {
            assertThatIOException()
                    .isThrownBy(() -> backup.forEach(entry -> {}))
                    .withMessageContainingAll("key 'account'", "same version");
        }
    }
}
