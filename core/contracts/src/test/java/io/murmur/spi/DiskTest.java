package io.murmur.spi;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Tests that large appends are synced in bounded chunks. */
class DiskTest {

    /** An appender that only counts appended and synced bytes. */
    private static final class CountingAppender implements Disk.Appender {
        long size;
        long synced;
        long maxUnsynced;

        @Override
        public void append(ByteBuffer bytes) {
            size += bytes.remaining();
            bytes.position(bytes.limit());
            maxUnsynced = Math.max(maxUnsynced, size - synced);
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
        public void rewind() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {}
    }

    @Test
    void appendDurablyLimitsUnsyncedBytes() throws IOException {
        int bytes = 2 * Disk.MAX_UNSYNCED_BYTES + 1;
        try (CountingAppender file = new CountingAppender()) {
            file.appendDurably(ByteBuffer.allocate(bytes));

            assertThat(file.synced).isEqualTo(bytes);
            assertThat(file.maxUnsynced).isEqualTo(Disk.MAX_UNSYNCED_BYTES);
        }
    }
}
