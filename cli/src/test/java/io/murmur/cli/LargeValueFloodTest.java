package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.RespClient;
import io.murmur.protocol.Failure;
import java.io.IOException;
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
@Tag("slow")
class LargeValueFloodTest {

    private static final int NODES = 3;
    private static final int CLIENTS = 60;
    private static final int CALLS = 1;
    private static final int VALUE_BYTES = 2 << 20;

    /** About the total size of all concurrent writes. The value-to-heap ratio matches 8 MiB in a 1 GiB container. */
    private static final String HEAP = "-Xmx160m";

    /**
     * The reply to a write that a node did not start because it had stalled for 1.5 s (decision 0030). A busy machine
     * can cause this at any time. A write that times out after it was sent gets another message, which fails the test.
     */
    private static final String NOT_STARTED =
            "(error) TIMEOUT " + Failure.Timeout.notStarted(2).message() + "; the command had no effect";

    @TempDir
    Path folder = Path.of("");

    private final Set<String> errors = ConcurrentHashMap.newKeySet();
    private final AtomicInteger done = new AtomicInteger();

    @Test
    void nodesSurviveLargeValueFloodAndServeSmallRequests() throws Exception {
        int base = NodeProcesses.basePort();
        List<String> settings = List.of(
                "--set", "limits.max-value-bytes=2MiB", "--set", "timeouts.write=10s", "--set", "timeouts.read=10s");
        try (LocalCluster cluster = new LocalCluster(
                folder.resolve("cluster"),
                base,
                NODES,
                NODES,
                settings,
                List.of(HEAP, "-XX:+ExitOnOutOfMemoryError"))) {
            cluster.prepareFolder();
            cluster.startFounders();
            for (int node = 0; node < NODES; node++) {
                cluster.awaitReady(node);
            }
            // A node's first write loads many classes, which can take over a second once the other clients compete for
            // the CPU.
            for (int node = 0; node < NODES; node++) {
                try (RespClient client = new RespClient(cluster.respPort(node))) {
                    writeSmallValue(client, client, "first:" + node);
                }
            }
            List<Thread> clients = new ArrayList<>();
            for (int client = 0; client < CLIENTS; client++) {
                int number = client;
                clients.add(Thread.ofPlatform()
                        .daemon()
                        .start(() -> writeAndRead(cluster.respPort(number % NODES), number)));
            }

            try (RespClient writer = new RespClient(cluster.respPort(0));
                    RespClient reader = new RespClient(cluster.respPort(1))) {
                int written = 0;
                for (int i = 0; clients.stream().anyMatch(Thread::isAlive); i++) {
                    written += writeSmallValue(writer, reader, "small:" + i) ? 1 : 0;
                }
                assertThat(written).isPositive();
            }
            for (Thread client : clients) {
                client.join();
            }
            for (int node = 0; node < NODES; node++) {
                assertThat(cluster.isRunning(node)).isTrue();
            }
        }
        assertThat(errors)
                .allMatch(reply ->
                        reply.equals(NOT_STARTED) || (reply.startsWith("(error)") && reply.contains("overloaded: ")));
        assertThat(done).hasPositiveValue();
    }

    /** Writes a new key, verifies that a read agrees with the reply, and returns whether the key was written. */
    private static boolean writeSmallValue(RespClient writer, RespClient reader, String key) throws IOException {
        String reply = writer.execute("SET", key, key);
        assertThat(reply).isIn("OK", NOT_STARTED);
        boolean isWritten = reply.equals("OK");
        assertThat(reader.execute("GET", key)).isEqualTo(isWritten ? '"' + key + '"' : "nil");
        return isWritten;
    }

    private void writeAndRead(int port, int number) {
        String key = "long:" + number;
        String value = Character.toString('a' + number % 26).repeat(VALUE_BYTES);
        try (RespClient client = new RespClient(port)) {
            for (int call = 0; call < CALLS; call++) {
                recordReply(client.execute("SET", key, value), "OK");
                String found = client.execute("GET", key);
                if (!found.equals("nil")) {
                    recordReply(found, '"' + value + '"');
                }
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
