package io.murmur.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.Processes;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a Redis client's connection ends when the node process is killed with unread commands, or is paused. */
@Tag("slow")
class KilledProcessTest {

    @TempDir
    Path folder = Path.of("");

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void socketKeeperClosesConnectionInsteadOfResettingIt(boolean holdsSockets) throws Exception {
        try (LocalCluster cluster = cluster(1, holdsSockets);
                Socket client = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
            Process node = cluster.process(0);
            if (holdsSockets) {
                awaitSocketHeld(node);
            }
            Processes.signal(node, "STOP");
            client.getOutputStream().write("INCR count\r\n".repeat(10).getBytes(ISO_8859_1));

            Processes.signal(node, "KILL");

            assertThat(connectionOutcome(client)).isEqualTo(holdsSockets ? "closed" : "reset");
            if (holdsSockets) {
                // The socket keeper must drain further input, or the kernel would still reset the connection.
                for (int i = 0; i < 1000; i++) {
                    client.getOutputStream().write(new byte[64 << 10]);
                }
            }
        }
    }

    /** Otherwise the client would wait for its full timeout, and again after reconnecting. */
    @Test
    @Tag("faults")
    void pausedNodeDisconnectsClientsAndServesAfterResume() throws Exception {
        try (LocalCluster cluster = cluster(1, true);
                Socket client = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
            Process node = cluster.process(0);
            awaitSocketHeld(node);
            Processes.signal(node, "STOP");
            client.getOutputStream().write("INCR count\r\n".getBytes(ISO_8859_1));

            assertThat(connectionOutcome(client)).isEqualTo("closed");
            try (Socket newcomer = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
                assertThat(connectionOutcome(newcomer)).isEqualTo("closed");
            }

            Processes.signal(node, "CONT");
            Await.until(
                    "the node resumes without executing the abandoned command",
                    () -> "nil".equals(tryExecute(cluster.respPort(0), "GET count")));
        }
    }

    /** Jedis refreshes its slot map immediately, and fails if the map still points to the paused node. */
    @Test
    @Tag("faults")
    void peersDropPausedNodeFromSlotMapBeforeClientsAreDisconnected() throws Exception {
        try (LocalCluster cluster = cluster(2, true);
                Socket client = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
            Process node = cluster.process(0);
            String port = "@" + cluster.port(0) + " ";
            Await.until(
                    "both nodes are listed",
                    () -> clusterNodes(cluster.clusterModePort(1)).contains(port));
            Await.until(
                    "the socket keeper holds the client's socket and one of the peer",
                    () -> node.children().anyMatch(keeper -> sockets(keeper) >= 6));

            Processes.signal(node, "STOP");

            assertThat(connectionOutcome(client)).isEqualTo("closed");
            assertThat(clusterNodes(cluster.clusterModePort(1)))
                    .contains("@" + cluster.port(1) + " ")
                    .doesNotContain(port);
            Processes.signal(node, "CONT");
        }
    }

    private static String clusterNodes(int port) {
        return String.valueOf(tryExecute(port, "CLUSTER NODES"));
    }

    /** Executes a command and returns its reply, or null if the connection was closed. */
    private static @Nullable String tryExecute(int port, String command) {
        try (RespClient client = new RespClient(port)) {
            return client.run(command);
        } catch (IOException e) {
            return null;
        }
    }

    private static void awaitSocketHeld(Process node) {
        Await.until(
                "the socket keeper holds the client's socket and its five permanent sockets",
                () -> node.children().anyMatch(keeper -> sockets(keeper) == 6));
    }

    private static String connectionOutcome(Socket client) throws IOException {
        try {
            return client.getInputStream().read() < 0 ? "closed" : "answered";
        } catch (SocketException e) {
            return "reset";
        }
    }

    /**
     * Counts the socket keeper's sockets. Returns 0 between fork and exec, when it still has the node's descriptors.
     */
    private static long sockets(ProcessHandle process) {
        Path folder = Path.of("/proc/" + process.pid());
        try (Stream<Path> files = Files.list(folder.resolve("fd"))) {
            return Files.readString(folder.resolve("cmdline")).contains("SocketKeeperProcess")
                    ? files.filter(KilledProcessTest::isSocket).count()
                    : 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isSocket(Path file) {
        try {
            return Files.readSymbolicLink(file).toString().startsWith("socket:");
        } catch (IOException e) {
            // The descriptor was closed concurrently.
            return false;
        }
    }

    private LocalCluster cluster(int nodes, boolean holdsSockets) throws IOException, InterruptedException {
        return NodeProcesses.started(folder, nodes, "shards=2", "resp.hold-sockets=" + holdsSockets);
    }
}
