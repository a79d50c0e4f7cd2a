package io.murmur.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import io.murmur.node.demo.LocalCluster;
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

/** What a Redis client sees of its connection when the node's process is killed with its commands unread, or stands still. */
@Tag("slow")
class KilledProcessTest {

    @TempDir
    Path folder = Path.of("");

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConnectionIsClosedAndNotResetWhereAnotherProcessHoldsItsSocket(boolean holdsSockets) throws Exception {
        try (LocalCluster cluster = cluster(1, holdsSockets);
                Socket client = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
            Process node = cluster.process(0);
            if (holdsSockets) {
                awaitHeld(node);
            }
            signal(node, "STOP");
            client.getOutputStream().write("INCR count\r\n".repeat(10).getBytes(ISO_8859_1));

            signal(node, "KILL");

            assertThat(lastWordTo(client)).isEqualTo(holdsSockets ? "closed" : "reset");
            if (holdsSockets) {
                // What a client still sends is read, or the kernel would reset the connection after all.
                for (int i = 0; i < 1000; i++) {
                    client.getOutputStream().write(new byte[64 << 10]);
                }
            }
        }
    }

    /** Otherwise it would wait for as long as it waits for an answer, and once more when it comes back. */
    @Test
    void whoAsksANodeThatStandsStillIsSentAwayAndServedWhenTheNodeIsAwake() throws Exception {
        try (LocalCluster cluster = cluster(1, true);
                Socket client = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
            Process node = cluster.process(0);
            awaitHeld(node);
            signal(node, "STOP");
            client.getOutputStream().write("INCR count\r\n".getBytes(ISO_8859_1));

            assertThat(lastWordTo(client)).isEqualTo("closed");
            try (Socket newcomer = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
                assertThat(lastWordTo(newcomer)).isEqualTo("closed");
            }

            signal(node, "CONT");
            Await.until(
                    "the node serves, and has not begun what its client may have sent elsewhere",
                    () -> "nil".equals(answer(cluster.respPort(0), "GET count")));
        }
    }

    /** Jedis asks for the map at once, and gives up when it is led to the silent node again. */
    @Test
    void theOthersLeadClientsAroundANodeThatStandsStillBeforeTheyAreSentAway() throws Exception {
        try (LocalCluster cluster = cluster(2, true);
                Socket client = new Socket(InetAddress.getLoopbackAddress(), cluster.respPort(0))) {
            Process node = cluster.process(0);
            String port = ":" + cluster.respPort(0) + "@";
            Await.until("both are in the map", () -> map(cluster.respPort(1)).contains(port));
            Await.until(
                    "the client's socket is held, and one of the other node",
                    () -> node.children().anyMatch(keeper -> sockets(keeper) >= 5));

            signal(node, "STOP");

            assertThat(lastWordTo(client)).isEqualTo("closed");
            assertThat(map(cluster.respPort(1)))
                    .contains(":" + cluster.respPort(1) + "@")
                    .doesNotContain(port);
            signal(node, "CONT");
        }
    }

    private static String map(int port) {
        return String.valueOf(answer(port, "CLUSTER NODES"));
    }

    /** Null when the connection was closed instead. */
    private static @Nullable String answer(int port, String command) {
        try (RespClient client = new RespClient(port)) {
            return client.say(command);
        } catch (IOException e) {
            return null;
        }
    }

    private static void awaitHeld(Process node) {
        Await.until(
                "the client's socket is held, beside the port, the one that listens for sockets, and the one to the node",
                () -> node.children().anyMatch(keeper -> sockets(keeper) == 4));
    }

    private static String lastWordTo(Socket client) throws IOException {
        try {
            return client.getInputStream().read() < 0 ? "closed" : "answered";
        } catch (SocketException e) {
            return "reset";
        }
    }

    /** None while the process is only being started: it has those of the node until its own program begins. */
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
            // Closed meanwhile.
            return false;
        }
    }

    private static void signal(Process process, String signal) throws IOException, InterruptedException {
        String pid = String.valueOf(process.pid());
        assertThat(new ProcessBuilder("kill", "-" + signal, pid).start().waitFor())
                .isZero();
    }

    private LocalCluster cluster(int nodes, boolean holdsSockets) throws IOException, InterruptedException {
        return NodeProcesses.started(folder, nodes, "shards=2", "resp.hold-sockets=" + holdsSockets);
    }
}
