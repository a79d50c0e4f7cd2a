package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts a node off from its peers, silently and repeatedly, while a client writes through it. The simulator's cuts
 * scenario checks the time bounds in simulated time; this test adds real TCP connections.
 */
class CutOffTest {

    private static final int NODE = 2;
    private static final int KEYS = 100;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Shorter than TCP takes to break a connection. */
    private static final Duration SHORT_CUT = Duration.ofSeconds(3);

    /** Longer than gossip takes to declare a node dead. */
    private static final Duration LONG_CUT = Duration.ofSeconds(12);

    private static final Duration MAX_REFUSAL = Duration.ofMillis(1_900);
    private static final Duration MAX_RECOVERY = Duration.ofSeconds(2);

    @TempDir
    Path folder = Path.of("");

    /**
     * What the client saw of one cut.
     *
     * @param slowestRefusal the longest time that a write took during the cut
     * @param recovery the time from the end of the cut to the last failed write
     */
    private record Seen(Duration slowestRefusal, Duration recovery) {
        boolean isWithinBounds() {
            return slowestRefusal.compareTo(MAX_REFUSAL) <= 0 && recovery.compareTo(MAX_RECOVERY) <= 0;
        }
    }

    @Test
    @Tag("slow")
    void refusesWritesDuringShortAndLongCutsAndServesAfterEach() throws Exception {
        try (SeparateNetworks networks = networks()) {
            try (RespClient client = awaitServing(networks)) {
                cutOff(networks, client, SHORT_CUT);
                cutOff(networks, client, LONG_CUT);
            }
        }
    }

    /** A stall of the machine delays one cut, and a defect delays all: two of three must be within the bounds. */
    @Test
    @Tag("soak")
    void refusesAndRecoversQuicklyInMostCuts() throws Exception {
        List<Seen> shortCuts = new ArrayList<>();
        List<Seen> longCuts = new ArrayList<>();
        try (SeparateNetworks networks = networks()) {
            try (RespClient client = awaitServing(networks)) {
                for (int round = 0; round < 3; round++) {
                    shortCuts.add(cutOff(networks, client, SHORT_CUT));
                    longCuts.add(cutOff(networks, client, LONG_CUT));
                }
            }
        }
        for (List<Seen> cuts : List.of(shortCuts, longCuts)) {
            assertThat(cuts).as("%s", cuts).filteredOn(Seen::isWithinBounds).hasSizeGreaterThanOrEqualTo(2);
        }
    }

    private SeparateNetworks networks() throws IOException, InterruptedException {
        String missing = SeparateNetworks.missing();
        assumeTrue(missing.isEmpty(), missing);
        // A request that is in flight when a cut begins waits for its whole timeout.
        return new SeparateNetworks(
                folder, 3, NodeProcesses.flags("shards=2", "timeouts.read=500ms", "timeouts.write=1s"));
    }

    private static RespClient awaitServing(SeparateNetworks networks) throws IOException {
        Await.until("the node serves", PATIENCE, () -> {
            try (RespClient client = networks.client(NODE)) {
                return write(client, 0);
            } catch (IOException e) {
                return false;
            }
        });
        return networks.client(NODE);
    }

    /** Verifies that all writes fail during a cut, and waits until a write to every key succeeds after it. */
    private static Seen cutOff(SeparateNetworks networks, RespClient client, Duration cut) throws Exception {
        networks.cut(NODE);
        long end = System.nanoTime() + cut.toNanos();
        long slowest = 0;
        int writes = 0;
        do {
            long sent = System.nanoTime();
            assertThat(write(client, writes++)).as("a write during the cut").isFalse();
            slowest = Math.max(slowest, System.nanoTime() - sent);
        } while (System.nanoTime() - end < 0);

        networks.mend(NODE);
        long mended = System.nanoTime();
        long recovery = 0;
        int successesInARow = 0;
        while (successesInARow < KEYS) {
            if (write(client, writes++)) {
                successesInARow++;
            } else {
                successesInARow = 0;
                recovery = System.nanoTime() - mended;
                assertThat(Duration.ofNanos(recovery))
                        .as("time of failing writes after the cut")
                        .isLessThan(PATIENCE);
            }
        }
        return new Seen(Duration.ofNanos(slowest), Duration.ofNanos(recovery));
    }

    /** Writes to one of many keys, so that both shards have requests all the time. Returns whether it succeeded. */
    private static boolean write(RespClient client, int number) throws IOException {
        return client.say("SET key-" + number % KEYS + " value").equals("OK");
    }
}
