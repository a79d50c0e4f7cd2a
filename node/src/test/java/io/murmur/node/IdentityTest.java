package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.Cache;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.engine.size.KeyCount;
import io.murmur.fixtures.Await;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import io.murmur.node.net.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that nodes distinguish two clusters with the same name, and a node from a copy of its data directory. */
public class IdentityTest {

    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);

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
    void rejectsForeignNodeAtDeadMemberAddress() throws Exception {
        try (TestCluster ours = TestCluster.started(folder.resolve("ours"), "a", "b", "c");
                TestCluster others = TestCluster.started(folder.resolve("others"), "x", "y", "z");
                MurmurClient client = ours.client()) {
            fill(client, "ours");
            try (MurmurClient other = others.client()) {
                fill(other, "others'");
            }
            // Give the other cluster a higher epoch, so that its ring would win without the identity check.
            NodeId moved = others.node("y").self();
            others.node("y").engine().change(new RingChange.Move(moved, "zone-n", 3), (ring, rejection) -> {});
            Await.until("the other cluster's ring changes", () -> {
                Ring theirs = ring(others, "z");
                return theirs.epoch() > 1 && theirs.transition() == null;
            });
            Await.until("node a knows node c", () -> knownNodes(ours, "a").contains("c"));
            Ring before = ring(ours, "a");
            assertThat(ring(others, "z").epoch()).isGreaterThan(before.epoch());

            ours.stop("c");
            others.stop("x");
            Node foreignNode = others.start("x", "port", String.valueOf(ours.port("c")));

            Await.until(
                    "the foreign node is ready", () -> foreignNode.readiness().isReady());
            Await.until(
                    "both live members reject the foreign node",
                    () -> ours.node("a").server().clusterMismatches() > 0
                            && ours.node("b").server().clusterMismatches() > 0);
            for (Node node : List.of(ours.node("a"), ours.node("b"), foreignNode)) {
                Await.until(
                        "both clusters are unhealthy",
                        () -> Http.get(node, "/health/cluster").body().contains("two clusters"));
            }
            Cache<String, String> cache = TestCluster.strings(client);
            for (int i = 0; i < 50; i++) {
                assertThat(cache.get("key-" + i, ConsistencyLevel.ONE)).contains("ours");
                cache.put("key-" + i, "ours still", QUORUM);
            }
            assertThat(ring(ours, "a")).isEqualTo(before);
            assertThat(ring(ours, "b")).isEqualTo(before);
            assertThat(client.nodes().keySet()).containsExactlyInAnyOrder("a", "b", "c");
            assertThat(knownNodes(ours, "a")).containsExactlyInAnyOrder("a", "b", "c");
            Await.until(
                    "the other cluster knows exactly its own nodes",
                    () -> Set.copyOf(knownNodes(others, "y")).equals(Set.of("x", "y", "z")));
            try (MurmurClient other = others.client()) {
                assertThat(TestCluster.strings(other).get("key-1", QUORUM)).contains("others'");
            }
        }
    }

    @Test
    @Tag("slow")
    void wipedOnlySeedReplacesItsPreviousIdentity() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a")) {
            for (String name : List.of("b", "c")) {
                cluster.add(name);
                cluster.start(name);
                cluster.awaitConnected();
            }
            try (MurmurClient client = cluster.client()) {
                fill(client, "old");
            }
            cluster.stop("a");

            Node wiped = cluster.start("a", "data", folder.resolve("empty").toString(), "founding-delay", "2s");

            assertThat(wiped.awaitReady(50, TimeUnit.SECONDS)).isTrue();
            assertThat(ring(cluster, "a").cluster())
                    .isEqualTo(ring(cluster, "b").cluster());
            assertThat(ring(cluster, "a").members()).hasSize(3);
            cluster.awaitConnected();
            try (MurmurClient client = cluster.client()) {
                assertThat(TestCluster.strings(client).get("key-1", QUORUM)).contains("old");
            }
        }
    }

    @Test
    @Tag("slow")
    void seedFoundsNoClusterDuringSlowHandshake() throws Exception {
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), Map.of("founding-delay", "2s"))) {
            Node seed = cluster.start("a");
            try (Socket silent = new Socket()) {
                silent.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), cluster.port("a")));
                Await.until(
                        "the seed waits",
                        () -> Http.get(seed, "/health/ready").body().contains("handshake"));
            }
            assertThat(seed.awaitReady(50, TimeUnit.SECONDS)).isTrue();
        }
    }

    private static List<String> knownNodes(TestCluster cluster, String node) {
        return cluster.node(node)
                .engine()
                .queryCluster(view -> view.endpoints().stream()
                        .map(endpoint -> endpoint.state().attributes().member().name())
                        .toList())
                .orTimeout(10, TimeUnit.SECONDS)
                .join();
    }

    /** A node that runs on a copied data directory, and the reason for its fatal error. */
    private record Copy(Node node, CompletableFuture<String> fatalReason) implements AutoCloseable {
        @Override
        public void close() throws IOException {
            node.close();
        }
    }

    private Path copyDataDirectory(TestCluster cluster, String name) throws IOException {
        return copy(cluster.configuration(name).data(), folder.resolve("copy"));
    }

    public static Path copy(Path from, Path to) throws IOException {
        Files.copy(from, to);
        if (Files.isDirectory(from)) {
            // A running node renames its temporary files.
            try (Stream<Path> files = Files.list(from)) {
                for (Path file :
                        files.filter(it -> !it.toString().endsWith(".tmp")).toList()) {
                    copy(file, to.resolve(file.getFileName()));
                }
            }
        }
        return to;
    }

    private static Copy start(TestCluster cluster, String name, Path data) throws IOException {
        CompletableFuture<String> fatalReason = new CompletableFuture<>();
        Node node = Node.start(
                cluster.configuration(name, "data", data.toString(), "port", String.valueOf(FreePorts.reserve())),
                (reason, cause) -> fatalReason.complete(reason));
        return new Copy(node, fatalReason);
    }

    private static void assertOriginalIsMember(TestCluster cluster, String name) throws Exception {
        Await.until("the node is ready", () -> cluster.node(name).readiness().isReady());
        cluster.awaitConnected();
        Ring ring = ring(cluster, "a");
        assertThat(Objects.requireNonNull(ring.member(cluster.node(name).self()))
                        .address())
                .isEqualTo("127.0.0.1:" + cluster.port(name));
    }

    @Test
    void copyOfRunningNodeStopsAndIdentifiesOriginal() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                Copy copy = start(cluster, "c", copyDataDirectory(cluster, "c"))) {
            assertThat(copy.fatalReason().get(30, TimeUnit.SECONDS))
                    .contains(
                            "copied from",
                            "'c'",
                            "127.0.0.1:" + cluster.port("c"),
                            "--replace",
                            "empty data directory");
            assertThat(copy.node().readiness().isReady()).isFalse();
            assertOriginalIsMember(cluster, "c");
        }
    }

    @Test
    void copyDoesNotReplaceRestartingOriginal() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            Path data = copyDataDirectory(cluster, "c");
            cluster.stop("c");
            try (Copy copy = start(cluster, "c", data)) {
                Await.until("the copy reports why it is not ready", () -> {
                    String reason = copy.node().readiness().notReadyReason();
                    return reason != null && reason.contains("copy");
                });

                cluster.start("c");

                assertOriginalIsMember(cluster, "c");
                assertThat(copy.fatalReason().get(30, TimeUnit.SECONDS)).contains("copied from", "'c'");
            }
            assertOriginalIsMember(cluster, "c");
        }
    }

    @Test
    void rebuildsStaleDataDirectoryAtOriginalAddress() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c")) {
            cluster.stop("c");
            Path data = copyDataDirectory(cluster, "c");
            cluster.start("c");
            cluster.awaitConnected();
            try (MurmurClient client = cluster.client()) {
                TestCluster.strings(client).put("key", "new", QUORUM.consistency(ConsistencyLevel.ALL));
            }
            cluster.stop("c");

            Node restored = cluster.start("c", "data", data.toString());

            cluster.awaitLinks();
            Await.until(
                    "the rebuild has ended", () -> restored.engine().losses().isEmpty());
            cluster.awaitConnected();
            assertOriginalIsMember(cluster, "c");
            Await.until(
                    "the node has the lost key, besides those of awaitConnected",
                    () -> restored.engine()
                                    .keyCounts()
                                    .join()
                                    .getOrDefault("default", KeyCount.NONE)
                                    .keys()
                            > 64);
        }
    }

    @Test
    void nodeKeepsIdentityAtNewAddress() throws Exception {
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
            Await.until("the node is ready", moved.readiness()::isReady);
        }
    }

    @Test
    void renamedClusterCopyRunsAlongsideOriginal() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a")) {
            Path data = copyDataDirectory(cluster, "a");
            CompletableFuture<String> fatalReason = new CompletableFuture<>();
            String port = String.valueOf(FreePorts.reserve());
            try (Node staging = Node.start(
                    cluster.configuration("a", "data", data.toString(), "port", port, "cluster", "staging"),
                    (reason, cause) -> fatalReason.complete(reason))) {
                Await.until(
                        "the original rejects the copy",
                        () -> cluster.node("a").server().clusterMismatches() > 0);
                Await.until("the node is ready", staging.readiness()::isReady);
                assertThat(fatalReason).isNotDone();
            }
            assertOriginalIsMember(cluster, "a");
        }
    }
}
