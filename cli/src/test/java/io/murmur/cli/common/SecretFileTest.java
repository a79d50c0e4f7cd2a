package io.murmur.cli.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretFileTest {

    @Test
    void readsAPipeOnlyOnce(@TempDir Path folder) throws Exception {
        Path pipe = folder.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        new ProcessBuilder("sh", "-c", "echo secret >\"$0\"", pipe.toString()).start();

        assertThat(LoginOptions.firstLine(pipe)).isEqualTo("secret");
        Files.delete(pipe);
        assertThat(LoginOptions.firstLine(pipe)).isEqualTo("secret");
    }

    @Test
    void readsARegularFileEachTime(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("password");

        assertThat(LoginOptions.firstLine(Files.writeString(file, "old\n"))).isEqualTo("old");
        assertThat(LoginOptions.firstLine(Files.writeString(file, "new\n"))).isEqualTo("new");
    }
}
