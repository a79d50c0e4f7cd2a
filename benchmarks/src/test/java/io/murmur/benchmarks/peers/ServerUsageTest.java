package io.murmur.benchmarks.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.benchmarks.peers.ServerUsage.Usage;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class ServerUsageTest {

    private static final long MEBIBYTE = 1 << 20;

    /** Not in the temporary directory, which may be a tmpfs where writes are not counted. */
    private Path folder = Path.of("");

    @BeforeEach
    void createDirectory() throws IOException {
        folder = Files.createTempDirectory(Path.of("target"), "usage");
    }

    @Test
    void measuresCpuTimeAndMemory() throws IOException {
        try (Shell shell = new Shell(folder);
                ServerUsage usage = new ServerUsage(List.of(shell.process.toHandle()))) {
            Usage before = usage.read();
            shell.run("x=0; while [ $x -lt 500000 ]; do x=$((x+1)); done; echo counted");

            assertThat(usage.read().minus(before).cpuMicros()).isGreaterThan(10_000);
            assertThat(usage.residentBytes()).isBetween(MEBIBYTE / 4, 100 * MEBIBYTE);
        }
    }

    @Test
    void countsWritesOfExitedChild() throws IOException {
        String kilobyte = "x".repeat(1024);
        try (Shell shell = new Shell(folder);
                ServerUsage usage = new ServerUsage(List.of(shell.process.toHandle()))) {
            Usage before = usage.read();
            // The subshell writes the file itself, and stays alive until it reads a line.
            shell.run("(n=0; while [ $n -lt 1024 ]; do echo " + kilobyte
                    + "; n=$((n+1)); done > file; echo written; read go; echo going)");
            long written = usage.read().minus(before).writtenBytes();
            shell.run("go");
            // A reply from the parent shell proves that the subshell has exited.
            shell.run("echo here");

            assertThat(written).isBetween(MEBIBYTE, 2 * MEBIBYTE);
            assertThat(usage.read().minus(before).writtenBytes()).isGreaterThanOrEqualTo(written);
        }
    }

    /** A shell that acts as the measured server. Each command prints a line when it has finished. */
    private static final class Shell implements AutoCloseable {
        private final Process process;
        private final PrintWriter commands;
        private final BufferedReader replies;

        Shell(Path folder) throws IOException {
            process = new ProcessBuilder("sh").directory(folder.toFile()).start();
            commands = new PrintWriter(process.outputWriter(StandardCharsets.UTF_8));
            replies = process.inputReader(StandardCharsets.UTF_8);
        }

        String run(String command) throws IOException {
            commands.println(command);
            commands.flush();
            return String.valueOf(replies.readLine());
        }

        @Override
        public void close() {
            process.destroyForcibly().onExit().join();
        }
    }
}
