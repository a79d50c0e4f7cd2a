package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.BlockingCache;
import io.murmur.client.CallOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.node.demo.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills all nodes at the same moment under load, repeatedly, and verifies that no acknowledged write is lost. */
class AllKilledTest {

    private static final int NODES = 3;
    private static final int WRITERS = 8;
    private static final int KEYS = 40;
    private static final int FEWEST_WRITES = 300;
    private static final CallOptions OPTIONS =
            CallOptions.DEFAULT.withTimeout(Duration.ofSeconds(2)).withLevel(ConsistencyLevel.QUORUM);
    private static final CallOptions ATOMIC = CallOptions.DEFAULT.withTimeout(Duration.ofSeconds(2));

    @TempDir
    Path folder = Path.of("");

    private final AtomicInteger acknowledged = new AtomicInteger();

    @Test
    @Tag("slow")
    void everyAcknowledgedWriteIsFoundAfterAllNodesWereKilledAtOnce() throws Exception {
        killAndVerify(1);
    }

    /** The system property {@code murmur.kills} sets the number of kills. */
    @Test
    @Tag("soak")
    void everyAcknowledgedWriteIsFoundAfterManyKills() throws Exception {
        killAndVerify(Integer.getInteger("murmur.kills", 6));
    }

    private void killAndVerify(int kills) throws Exception {
        Random random = new Random(19);
        List<Writer> writers = new ArrayList<>();
        for (int number = 0; number < WRITERS; number++) {
            writers.add(new Writer(number));
        }
        try (LocalCluster cluster = cluster(folder)) {
            for (int kill = 1; kill <= kills; kill++) {
                try (MurmurClient client = NodeProcesses.client(cluster)) {
                    BlockingCache<String, String> cache = TestCluster.strings(client);
                    AtomicBoolean isOver = new AtomicBoolean();
                    List<Thread> threads = writers.stream()
                            .map(writer -> Thread.ofPlatform().daemon().start(() -> writer.write(cache, isOver)))
                            .toList();
                    int until = acknowledged.get() + FEWEST_WRITES + random.nextInt(FEWEST_WRITES);
                    Await.until("more acknowledged writes", () -> acknowledged.get() >= until);
                    killAll(cluster);
                    isOver.set(true);
                    for (Thread thread : threads) {
                        thread.join();
                    }
                }
                NodeProcesses.startAll(cluster);
                try (MurmurClient client = NodeProcesses.client(cluster)) {
                    BlockingCache<String, String> cache = TestCluster.strings(client);
                    for (Writer writer : writers) {
                        writer.check(cache, "after kill " + kill);
                    }
                }
            }
        }
        System.out.println(kills + " times all " + NODES + " nodes were killed at once; all of " + acknowledged
                + " acknowledged writes were found");
    }

    private static void killAll(LocalCluster cluster) {
        for (int node = 0; node < NODES; node++) {
            cluster.process(node).destroyForcibly();
        }
        for (int node = 0; node < NODES; node++) {
            cluster.process(node).onExit().join();
        }
    }

    /** Starts three nodes with memtables and log segments so small that flushes and merges run when they die. */
    static LocalCluster cluster(Path folder) throws Exception {
        return NodeProcesses.started(
                folder,
                NODES,
                "resp.hold-sockets=false",
                "storage.memtable-bytes=1MiB",
                "storage.log-segment-bytes=1MiB");
    }

    /** Writes ever greater numbers to keys of its own, and counts with a counter of its own. */
    private final class Writer {
        private final int number;
        private final String padding;
        private final long[] acknowledgedOfKey = new long[KEYS];
        private long last;
        private long counted;
        private long tried;

        Writer(int number) {
            this.number = number;
            this.padding = ".".repeat(500 * number);
        }

        void write(BlockingCache<String, String> cache, AtomicBoolean isOver) {
            while (!isOver.get()) {
                last++;
                int key = (int) (last % KEYS);
                try {
                    if (key == 0) {
                        tried++;
                        cache.increment("counter-" + number, 1, ATOMIC);
                        counted++;
                    } else {
                        cache.put(key(key), last + padding, OPTIONS);
                        acknowledgedOfKey[key] = last;
                    }
                    acknowledged.incrementAndGet();
                } catch (MurmurException e) {
                    // Then nothing was promised.
                }
            }
        }

        private String key(int key) {
            return "key-" + number + "-" + key;
        }

        void check(BlockingCache<String, String> cache, String when) {
            for (int key = 1; key < KEYS; key++) {
                if (acknowledgedOfKey[key] > 0) {
                    String found = cache.get(key(key), OPTIONS).orElse("0").replace(".", "");
                    assertThat(Long.parseLong(found))
                            .as("%s %s", key(key), when)
                            .isBetween(acknowledgedOfKey[key], last);
                }
            }
            if (counted > 0) {
                String found = cache.get("counter-" + number, OPTIONS.withLevel(ConsistencyLevel.SERIAL))
                        .orElse("0");
                assertThat(Long.parseLong(found))
                        .as("counter-%s %s", number, when)
                        .isBetween(counted, tried);
            }
        }
    }
}
