package io.murmur.storage.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.spi.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileDiskTest {

    @TempDir
    Path folder = Path.of("");

    @Test
    void locksDirectoryUntilClosed() throws IOException {
        FileDisk first = FileDisk.open(folder);

        assertThatThrownBy(() -> FileDisk.open(folder))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("in use by another process");

        first.close();
        FileDisk.open(folder).close();
    }

    @Test
    void reportsUnwritableDirectoryInOneLine() throws IOException {
        Path file = Files.writeString(folder.resolve("file"), "in the way");

        assertThatThrownBy(() -> FileDisk.open(file.resolve("data")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString())
                .hasMessageContaining("cannot be written")
                .message()
                .doesNotContain("\n");
    }

    @Test
    void overwritesFromTheStartAndTruncatesOnClose() throws IOException {
        Random random = new Random(1);
        byte[] old = new byte[100_000];
        byte[] appended = new byte[60_000];
        random.nextBytes(old);
        random.nextBytes(appended);
        Path path = Files.write(folder.resolve("file"), old);
        try (FileDisk disk = FileDisk.open(folder);
                Disk.Appender file = disk.overwrite("file")) {
            for (int at = 0; at < appended.length; at = (int) file.size()) {
                file.expectSmallSyncs();
                file.append(ByteBuffer.wrap(appended, at, Math.min(random.nextInt(6_000), appended.length - at)));
            }
            assertThat(Files.readAllBytes(path)).startsWith(appended);
        }

        assertThat(path).hasBinaryContent(appended);
    }

    @Test
    void readsAppendedBytesAtAnyPosition() throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            try (Disk.Appender file = disk.create("some/file")) {
                file.append(ByteBuffer.wrap(new byte[] {1, 2, 3}));
                file.append(ByteBuffer.wrap(new byte[] {4, 5}));
                file.sync();
                assertThat(file.size()).isEqualTo(5);
            }
            disk.syncFolder("some");
            ByteBuffer into = ByteBuffer.allocate(10);

            try (Disk.Source source = disk.open("some/file")) {
                assertThat(source.size()).isEqualTo(5);
                assertThat(source.read(1, into)).isEqualTo(4);
                assertThat(source.read(5, into)).isZero();
            }

            assertThat(into.flip()).isEqualTo(ByteBuffer.wrap(new byte[] {2, 3, 4, 5}));
        }
    }

    @Test
    void createIsExclusiveRenameReplacesAndDeleteIsIdempotent() throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            disk.create("some/a").close();
            disk.create("some/b").close();
            assertThatThrownBy(() -> disk.create("some/a")).isInstanceOf(IOException.class);

            disk.rename("some/a", "some/b");
            assertThat(disk.list("some")).containsExactly("some/b");

            disk.delete("some/b");
            disk.delete("some/b");
            assertThat(disk.list("some")).isEmpty();
            assertThat(disk.list("none")).isEmpty();
        }
    }

    @Test
    void freeSpaceDoesNotExceedTotal() throws IOException {
        try (FileDisk disk = FileDisk.open(folder)) {
            assertThat(disk.freeBytes()).isBetween(0L, disk.totalBytes());
        }
    }
}
