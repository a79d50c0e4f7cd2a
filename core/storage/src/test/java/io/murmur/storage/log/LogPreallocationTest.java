package io.murmur.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.file.ProgressFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests real log segments that are preallocated with zeros. */
class LogPreallocationTest {
    /** Enough records to exceed the first preallocated region. */
    private static final int RECORDS = 400;

    @Test
    void replaysUnclosedSegmentsWithoutDamage(@TempDir Path folder) throws IOException {
        try (FileDisk disk = FileDisk.open(folder);
                Disk.Appender first = segment(disk, 1, -1);
                Disk.Appender second = segment(disk, 2, first.size())) {
            assertThat(Files.size(folder.resolve(CommitLog.nameOf(2)))).isGreaterThan(second.size());
            List<KeyedCell> found = new ArrayList<>();

            LogReplay.Replayed replayed =
                    LogReplay.replay(disk, new ProgressFile(disk), (segment, write) -> found.add(write));

            assertThat(found).hasSize(2 * RECORDS);
            assertThat(replayed.damage()).isEmpty();
            assertThat(replayed.validLengthOfLast()).isEqualTo(second.size());
        }
    }

    @Test
    void closeTruncatesPreallocatedZeros(@TempDir Path folder) throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            Disk.Appender segment = segment(disk, 1, -1);

            segment.close();

            assertThat(folder.resolve(CommitLog.nameOf(1))).hasSize(segment.size());
        }
    }

    private static Disk.Appender segment(Disk disk, long number, long previousSegmentLength) throws IOException {
        Disk.Appender file = disk.create(CommitLog.nameOf(number));
        file.append(LogFormat.header(number, previousSegmentLength, 0));
        for (int index = 1; index <= RECORDS; index++) {
            WireWriter writes = new WireWriter();
            Cell cell =
                    new Cell.Live(new Version(index, new NodeId(1, 1)), Cell.NEVER, TypedValue.string(new byte[1000]));
            LogFormat.writeEntry(writes, Key.of("default", "key-" + index), cell);
            ByteBuffer record = ByteBuffer.allocate(LogFormat.RECORD_HEADER_BYTES + writes.size());
            writes.copyTo(record.position(LogFormat.RECORD_HEADER_BYTES));
            LogFormat.writeRecordHeader(record, 0, writes.size(), number, file.size(), 0);
            file.expectSmallSyncs();
            file.append(record.flip());
        }
        return file;
    }
}
