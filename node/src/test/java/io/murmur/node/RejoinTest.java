package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.reflect.Reflection;
import io.murmur.fixtures.Await;
import io.murmur.membership.DiskRingStore;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.spi.Disk;
import io.murmur.spi.Fatal;
import io.murmur.storage.file.FileDisk;
import io.murmur.storage.identity.NodeIdFile;
import io.murmur.transport.SystemClock;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a node that has left joins again from its old data directory. */
class RejoinTest {

    private static final Fatal FAIL = (reason, cause) -> {
        throw new AssertionError(reason, cause);
    };

    @TempDir
    private Path folder = Path.of(".");

    private static void awaitMembers(Node node, int count) {
        Await.until(count + " members", () -> {
            Ring ring = node.engine().queryCluster(view -> view).join().ring();
            return ring != null && ring.transition() == null && ring.members().size() == count;
        });
    }

    private static void change(Node node, String change, String name) throws IOException {
        String body = "{\"change\": \"" + change + "\", \"node\": \"" + name + "\", \"acceptRisk\": true}";
        HttpResponse<String> response = Http.post(node, "/ring/changes", body, "application/json");
        assertThat(response.statusCode()).as(response.body()).isEqualTo(202);
    }

    private static void assertStaysOut(TestCluster cluster, NodeId id, String... settings) throws IOException {
        Node node = cluster.start("a", settings);
        assertThat(node.self()).isEqualTo(id);
        Await.until(
                "it stays out",
                () -> String.valueOf(node.readiness().notReadyReason()).contains("has left"));
        cluster.stop("a");
    }

    @Test
    void onlySeedRejoinsItsClusterAsNewInstance() throws Exception {
        try (TestCluster cluster =
                TestCluster.started(folder, Map.of("rejoin", "archive", "instance-id", "pod-1"), "a")) {
            NodeId oldId = cluster.node("a").self();
            cluster.add("b");
            Node b = cluster.start("b");
            awaitMembers(b, 2);
            change(b, "leave", "a");
            awaitMembers(b, 1);
            awaitMembers(cluster.node("a"), 1);
            cluster.stop("a");
            assertStaysOut(cluster, oldId);
            assertStaysOut(cluster, oldId, "instance-id", "pod-2", "rejoin", "never");
            Path data = folder.resolve("a");
            Files.createDirectory(data.resolve("lost+found"));
            Files.createDirectories(data.resolve(Rejoin.ARCHIVE).resolve("older"));
            assertKeepsDataWhileFenced(cluster, data, oldId);
            assertSurvivesCrashAtEachStep(cluster, data, oldId);

            Node a = cluster.start("a", "instance-id", "pod-2");

            awaitMembers(a, 2);
            awaitMembers(b, 2);
            assertThat(a.self()).isNotEqualTo(oldId);
            assertThat(Objects.requireNonNull(b.ringIfFormed()).member(a.self()))
                    .isNotNull();
        }
    }

    private static void assertKeepsDataWhileFenced(TestCluster cluster, Path data, NodeId oldId) throws IOException {
        try (FileDisk disk = FileDisk.open(data)) {
            DiskRingStore store = new DiskRingStore(disk, Runnable::run, Runnable::run, FAIL);
            byte format = Objects.requireNonNull(store.load("left"))[0];
            byte epoch = 9;
            store.save("fenced", new byte[] {format, epoch}, () -> {});
            NodeConfiguration configuration = cluster.configuration("a", "instance-id", "pod-2", "rejoin", "delete");
            Rejoin rejoin = new Rejoin(configuration, disk, new SystemClock(), FAIL);

            assertThat(catchThrowable(rejoin::prepareDirectory)).hasMessageContaining("this node is fenced");
            assertThat(NodeIdFile.loadOrCreate(disk)).isEqualTo(oldId);
            disk.delete("ring/fenced");
        }
    }

    @Test
    void nodeThatLeftBeforeRecoveryRejoinsAfterIt() throws Exception {
        try (TestCluster cluster =
                TestCluster.started(folder, Map.of("rejoin", "archive", "replicas", "4"), "a", "b", "c", "d")) {
            Node a = cluster.node("a");
            Set<NodeId> lost =
                    Set.of(cluster.node("b").self(), cluster.node("c").self());
            change(a, "leave", "d");
            awaitMembers(a, 3);
            awaitMembers(cluster.node("d"), 3);
            for (String name : List.of("d", "c", "b")) {
                cluster.stop(name);
            }
            Await.until(
                    "b and c are dead",
                    () -> a.engine()
                            .queryCluster(view -> lost.stream().allMatch(view::isDead))
                            .join());
            a.engine().recover(lost, true, (ring, error) -> {});
            awaitMembers(a, 1);

            cluster.start("d");

            awaitMembers(a, 2);
        }
    }

    /** Interrupts the archiving of a copy of {@code data} at each rename, and checks the result of the next start. */
    private void assertSurvivesCrashAtEachStep(TestCluster cluster, Path data, NodeId oldId) throws IOException {
        boolean hasCrashed = true;
        for (int renames = 0; hasCrashed; renames++) {
            Path copy = folder.resolve("copy-" + renames);
            try (Stream<Path> files = Files.walk(data)) {
                for (Path file : files.toList()) {
                    Files.copy(file, copy.resolve(data.relativize(file)));
                }
            }
            try (FileDisk disk = FileDisk.open(copy)) {
                NodeConfiguration first = cluster.configuration("a", "data", copy.toString(), "instance-id", "");
                hasCrashed = catchThrowable(
                                new Rejoin(first, failingAfter(renames, disk), new SystemClock(), FAIL)
                                        ::prepareDirectory)
                        != null;
                NodeConfiguration second = cluster.configuration("a", "data", copy.toString(), "rejoin", "never");
                new Rejoin(second, disk, new SystemClock(), FAIL).prepareDirectory();

                assertThat(NodeIdFile.loadOrCreate(disk)).isNotEqualTo(oldId);
                assertThat(copy.toFile().list())
                        .containsOnly("lock", HttpToken.FILE, "lost+found", "identity", "ring", Rejoin.ARCHIVE);
                assertThat(disk.list("ring")).containsOnly("ring/decided", "ring/inherited", "ring/instance");
                assertThat(copy.resolve(Rejoin.ARCHIVE + "/identity/node-id")).hasContent(oldId.toString());
                assertThat(copy.resolve(Rejoin.ARCHIVE + "/older")).doesNotExist();
            }
        }
    }

    private static Disk failingAfter(int renames, Disk disk) {
        AtomicInteger remaining = new AtomicInteger(renames);
        return Reflection.newProxy(Disk.class, (proxy, method, arguments) -> {
            if (method.getName().equals("rename") && remaining.getAndDecrement() == 0) {
                throw new IOException("crash");
            }
            return method.invoke(disk, arguments);
        });
    }

    @Test
    void nodeRemovedWhileDownExitsOnceAndRejoins() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, Map.of("rejoin", "delete"), "a", "b", "c")) {
            Node a = cluster.node("a");
            NodeId oldId = cluster.node("c").self();
            cluster.stop("c");
            Await.until("c is down", () -> a.engine().isDown(oldId));
            change(a, "remove", "c");
            awaitMembers(a, 2);
            awaitMembers(cluster.node("b"), 2);

            CompletableFuture<String> exit = new CompletableFuture<>();
            try (Node stale = Node.start(
                    cluster.configuration("c", "instance-id", "pod-2"), (reason, cause) -> exit.complete(reason))) {
                assertThat(stale.self()).isEqualTo(oldId);
                assertThat(exit.get(40, TimeUnit.SECONDS)).contains("start it again to rejoin");
            }
            Node c = cluster.start("c", "instance-id", "pod-2");

            awaitMembers(a, 3);
            assertThat(c.self()).isNotEqualTo(oldId);
            assertThat(folder.resolve("c").resolve(Rejoin.ARCHIVE)).doesNotExist();
        }
    }
}
