package io.murmur.testing.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.murmur.cli.NodeProcesses;
import io.murmur.cli.demo.LocalCluster;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.OriginalRedis;
import io.murmur.fixtures.RedisRelease;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that expiry is final and always has its event, on three nodes and on Valkey. */
@Tag("redis")
@Timeout(180)
class ExpiryEventsTest {
    private static final int NODES = 3;

    private static LocalCluster cluster;
    private static OriginalRedis valkey;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        valkey = OriginalRedis.start(RedisRelease.VALKEY_9_1.server(), folder);
        cluster = NodeProcesses.builder(folder.resolve("murmur"), NODES).build();
        cluster.startEmpty();
    }

    @AfterAll
    static void stop() {
        valkey.close();
        cluster.close();
    }

    private static RespClient connect(boolean isValkey, int node) throws IOException {
        return new RespClient(isValkey ? valkey.port() : cluster.respPort(node));
    }

    /** Enables events, and subscribes to those of the keys with a prefix. */
    private static RespClient subscribe(boolean isValkey, String classes, String prefix) throws IOException {
        RespClient listener = connect(isValkey, 1);
        listener.run("CONFIG SET notify-keyspace-events K" + classes);
        listener.run("PSUBSCRIBE __keyspace@0__:" + prefix + "*");
        return listener;
    }

    /** Returns the next event as {@code key event}. */
    private static String next(RespClient listener) throws IOException {
        String[] parts = listener.receive().split("\"", -1);
        return parts[5].substring("__keyspace@0__:".length()) + " " + parts[7];
    }

    /** Writes keys that expire at equal intervals, and returns their events. */
    private static List<String> writeExpiring(RespClient client, String prefix, int count, int stepMillis)
            throws IOException {
        List<String> keys =
                IntStream.range(0, count).mapToObj(index -> prefix + index).toList();
        String value = "v".repeat(400);
        for (List<String> batch : Lists.partition(keys, 500)) {
            client.pipeline(Lists.transform(batch, key -> List.of("SET", key, value)));
        }
        // One transaction sets all deadlines, however slow the machine is.
        String script = "for i = 0, ARGV[2] - 1 do redis.call('PEXPIRE', ARGV[1] .. i, 2000 + i * ARGV[3]) end";
        assertThat(client.call("EVAL", script, "0", prefix, Integer.toString(count), Integer.toString(stepMillis)))
                .isNull();
        return Lists.transform(keys, key -> key + " expired");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachOfManyKeysHasOneEvent(boolean isValkey) throws Exception {
        try (RespClient listener = subscribe(isValkey, "x", "many");
                RespClient client = connect(isValkey, 0)) {
            Set<String> missing = new HashSet<>(writeExpiring(client, "many", 5_000, 0));
            while (!missing.isEmpty()) {
                assertThat(missing.remove(next(listener))).isTrue();
            }
            client.run("SET many-last v PX 300");
            assertThat(next(listener)).isEqualTo("many-last expired");
            assertThat(client.run("INFO stats")).doesNotContain("expired_keys:0");
        }
    }

    @Test
    void noEventIsLostWhenANodeIsKilled() throws Exception {
        // A Redis subscriber is disconnected when a node that has published messages fails.
        try (MurmurClient java = MurmurClient.builder().seed(cluster.address(1)).build();
                RespClient client = connect(false, 0)) {
            client.run("CONFIG SET notify-keyspace-events Kx");
            Set<String> received = ConcurrentHashMap.newKeySet();
            java.keyspaceNotifications("default", "__keyspace@0__:killed*", Codec.string())
                    .subscribe((channel, event) ->
                            received.add(channel.substring("__keyspace@0__:".length()) + " " + event));
            List<String> expected = writeExpiring(client, "killed", 5_000, 1);
            Await.until("keys expire", () -> received.size() > 500);
            cluster.kill(2);
            Await.until("all events have arrived", () -> received.containsAll(expected));
        } finally {
            cluster.start(2);
            cluster.awaitReady(2);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false"})
    void eventsOfALeaseAlternate(boolean isValkey, boolean isPipelined) throws Exception {
        String key = "lease" + isPipelined;
        List<String> acquire = List.of("SET", key, "v", "NX", "PX", "30");
        try (RespClient listener = subscribe(isValkey, "x$", key);
                RespClient client = connect(isValkey, 0)) {
            for (int acquired = 0; acquired < 30; ) {
                List<?> replies = client.pipeline(
                        isPipelined
                                ? List.of(acquire, List.of("INCR", "tries"), acquire, List.of("INCR", "tries"))
                                : List.of(acquire));
                acquired += (int) replies.stream().filter("OK"::equals).count();
            }
            for (int round = 0; round < 30; round++) {
                assertThat(List.of(next(listener), next(listener))).containsExactly(key + " set", key + " expired");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "false, 3000", "true, 1"})
    void fieldThatIsRenewedAtItsLastMomentDoesNotComeBack(boolean isValkey, int otherBytes) throws Exception {
        String key = "hash" + otherBytes;
        try (RespClient renewer = connect(isValkey, 0);
                RespClient reader = connect(isValkey, 2)) {
            renewer.call("HSET", key, "other", "v".repeat(otherBytes));
            for (int round = 0; round < 100; round++) {
                renewer.run("HSETEX " + key + " PX 12 FIELDS 1 f v");
                int remaining = 1 + round % 3;
                while ((Long) ((List<?>) Objects.requireNonNull(reader.call("HPTTL", key, "FIELDS", "1", "f")))
                                .getFirst()
                        > remaining) {
                    Thread.onSpinWait();
                }
                renewer.send("HPEXPIRE", key, "60000", "FIELDS", "1", "f");
                boolean wasAbsent = false;
                while (!renewer.hasReply()) {
                    wasAbsent |= reader.call("HGET", key, "f") == null;
                }
                renewer.receive();
                assertThat(wasAbsent && reader.call("HGET", key, "f") != null)
                        .as("round %d", round)
                        .isFalse();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void expiryOfAFieldReachesWatchAndTracking(boolean isValkey) throws Exception {
        try (RespClient watcher = connect(isValkey, 0);
                RespClient tracker = connect(isValkey, 1)) {
            watcher.run("HSET watched other v");
            watcher.run("HSETEX watched PX 1500 FIELDS 1 f v");
            tracker.run("HELLO 3");
            tracker.run("CLIENT TRACKING ON");
            watcher.run("WATCH watched");
            assertThat(tracker.run("HGET watched f")).contains("v");

            assertThat(tracker.receive()).contains("invalidate", "watched");
            assertThat(watcher.pipeline(List.of(List.of("MULTI"), List.of("SET", "result", "1"), List.of("EXEC")))
                            .getLast())
                    .isNull();
        }
    }
}
