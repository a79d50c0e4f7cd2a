package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code murmur dev}. */
class DevTest {

    private final int basePort = NodeProcesses.reservePorts(4);
    private final int respPort = basePort + 2001;

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void explainsWhyItCannotStart() throws IOException {
        assertThat(failure(2)).contains("--nodes must be 1 or 3");
        try (ServerSocket redis = new ServerSocket(respPort + 1, 1, InetAddress.getLoopbackAddress())) {
            assertThat(failure(3)).contains(redis.getLocalPort() + ", the Redis port of node b", "--resp-port");
        }
        assertThat(folder).isEmptyDirectory();

        Files.writeString(folder.resolve("notes.txt"), "");
        assertThat(failure(1)).contains("files that this command did not create");
    }

    @ParameterizedTest
    @CsvSource({
        "pause c, 2, 'ACTION must be stop, start, isolate or reconnect'",
        "stop, 2, 'NODE must be a, b or c'",
        "isolate d, 2, 'NODE must be a, b or c'",
        "stop c, 1, run 'murmur dev' first"
    })
    void explainsWhyItCannotChangeANode(String request, int exitCode, String message) {
        assertThat(CliRunner.run(exitCode, "dev --data=" + folder + " " + request))
                .contains(message);
    }

    @Test
    @Tag("faults")
    void keepsDataAndStopsItsNodesEvenIfKilled() throws Exception {
        Process first = start();
        ProcessHandle firstNode = first.children().findAny().orElseThrow();
        try (RespClient redis = new RespClient(respPort)) {
            assertThat(redis.run("INCR visits")).isEqualTo("1");
            assertThat(CliRunner.run(1, "dev --data=" + folder + " stop b")).contains("has only node a");
        } finally {
            first.destroy();
        }
        first.waitFor();
        assertThat(firstNode.isAlive()).isFalse();
        assertThat(failure(3)).contains("was created with --nodes 1");

        Process second = start();
        ProcessHandle secondNode = second.children().findAny().orElseThrow();
        try (RespClient redis = new RespClient(respPort)) {
            assertThat(redis.run("INCR visits")).isEqualTo("2");
        } finally {
            second.destroyForcibly();
        }
        // A container may never reap an orphan, which then counts as alive but has no command.
        Await.until("the node exits", () -> secondNode.info().command().isEmpty());
    }

    private List<String> arguments(int nodes) {
        return List.of(
                "dev", "--nodes=" + nodes, "--data=" + folder, "--base-port=" + basePort, "--resp-port=" + respPort);
    }

    private Process start() throws IOException {
        ProcessBuilder command = NodeProcesses.java(NodeProcesses.SMALL_JVM, Main.class, arguments(1));
        command.environment().put("MURMUR_STORAGE_FREE_DISK_FLOOR", "0");
        Process dev = Processes.start(command.redirectErrorStream(true));
        assertThat(dev.inputReader().lines().takeWhile(line -> !line.startsWith("Ready")))
                .anyMatch(line -> line.contains("http://127.0.0.1:" + (basePort + 1000)));
        return dev;
    }

    private String failure(int nodes) {
        StringWriter output = new StringWriter();
        PrintWriter writer = new PrintWriter(output);
        assertThat(Main.run(writer, writer, arguments(nodes).toArray(String[]::new)))
                .isEqualTo(2);
        return output.toString();
    }
}
