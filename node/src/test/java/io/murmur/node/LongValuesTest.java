package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.RespClient;
import io.murmur.node.demo.LocalCluster;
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

/** Three node processes with small heaps, and clients that write and read more at once than would fit into these. */
@Tag("slow")
class LongValuesTest {

    private static final int NODES = 3;
    private static final int CLIENTS = 60;
    private static final int CALLS = 1;
    private static final int VALUE_BYTES = 2 << 20;

    /** As many bytes as all clients write at once; and a value is as large a part of it as 8 MiB are in a container of 1 GiB. */
    private static final String HEAP = "-Xmx160m";

    @TempDir
    Path folder = Path.of("");

    private final Set<String> answers = ConcurrentHashMap.newKeySet();
    private final AtomicInteger done = new AtomicInteger();

    @Test
    void nodesOutliveMoreLongValuesThanTheirHeapsHoldAndServeEverybodyElse() throws Exception {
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
            List<Thread> clients = new ArrayList<>();
            for (int client = 0; client < CLIENTS; client++) {
                int number = client;
                clients.add(Thread.ofPlatform()
                        .daemon()
                        .start(() -> writeAndRead(cluster.respPort(number % NODES), number)));
            }

            try (RespClient one = new RespClient(cluster.respPort(0));
                    RespClient another = new RespClient(cluster.respPort(1))) {
                for (int i = 0; clients.stream().anyMatch(Thread::isAlive); i++) {
                    String key = "small:" + i % 100;
                    assertThat(one.ask("SET", key, "value " + i)).isEqualTo("OK");
                    assertThat(another.ask("GET", key)).isEqualTo("\"value " + i + "\"");
                }
            }
            for (Thread client : clients) {
                client.join();
            }
            for (int node = 0; node < NODES; node++) {
                assertThat(cluster.isRunning(node)).isTrue();
            }
        }
        assertThat(answers).allMatch(answer -> answer.startsWith("(error)") && answer.contains("overloaded: "));
        assertThat(done).hasPositiveValue();
    }

    private void writeAndRead(int port, int number) {
        String key = "long:" + number;
        String value = Character.toString('a' + number % 26).repeat(VALUE_BYTES);
        try (RespClient client = new RespClient(port)) {
            for (int call = 0; call < CALLS; call++) {
                note(client.ask("SET", key, value), "OK");
                String found = client.ask("GET", key);
                if (!found.equals("nil")) {
                    note(found, '"' + value + '"');
                }
            }
        } catch (IOException e) {
            answers.add("the connection broke: " + e);
        }
    }

    private void note(String answer, String expected) {
        if (answer.equals(expected)) {
            done.incrementAndGet();
        } else {
            answers.add(answer.substring(0, Math.min(answer.length(), 200)));
        }
    }
}
