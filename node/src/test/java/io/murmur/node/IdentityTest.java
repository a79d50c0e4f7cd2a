package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.BlockingCache;
import io.murmur.client.CallOptions;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.node.cli.TrainingRun;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who is told from whom: two clusters of one name, and a node and a copy of its data folder. */
class IdentityTest {

    private static final CallOptions QUORUM = CallOptions.at(ConsistencyLevel.QUORUM);

    @TempDir
    private Path folder = Path.of(".");

    private static Ring ring(TestCluster cluster, String node) {
        return Objects.requireNonNull(cluster.node(node).ringIfFormed());
    }

    private static void fill(MurmurClient client, String value) {
        for (int i = 0; i < 50; i++) {
            TestCluster.strings(client).put("key-" + i, value, QUORUM);
        }
    }

    @Test
    void aNodeOfAnotherClusterAtADeadNodesAddressIsRefusedAndChangesNothing() throws Exception {
        try (TestCluster ours = TestCluster.started(folder.resolve("ours"), "a", "b", "c");
                TestCluster others = TestCluster.started(folder.resolve("others"), "x", "y", "z");
                MurmurClient client = ours.client()) {
            fill(client, "ours");
            try (MurmurClient other = others.client()) {
                fill(other, "others'");
            }
            // Their ring is the newer one, which is what made it win.
            NodeId moved = others.node("y").self();
            others.node("y").engine().change(new RingChange.Move(moved, "zone-n", 3), (ring, refusal) -> {});
            Await.until("the others' ring has changed", () -> {
                Ring theirs = ring(others, "z");
                return theirs.epoch() > 1 && theirs.transition() == null;
            });
            Await.until(
                    "who is about to go has been heard of",
                    () -> heardOf(ours, "a").contains("c"));
            Ring before = ring(ours, "a");
            assertThat(ring(others, "z").epoch()).isGreaterThan(before.epoch());

            ours.stop("c");
            others.stop("x");
            Node stranger = others.start("x", "port", String.valueOf(ours.port("c")));

            Await.until(
                    "the stranger serves its own cluster",
                    () -> stranger.readiness().isThere());
            Await.until(
                    "both living members have refused it",
                    () -> ours.node("a").server().strangers() > 0
                            && ours.node("b").server().strangers() > 0);
            BlockingCache<String, String> cache = TestCluster.strings(client);
            for (int i = 0; i < 50; i++) {
                assertThat(cache.get("key-" + i, CallOptions.at(ConsistencyLevel.ONE)))
                        .contains("ours");
                cache.put("key-" + i, "ours still", QUORUM);
            }
            assertThat(ring(ours, "a")).isEqualTo(before);
            assertThat(ring(ours, "b")).isEqualTo(before);
            assertThat(client.nodes().keySet()).containsExactlyInAnyOrder("a", "b", "c");
            assertThat(heardOf(ours, "a")).containsExactlyInAnyOrder("a", "b", "c");
            Await.until(
                    "its own cluster has heard of the stranger, and of nobody else",
                    () -> Set.copyOf(heardOf(others, "y")).equals(Set.of("x", "y", "z")));
            try (MurmurClient other = others.client()) {
                assertThat(TestCluster.strings(other).get("key-1", QUORUM)).contains("others'");
            }
        }
    }

    private static List<String> heardOf(TestCluster cluster, String node) {
        return cluster.node(node)
                .engine()
                .look(view -> view.endpoints().stream()
                        .map(endpoint -> endpoint.state().attributes().member().name())
                        .toList())
                .orTimeout(10, TimeUnit.SECONDS)
                .join();
    }

    /** A copy of a node's folder, and what the node on it ended with. */
    private record Copy(Node node, CompletableFuture<String> end) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            node.close();
        }
    }

    private Path copied(TestCluster cluster, String name) throws IOException {
        return copy(cluster.configuration(name).data(), folder.resolve("copy"));
    }

    static Path copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
        return to;
    }

    private static Copy start(TestCluster cluster, String name, Path data) throws IOException {
        CompletableFuture<String> end = new CompletableFuture<>();
        Node node = Node.start(
                cluster.configuration(name, "data", data.toString(), "port", String.valueOf(TrainingRun.freePort())),
                (reason, cause) -> end.complete(reason));
        return new Copy(node, end);
    }

    private static void assertIsItself(TestCluster cluster, String name) throws Exception {
        Await.until("it is ready", () -> cluster.node(name).readiness().isThere());
        cluster.awaitConnected();
        Ring ring = ring(cluster, "a");
        assertThat(Objects.requireNonNull(ring.member(cluster.node(name).self()))
                        .address())
                .isEqualTo("127.0.0.1:" + cluster.port(name));
    }

    @Test
    void aCopyOfARunningNodesFolderSaysWhoseItIsAndEnds() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                Copy copy = start(cluster, "c", copied(cluster, "c"))) {
            assertThat(copy.end().get(30, TimeUnit.SECONDS))
                    .contains("copy", "'c'", "127.0.0.1:" + cluster.port("c"), "--replace", "empty data folder");
            assertThat(copy.node().readiness().isThere()).isFalse();
            assertIsItself(cluster, "c");
        }
    }

    @Test
    void aCopyDoesNotTakeTheOriginalsPlaceWhileThatOneRestarts() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Path data = copied(cluster, "c");
            cluster.stop("c");
            try (Copy copy = start(cluster, "c", data)) {
                Await.until("it is told why it waits", () -> {
                    String reason = copy.node().readiness().whyNot();
                    return reason != null && reason.contains("copy");
                });

                cluster.start("c");

                assertIsItself(cluster, "c");
                assertThat(copy.end().get(30, TimeUnit.SECONDS)).contains("copy", "'c'");
            }
            assertIsItself(cluster, "c");
        }
    }

    @Test
    void anOldBackupIsRefusedAtTheOriginalsOwnAddressToo() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Path data = copied(cluster, "c");
            cluster.stop("c");
            cluster.start("c");
            cluster.awaitConnected();
            cluster.stop("c");

            CompletableFuture<String> end = new CompletableFuture<>();
            try (Node backup = Node.start(
                    cluster.configuration("c", "data", data.toString()), (reason, cause) -> end.complete(reason))) {
                assertThat(end.get(30, TimeUnit.SECONDS)).contains("copy", "'c'");
                assertThat(backup.readiness().isThere()).isFalse();
            }
            cluster.start("c");
            assertIsItself(cluster, "c");
        }
    }

    @Test
    void aNodeIsReadyOnlyWhileItReachesEnoughOwners() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Node node = cluster.node("a");
            assertThat(Http.get(node, "/health/ready").statusCode()).isEqualTo(200);

            cluster.stop("b");
            assertThat(Http.get(node, "/health/ready").statusCode())
                    .as("two of three are enough")
                    .isEqualTo(200);
            cluster.stop("c");
            Await.until("it says why not", () -> {
                HttpResponse<String> answer = Http.get(node, "/health/ready");
                return answer.statusCode() == 503 && answer.body().contains("of the 3 owners of partition");
            });

            cluster.start("b");
            Await.until(
                    "it is ready again", () -> Http.get(node, "/health/ready").statusCode() == 200);
        }
    }

    @Test
    void aFolderMovesWithItsNode() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            NodeId identity = cluster.node("c").self();
            cluster.stop("c");
            cluster.add("elsewhere");

            Node moved = cluster.start("c", "port", String.valueOf(cluster.port("elsewhere")));

            assertThat(moved.self()).isEqualTo(identity);
            Await.until(
                    "the ring has its new address",
                    () -> Objects.requireNonNull(ring(cluster, "a").member(identity))
                            .address()
                            .equals("127.0.0.1:" + cluster.port("elsewhere")));
            Await.until("it is ready", moved.readiness()::isThere);
        }
    }

    @Test
    void aCopiedClusterOfAnotherNameRunsBesideTheOriginal() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a")) {
            Path data = copied(cluster, "a");
            CompletableFuture<String> end = new CompletableFuture<>();
            String port = String.valueOf(TrainingRun.freePort());
            try (Node staging = Node.start(
                    cluster.configuration("a", "data", data.toString(), "port", port, "cluster", "staging"),
                    (reason, cause) -> end.complete(reason))) {
                Await.until(
                        "the original has refused it",
                        () -> cluster.node("a").server().strangers() > 0);
                Await.until("it is ready", staging.readiness()::isThere);
                assertThat(end).isNotDone();
            }
            assertIsItself(cluster, "a");
        }
    }
}
