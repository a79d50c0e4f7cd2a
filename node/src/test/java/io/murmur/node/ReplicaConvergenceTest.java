package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.SampleValues;
import io.murmur.model.Slots;
import io.murmur.model.ring.Ring;
import io.murmur.node.http.endpoints.DigestsEndpoint;
import io.murmur.peer.SyncReply.SlotDigest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a node converges with the other replicas without client traffic after downtime or data loss. */
class ReplicaConvergenceTest {

    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);
    private static final int KEYS = 300;
    private static final int BATCH_SIZE = 10;

    @TempDir
    Path folder;

    /** Returns the node's digest of each partition. */
    private static Map<Integer, SlotDigest> digests(Node node) {
        return DigestsEndpoint.digests(node, Objects.requireNonNull(node.ringIfFormed()))
                .join();
    }

    /**
     * Waits until all nodes have equal digests. With three nodes and three replicas, each node stores every partition.
     */
    private static void awaitConvergence(TestCluster cluster) {
        Await.until("all replicas converge", () -> {
            Map<Integer, SlotDigest> first = digests(cluster.node("a"));
            return first.size()
                            == Objects.requireNonNull(cluster.node("a").ringIfFormed())
                                    .partitions()
                    && first.equals(digests(cluster.node("b")))
                    && first.equals(digests(cluster.node("c")));
        });
    }

    private static long entries(Node node) {
        return digests(node).values().stream().mapToLong(SlotDigest::entries).sum();
    }

    /** Deletes every fifth key and writes the others, a batch at a time. */
    private static void put(Cache<String, String> cache, String value) {
        for (int first = 0; first < KEYS; first += BATCH_SIZE) {
            IntStream.range(first, first + BATCH_SIZE)
                    .mapToObj(key -> key % 5 == 0
                            ? cache.async().delete("key-" + key, QUORUM)
                            : cache.async().put("key-" + key, value + key, QUORUM))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private void missWritesAndConverge(Map<String, String> settings) throws IOException, InterruptedException {
        try (TestCluster cluster = TestCluster.started(folder, settings, "a", "b", "c")) {
            try (MurmurClient client = cluster.client()) {
                put(TestCluster.strings(client), "old");
                cluster.stop("c");
                put(TestCluster.strings(client), "new");
            }
            Node restarted = cluster.start("c");
            awaitConvergence(cluster);

            assertThat(entries(restarted)).isGreaterThanOrEqualTo(KEYS);
        }
    }

    @Test
    void hintedHandoffDeliversMissedWrites() throws Exception {
        missWritesAndConverge(Map.of("repair-interval", "1d"));
    }

    @Test
    void antiEntropyRepairsMissedWritesWithoutHints() throws Exception {
        missWritesAndConverge(Map.of("hints", "false", "repair-interval", "2s"));
    }

    @Test
    void nodeWithLostDataReplacesItselfAndIsRebuilt() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            try (MurmurClient client = cluster.client()) {
                put(TestCluster.strings(client), "value");
            }
            cluster.stop("c");
            try (Stream<Path> files = Files.walk(folder.resolve("c"))) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }

            Node restarted = cluster.start("c");
            Await.until("c is a member once more", () -> restarted.readiness().notReadyReason() == null);
            awaitConvergence(cluster);

            assertThat(entries(restarted)).isGreaterThanOrEqualTo(KEYS);
            Ring ring = Objects.requireNonNull(restarted.ringIfFormed());
            assertThat(ring.members()).hasSize(3).anyMatch(member -> member.id().equals(restarted.self()));
        }
    }

    @Test
    void corruptSsTableIsQuarantinedAndRebuilt() throws Exception {
        try (TestCluster cluster =
                TestCluster.started(folder, Map.of("storage.memtable-bytes", "256KiB"), "a", "b", "c")) {
            try (MurmurClient client = cluster.client()) {
                put(TestCluster.strings(client), SampleValues.text(1, 6_000));
            }
            cluster.stop("c");
            corruptSsTable(folder.resolve("c"));

            Node restarted = cluster.start("c");
            Await.until(
                    "the lost slots are rebuilt",
                    () -> IntStream.range(0, Slots.COUNT)
                            .noneMatch(slot -> restarted.store().rebuild(0).needsRebuild(slot)
                                    || restarted.store().rebuild(1).needsRebuild(slot)));
            awaitConvergence(cluster);

            assertThat(folder.resolve("c").resolve("damaged")).isNotEmptyDirectory();
            assertThat(entries(restarted)).isGreaterThanOrEqualTo(KEYS);
        }
    }

    private static void corruptSsTable(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            Path table = files.filter(file -> file.getFileName().toString().endsWith(".mapdb"))
                    .findFirst()
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(table);
            for (int i = bytes.length / 3; i < bytes.length / 2; i++) {
                bytes[i] ^= 0x55;
            }
            Files.write(table, bytes);
        }
    }
}
