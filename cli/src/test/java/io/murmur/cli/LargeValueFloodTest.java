package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that three node processes survive concurrent large values whose total size exceeds their heaps. */
@Tag("faults")
class LargeValueFloodTest {

    private static final int NODES = 3;
    private static final int CLIENTS = 60;
    private static final int CALLS = 1;
    private static final int VALUE_BYTES = 2 << 20;

    /** About the total size of all concurrent writes. The value-to-heap ratio matches 8 MiB in a 1 GiB container. */
    private static final String HEAP = "-Xmx160m";

    /** Large writes wait for memory in order of arrival, so the last one waits for the whole flood. */
    private static final int FLOOD_TIMEOUT_MILLIS = 120_000;

    @TempDir
    Path folder = Path.of("");

    private final Set<String> errors = ConcurrentHashMap.newKeySet();
    private final AtomicInteger done = new AtomicInteger();

    @Test
    void nodesSurviveLargeValueFloodAndServeSmallRequests() throws Exception {
        try (LocalCluster cluster = NodeProcesses.builder(folder.resolve("cluster"), NODES)
                .defaultShards()
                .settings("limits.max-value-bytes=2MiB")
                .jvmOptions(HEAP, "-XX:+ExitOnOutOfMemoryError")
                .start()) {
            List<Thread> clients = new ArrayList<>();
            for (int client = 0; client < CLIENTS; client++) {
                int number = client;
                clients.add(Thread.ofPlatform()
                        .daemon()
                        .start(() -> writeAndRead(cluster.respPort(number % NODES), number)));
            }

            try (RespClient writer = new RespClient(cluster.respPort(0));
                    RespClient reader = new RespClient(cluster.respPort(1))) {
                for (int i = 0; clients.stream().anyMatch(Thread::isAlive); i++) {
                    String key = "small:" + i;
                    assertThat(writer.execute("SET", key, key)).isEqualTo("OK");
                    assertThat(reader.execute("GET", key)).isEqualTo('"' + key + '"');
                }
            }
            for (Thread client : clients) {
                client.join();
            }
            for (int node = 0; node < NODES; node++) {
                assertThat(cluster.isRunning(node)).isTrue();
            }
        }
        assertThat(errors).isEmpty();
        assertThat(done).hasValue(2 * CLIENTS * CALLS);
    }

    private void writeAndRead(int port, int number) {
        String key = "long:" + number;
        String value = Character.toString('a' + number % 26).repeat(VALUE_BYTES);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
                RespClient client = new RespClient(socket)) {
            socket.setSoTimeout(FLOOD_TIMEOUT_MILLIS);
            for (int call = 0; call < CALLS; call++) {
                recordReply(client.execute("SET", key, value), "OK");
                recordReply(client.execute("GET", key), '"' + value + '"');
            }
        } catch (IOException e) {
            errors.add("the connection broke: " + e);
        }
    }

    private void recordReply(String reply, String expected) {
        if (reply.equals(expected)) {
            done.incrementAndGet();
        } else {
            errors.add(reply.substring(0, Math.min(reply.length(), 200)));
        }
    }
}
