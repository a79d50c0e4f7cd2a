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
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests Redis commands that wait in the socket buffers of a node process while it is paused with SIGSTOP. */
@Tag("faults")
class FrozenProcessTest {

    private static final int NODES = 3;

    /** The default timeout of Jedis. A node treats a command as abandoned only after at least this long. */
    private static final long CLIENT_TIMEOUT_NANOS = 2_000_000_000;

    @TempDir
    Path folder = Path.of("");

    @Test
    void discardsAbandonedCommandsAfterResume() throws Exception {
        try (LocalCluster cluster = NodeProcesses.started(folder, NODES);
                RespClient elsewhere = new RespClient(cluster.respPort(1));
                RespClient observer = new RespClient(cluster.clusterModePort(1))) {
            RespClient known = new RespClient(cluster.respPort(0));
            assertThat(known.run("SET key first")).isEqualTo("OK");
            Processes.signal(cluster.process(0), "STOP");
            long frozenNanos = System.nanoTime();
            RespClient patient = new RespClient(cluster.respPort(0));
            patient.send("SET", "patient", "here");
            try (RespClient late = new RespClient(cluster.respPort(0))) {
                late.sendRaw("SET key older\r\nINCR count\r\n".getBytes(ISO_8859_1));
                known.sendRaw("SET key old\r\nINCR count\r\n".getBytes(ISO_8859_1));
                Await.until(
                        "peers detect the paused node",
                        () -> !execute(observer, "CLUSTER NODES").contains("@" + cluster.port(0) + " "));
                Await.until("the client timeout passes", () -> System.nanoTime() - frozenNanos > CLIENT_TIMEOUT_NANOS);
                known.close();
            }
            assertThat(elsewhere.run("SET key new")).isEqualTo("OK");
            assertThat(elsewhere.run("INCR count")).isEqualTo("1");

            Processes.signal(cluster.process(0), "CONT");

            assertThat(patient.receive()).isEqualTo("OK");
            Await.until(
                    "only one connection is left",
                    () -> execute(patient, "CLIENT LIST").split(" addr=").length == 2);
            assertThat(elsewhere.run("GET key")).isEqualTo("\"new\"");
            assertThat(elsewhere.run("GET count")).isEqualTo("\"1\"");
            assertThat(elsewhere.run("GET patient")).isEqualTo("\"here\"");
            patient.close();
            assertRepliesAfterHalfClose(cluster.respPort(0));
        }
    }

    /** Verifies that a client still receives its replies after closing its output, as {@code nc -N} does. */
    private static void assertRepliesAfterHalfClose(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write(("INCR last\r\n" + "PING\r\n".repeat(200)).getBytes(ISO_8859_1));
            socket.shutdownOutput();
            assertThat(new String(socket.getInputStream().readAllBytes(), ISO_8859_1))
                    .isEqualTo(":1\r\n" + "+PONG\r\n".repeat(200));
        }
    }

    private static String execute(RespClient client, String line) {
        try {
            return client.run(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
