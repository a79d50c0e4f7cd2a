package io.murmur.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** How a large file is written. */
class DiskTest {

    /** Counts what is appended. */
    private static final class Counting implements Disk.Appender {
        long size;
        long synced;
        long mostUnsynced;

        @Override
        public void append(ByteBuffer bytes) {
            size += bytes.remaining();
            bytes.position(bytes.limit());
            mostUnsynced = Math.max(mostUnsynced, size - synced);
        }

        @Override
        public void sync() {
            synced = size;
        }

        @Override
        public long size() {
            return size;
        }

        @Override
        public void close() {}
    }

    @Test
    void othersNeverWaitForMoreThanAPartOfIt() throws IOException {
        int bytes = 2 * Disk.MAX_UNSYNCED_BYTES + 1;
        try (Counting file = new Counting()) {
            file.appendDurably(ByteBuffer.allocate(bytes));

            assertThat(file.synced).isEqualTo(bytes);
            assertThat(file.mostUnsynced).isEqualTo(Disk.MAX_UNSYNCED_BYTES);
        }
    }
}
