package io.murmur.redis.rdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.model.Cell;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests data with which Redis would reject a whole file. {@code ExportTest} loads files into real servers. */
final class RdbFileWriterTest {

    @TempDir
    private Path folder = Path.of(".");

    private interface Content {
        void writeTo(RdbFileWriter out) throws IOException;
    }

    @Test
    void libraryThatRegistersThroughServerNeedsValkey() throws IOException {
        String register = "server.register_function('f', function() return 1 end)";
        Content library = out -> out.writeLibrary(("#!lua name=lib\n" + register).getBytes(ISO_8859_1));
        Content portable =
                out -> out.writeLibrary(("#!lua name=lib\nlocal server = redis\n" + register).getBytes(ISO_8859_1));

        assertThat(write(RdbDialect.VALKEY_9, library)).startsWith("VALKEY080");
        assertThat(write(RdbDialect.REDIS_7_4, portable)).startsWith("REDIS0010");
        assertThatThrownBy(() -> write(RdbDialect.REDIS_7_4, library))
                .isInstanceOf(DumpException.class)
                .hasMessageContaining("name=lib");
    }

    @Test
    void fieldExpiryBeyond48BitsNeedsValkey() throws IOException {
        assertThat(write(RdbDialect.VALKEY_9, hashUntil(1L << 48))).startsWith("VALKEY080");
        assertThat(write(RdbDialect.REDIS_7_4, hashUntil((1L << 48) - 1))).startsWith("REDIS0012");
        assertThatThrownBy(() -> write(RdbDialect.REDIS_7_4, hashUntil(1L << 48)))
                .isInstanceOf(DumpException.class)
                .hasMessageContaining("after the year");
    }

    @Test
    void writesTheLatestExpiryAsTheLargestTime() throws IOException {
        assertThat(write(RdbDialect.VALKEY_9, hashUntil(Cell.LATEST_EXPIRY))).contains("\377".repeat(7) + "\177");
    }

    private static Content hashUntil(long expiresAtMillis) {
        byte[] name = {'a'};
        return out -> out.startKey(0, name, RedisValue.Field.NEVER)
                .writeHash(List.of(new RedisValue.Field(name, name, expiresAtMillis)));
    }

    private String write(RdbDialect dialect, Content content) throws IOException {
        Path file = Files.createTempFile(folder, "dump", ".rdb");
        try (FileChannel channel = FileChannel.open(file, READ, WRITE)) {
            RdbFileWriter out = new RdbFileWriter(channel, dialect);
            content.writeTo(out);
            out.finish();
        }
        return Files.readString(file, ISO_8859_1);
    }
}
