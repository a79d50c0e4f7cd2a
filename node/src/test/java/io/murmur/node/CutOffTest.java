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

/** A node that is cut off from its peers again and again, silently, while clients ask it. */
@Tag("slow")
class CutOffTest {

    private static final int NODE = 2;

    /** Some shorter than TCP takes to break a connection, some longer than gossip takes to find a node dead. */
    private static final List<Duration> CUTS =
            List.of(Duration.ofSeconds(3), Duration.ofSeconds(12), Duration.ofSeconds(4), Duration.ofSeconds(12));

    /** Between two cuts: all calls are to succeed. */
    private static final Duration HEALTHY = Duration.ofSeconds(4);

    /** A node serves again within a second; the other one is for machines that have too much to do. */
    private static final Duration AGAIN = Duration.ofSeconds(2);

    /** So late the refusal of a node that is cut off may come. */
    private static final Duration REFUSED = Duration.ofMillis(1_900);

    private static final Duration START = Duration.ofMinutes(2);

    @TempDir
    Path folder = Path.of("");

    @Test
    void aNodeServesAgainRightAfterEachOfManyCuts() throws Exception {
        String missing = SeparateNetworks.missing();
        assumeTrue(missing.isEmpty(), missing);
        List<Seen> seen = new ArrayList<>();
        try (SeparateNetworks networks = new SeparateNetworks(
                folder,
                3,
                // What is on its way when the cut begins waits for as long as it may.
                List.of(
                        "--set", "storage.free-disk-floor=0",
                        "--set", "shards=2",
                        "--set", "timeouts.read=500ms",
                        "--set", "timeouts.write=1s"))) {
            Await.until(
                    "the node serves",
                    START,
                    () -> says(networks, "SET first 1").equals("OK"));
            try (RespClient client = networks.client(NODE)) {
                for (Duration cut : CUTS) {
                    seen.add(cutOff(networks, client, cut));
                }
            }
        }
        assertThat(seen).allMatch(Seen::isRight);
    }

    /**
     * What the clients of a node saw of a cut.
     *
     * @param refused calls refused while it lasted
     * @param longestMillis the longest that a refusal took
     * @param againMillis how long after it the last call failed
     */
    private record Seen(Duration cut, int refused, long longestMillis, long againMillis) {
        boolean isRight() {
            return refused > 0 && longestMillis <= REFUSED.toMillis() && againMillis <= AGAIN.toMillis();
        }
    }

    private static Seen cutOff(SeparateNetworks networks, RespClient client, Duration cut) throws Exception {
        networks.cut(NODE);
        int refused = 0;
        long longest = 0;
        int calls = 0;
        for (long end = after(cut); System.nanoTime() < end; calls++) {
            long asked = System.nanoTime();
            refused += isDone(client, calls) ? 0 : 1;
            longest = Math.max(longest, System.nanoTime() - asked);
        }
        networks.mend(NODE);
        long mended = System.nanoTime();
        long again = 0;
        for (long end = after(HEALTHY); System.nanoTime() < end; calls++) {
            again = isDone(client, calls) ? again : System.nanoTime() - mended;
        }
        return new Seen(cut, refused, longest / 1_000_000, again / 1_000_000);
    }

    private static long after(Duration time) {
        return System.nanoTime() + time.toNanos();
    }

    /** Turns to many keys, so that both shards have calls all the time. */
    private static boolean isDone(RespClient client, int number) throws Exception {
        return client.say("SET key-" + number % 100 + " value").equals("OK");
    }

    private static String says(SeparateNetworks networks, String line) {
        try (RespClient client = networks.client(NODE)) {
            return client.say(line);
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
