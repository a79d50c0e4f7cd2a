package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.SampleValues;
import io.murmur.fixtures.Scale;
import io.murmur.node.TestCluster;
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
    private static final int MIN_WRITES = 300;
    private static final RequestOptions OPTIONS =
            RequestOptions.defaults().timeout(Duration.ofSeconds(2)).consistency(ConsistencyLevel.QUORUM);
    private static final RequestOptions ATOMIC = RequestOptions.defaults().timeout(Duration.ofSeconds(2));

    @TempDir
    Path folder = Path.of("");

    private final AtomicInteger acknowledged = new AtomicInteger();

    @Test
    @Tag("slow")
    @Tag("scale")
    void everyAcknowledgedWriteIsFoundAfterAllNodesWereKilledAtOnce() throws Exception {
        killAndVerify(Scale.of(1, 30));
    }

    private void killAndVerify(int kills) throws Exception {
        Random random = new Random(19);
        List<Writer> writers = new ArrayList<>();
        for (int number = 0; number < WRITERS; number++) {
            writers.add(new Writer(number));
        }
        try (NodeProcesses cluster = cluster(folder)) {
            for (int kill = 1; kill <= kills; kill++) {
                try (MurmurClient client = cluster.client()) {
                    Cache<String, String> cache = TestCluster.strings(client);
                    AtomicBoolean isStopped = new AtomicBoolean();
                    List<Thread> threads = writers.stream()
                            .map(writer -> Thread.ofPlatform().daemon().start(() -> writer.write(cache, isStopped)))
                            .toList();
                    int until = acknowledged.get() + MIN_WRITES + random.nextInt(MIN_WRITES);
                    Await.until("more acknowledged writes", () -> acknowledged.get() >= until);
                    killAll(cluster);
                    isStopped.set(true);
                    for (Thread thread : threads) {
                        thread.join();
                    }
                }
                cluster.startAndAwaitReady();
                try (MurmurClient client = cluster.client()) {
                    Cache<String, String> cache = TestCluster.strings(client);
                    for (Writer writer : writers) {
                        writer.check(cache, "after kill " + kill);
                    }
                }
            }
        }
        System.out.println(kills + " times all " + NODES + " nodes were killed at once; all of " + acknowledged
                + " acknowledged writes were found");
    }

    private static void killAll(NodeProcesses cluster) {
        for (int node = 0; node < NODES; node++) {
            cluster.process(node).destroyForcibly();
        }
        for (int node = 0; node < NODES; node++) {
            cluster.process(node).onExit().join();
        }
    }

    /** Starts three nodes with tiny memtables and log segments, so that kills interrupt flushes and compactions. */
    static NodeProcesses cluster(Path folder) throws Exception {
        return NodeProcesses.started(
                folder,
                NODES,
                "resp.hold-sockets=false",
                "storage.memtable-bytes=1MiB",
                "storage.log-segment-bytes=1MiB");
    }

    /** Writes increasing numbers to its own keys and increments its own counter. */
    private final class Writer {
        private final int number;
        private final String padding;
        private final long[] lastAcknowledgedByKey = new long[KEYS];
        private long last;
        private long acknowledgedIncrements;
        private long attemptedIncrements;

        Writer(int number) {
            this.number = number;
            this.padding = SampleValues.text(number, 500 * number);
        }

        void write(Cache<String, String> cache, AtomicBoolean isStopped) {
            while (!isStopped.get()) {
                last++;
                int key = (int) (last % KEYS);
                try {
                    if (key == 0) {
                        attemptedIncrements++;
                        cache.increment("counter-" + number, 1, ATOMIC);
                        acknowledgedIncrements++;
                    } else {
                        cache.put(key(key), last + padding, OPTIONS);
                        lastAcknowledgedByKey[key] = last;
                    }
                    acknowledged.incrementAndGet();
                } catch (MurmurException e) {
                    // An unacknowledged write may or may not have been applied.
                }
            }
        }

        private String key(int key) {
            return "key-" + number + "-" + key;
        }

        void check(Cache<String, String> cache, String when) {
            for (int key = 1; key < KEYS; key++) {
                if (lastAcknowledgedByKey[key] > 0) {
                    String found = cache.get(key(key), OPTIONS).orElse("0").replace(padding, "");
                    assertThat(Long.parseLong(found))
                            .as("%s %s", key(key), when)
                            .isBetween(lastAcknowledgedByKey[key], last);
                }
            }
            if (acknowledgedIncrements > 0) {
                String found = cache.get("counter-" + number, OPTIONS.consistency(ConsistencyLevel.SERIAL))
                        .orElse("0");
                assertThat(Long.parseLong(found))
                        .as("counter-%s %s", number, when)
                        .isBetween(acknowledgedIncrements, attemptedIncrements);
            }
        }
    }
}
