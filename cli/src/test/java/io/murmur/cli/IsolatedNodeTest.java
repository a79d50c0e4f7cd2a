package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.fixtures.Await;
import io.murmur.fixtures.NetworkNamespaces;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly isolates a node from its peers by dropping packets, while a client writes through it. The simulator's
 * {@code cuts} scenario checks the time bounds in simulated time; this test adds real TCP connections.
 */
class IsolatedNodeTest {

    private static final int NODES = 3;
    private static final int NODE = 2;
    private static final int KEYS = 100;
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);

    /** Shorter than TCP takes to break a connection. */
    private static final Duration SHORT_CUT = Duration.ofSeconds(3);

    /** Longer than gossip takes to declare a node dead. */
    private static final Duration LONG_CUT = Duration.ofSeconds(12);

    private static final Duration MAX_REJECTION_TIME = Duration.ofMillis(1_900);
    private static final Duration MAX_RECOVERY = Duration.ofSeconds(2);

    @TempDir
    Path folder = Path.of("");

    /**
     * The client's measurements of one network partition.
     *
     * @param slowestRejection the highest write latency during the partition
     * @param recovery the time from the end of the partition to the last failed write
     */
    private record Timings(Duration slowestRejection, Duration recovery) {
        boolean isWithinBounds() {
            return slowestRejection.compareTo(MAX_REJECTION_TIME) <= 0 && recovery.compareTo(MAX_RECOVERY) <= 0;
        }
    }

    @Test
    @Tag("faults")
    void rejectsWritesWhileIsolatedAndRecovers() throws Exception {
        try (NetworkNamespaces networks = new NetworkNamespaces(NODES);
                NodeProcesses cluster = start(networks)) {
            try (RespClient client = awaitServing(cluster)) {
                isolateAndHeal(networks, client, SHORT_CUT);
                isolateAndHeal(networks, client, LONG_CUT);
            }
        }
    }

    /** Requires two of three runs to meet the bounds: a machine stall delays one run, whereas a bug delays all. */
    @Test
    @Tag("soak")
    void usuallyFailsFastAndRecoversQuickly() throws Exception {
        List<Timings> shortCuts = new ArrayList<>();
        List<Timings> longCuts = new ArrayList<>();
        try (NetworkNamespaces networks = new NetworkNamespaces(NODES);
                NodeProcesses cluster = start(networks)) {
            try (RespClient client = awaitServing(cluster)) {
                for (int round = 0; round < 3; round++) {
                    shortCuts.add(isolateAndHeal(networks, client, SHORT_CUT));
                    longCuts.add(isolateAndHeal(networks, client, LONG_CUT));
                }
            }
        }
        for (List<Timings> cuts : List.of(shortCuts, longCuts)) {
            assertThat(cuts).as("%s", cuts).filteredOn(Timings::isWithinBounds).hasSizeGreaterThanOrEqualTo(2);
        }
    }

    private NodeProcesses start(NetworkNamespaces networks) throws IOException, InterruptedException {
        return NodeProcesses.builder(folder, NODES)
                .hosts(networks::address)
                .command(networks::onHost)
                // A request that is in flight when the partition starts waits for its full timeout.
                .settings("shards=2", "timeouts.read=500ms", "timeouts.write=1s")
                .start();
    }

    private static RespClient connect(NodeProcesses cluster) throws IOException {
        return new RespClient(new Socket(cluster.host(NODE), cluster.respPort(NODE)));
    }

    private static RespClient awaitServing(NodeProcesses cluster) throws IOException {
        Await.until("the node serves", WAIT_TIMEOUT, () -> {
            try (RespClient client = connect(cluster)) {
                return write(client, 0);
            } catch (IOException e) {
                return false;
            }
        });
        return connect(cluster);
    }

    /**
     * Isolates the node and verifies that all writes fail, then reconnects it and waits until every key is writable.
     */
    private static Timings isolateAndHeal(NetworkNamespaces networks, RespClient client, Duration cut)
            throws Exception {
        networks.disconnectFromPeers(NODE);
        long end = System.nanoTime() + cut.toNanos();
        long slowest = 0;
        int writes = 0;
        do {
            long sent = System.nanoTime();
            assertThat(write(client, writes++)).as("a write during the cut").isFalse();
            slowest = Math.max(slowest, System.nanoTime() - sent);
        } while (System.nanoTime() - end < 0);

        networks.reconnectToPeers(NODE);
        long healedAt = System.nanoTime();
        long recovery = 0;
        int successesInARow = 0;
        while (successesInARow < KEYS) {
            if (write(client, writes++)) {
                successesInARow++;
            } else {
                successesInARow = 0;
                recovery = System.nanoTime() - healedAt;
                assertThat(Duration.ofNanos(recovery))
                        .as("time of failing writes after the cut")
                        .isLessThan(WAIT_TIMEOUT);
            }
        }
        return new Timings(Duration.ofNanos(slowest), Duration.ofNanos(recovery));
    }

    /** Writes to one of many keys, so that both shards have requests all the time. Returns whether it succeeded. */
    private static boolean write(RespClient client, int number) throws IOException {
        return client.run("SET key-" + number % KEYS + " value").equals("OK");
    }
}
