package io.murmur.storage.log;

import static io.murmur.storage.StorageContract.key;
import static io.murmur.storage.StorageContract.live;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.protocol.wire.WireWriter;
import io.murmur.simulation.SimulatedDisk;
import io.murmur.spi.Disk;
import io.murmur.spi.Storage.KeyedCell;
import io.murmur.storage.file.ProgressFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the replay of truncated and corrupt log segments. */
class LogReplayTest {

    private final SimulatedDisk disk = new SimulatedDisk(new Random(1));
    private List<String> damage = List.of();

    private List<KeyedCell> replay() throws IOException {
        List<KeyedCell> writes = new ArrayList<>();
        damage = LogReplay.replay(disk, new ProgressFile(disk), (segment, write) -> writes.add(write))
                .damage();
        return writes;
    }

    private static ByteBuffer segment(int records, boolean recordsSyncedLength) {
        ByteBuffer bytes = ByteBuffer.allocate(10_000).put(LogFormat.header(1, -1, 0));
        WireWriter write = new WireWriter();
        for (int record = 0; record < records; record++) {
            int from = bytes.position();
            write.clear();
            LogFormat.writeEntry(write, key(record), live(1 + record, 30));
            bytes.position(from + LogFormat.RECORD_HEADER_BYTES).put(write.array(), 0, write.size());
            LogFormat.writeRecordHeader(bytes, from, write.size(), 1, recordsSyncedLength ? from : 0, 0);
        }
        return bytes.flip();
    }

    private void write(ByteBuffer bytes, int length) throws IOException {
        disk.delete(CommitLog.nameOf(1));
        try (Disk.Appender file = disk.create(CommitLog.nameOf(1))) {
            file.append(bytes.duplicate().limit(length));
        }
    }

    private static void assertIsPrefix(List<KeyedCell> writes) {
        for (int i = 0; i < writes.size(); i++) {
            assertThat(writes.get(i)).isEqualTo(new KeyedCell(key(i), live(1 + i, 30)));
        }
    }

    @Test
    void replaysCompleteRecordsOfTornSegment() throws IOException {
        ByteBuffer segment = segment(5, true);
        int maxReplayed = 0;
        for (int length = 0; length <= segment.limit(); length++) {
            write(segment, length);
            List<KeyedCell> writes = replay();
            assertIsPrefix(writes);
            assertThat(writes.size()).isBetween(maxReplayed, maxReplayed + 1);
            maxReplayed = writes.size();
        }
        assertThat(maxReplayed).isEqualTo(5);
        assertThat(damage).isEmpty();
    }

    @Test
    void corruptUnsyncedRecordIsNotDamage() throws IOException {
        ByteBuffer segment = segment(5, false);
        segment.put(LogFormat.HEADER_BYTES + LogFormat.RECORD_HEADER_BYTES + 3, (byte) 99);

        write(segment, segment.limit());

        assertThat(replay()).isEmpty();
        assertThat(damage).isEmpty();
    }

    @Test
    void reportsCorruptSyncedRecordAndReplaysTheRest() throws IOException {
        ByteBuffer segment = segment(5, true);
        segment.put(LogFormat.HEADER_BYTES + LogFormat.RECORD_HEADER_BYTES + 3, (byte) 99);

        write(segment, segment.limit());

        assertThat(replay()).hasSize(4);
        assertThat(damage).hasSize(1);
    }

    @Test
    void promiseSurvivesDiscardedSegments() throws IOException {
        write(LogFormat.header(1, -1, 5_000), LogFormat.HEADER_BYTES);

        LogReplay.discardSegments(disk, LogReplay.replay(disk, new ProgressFile(disk), (segment, write) -> {}));
        disk.crash();

        assertThat(LogReplay.replay(disk, new ProgressFile(disk), (segment, write) -> {})
                        .promised())
                .isEqualTo(5_000);
    }

    @Test
    void promiseSurvivesTornHeaderOfLastSegment() throws IOException {
        write(LogFormat.header(1, -1, 5_000), LogFormat.HEADER_BYTES);
        disk.create(CommitLog.nameOf(2)).close();

        replay();
        disk.delete(CommitLog.nameOf(1));

        assertThat(LogReplay.replay(disk, new ProgressFile(disk), (segment, write) -> {})
                        .promised())
                .isEqualTo(5_000);
    }

    @Test
    void toleratesRandomCorruption() throws IOException {
        Random random = new Random(2);
        for (int round = 0; round < 300; round++) {
            ByteBuffer segment = segment(4, true);
            for (int flips = random.nextInt(20); flips >= 0; flips--) {
                segment.put(random.nextInt(segment.limit()), (byte) random.nextInt());
            }
            write(segment, random.nextInt(segment.limit() + 1));
            assertThat(replay()).hasSizeLessThanOrEqualTo(4);
        }
    }
}
