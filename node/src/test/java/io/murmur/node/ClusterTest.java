package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConditionalResult;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.ReadResult;
import io.murmur.client.RequestOptions;
import io.murmur.client.RequestTimeoutException;
import io.murmur.client.UnavailableException;
import io.murmur.fixtures.Await;
import io.murmur.model.Consistency;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.model.ring.RingChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster of three in-process nodes in three zones, with real sockets and files. */
class ClusterTest {

    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void quorumWriteIsVisibleToQuorumReadOnAnotherNode() throws Exception {
        TestCluster cluster = CLUSTER.get();
        for (String writer : List.of("a", "b", "c")) {
            try (MurmurClient client = cluster.client();
                    RawConnection reader = RawConnection.connectAsClient(cluster.port("a"))) {
                Cache<String, String> cache = TestCluster.strings(client);
                cache.put("key", writer, QUORUM);

                assertThat(cache.get("key", QUORUM)).contains(writer);
                assertThat(Requests.get(reader, "key")).isEqualTo(writer);
            }
        }
    }

    @Test
    void deletedAndExpiredValuesAreAbsent() throws Exception {
        TestCluster cluster = CLUSTER.get();
        try (MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("deleted", "value", QUORUM);
            cache.put("expiring", "value", QUORUM.ttl(Duration.ofMillis(1)));

            cache.delete("deleted", QUORUM);

            assertThat(cache.get("deleted", QUORUM)).isEmpty();
            Await.until("expiry", () -> cache.get("expiring", QUORUM).isEmpty());
        }
    }

    /** Uses a dedicated cluster, because an atomic operation retried within 50 ms of a clear has an unknown outcome. */
    @Test
    void concurrentIncrementsAddUpAndOnePutIfAbsentWins() throws Exception {
        int clients = 6;
        int times = 20;
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                MurmurClient first = cluster.client();
                MurmurClient second = cluster.client()) {
            List<CompletableFuture<Boolean>> counted = new ArrayList<>();
            for (int i = 0; i < clients; i++) {
                Cache<String, String> cache =
                        (i % 2 == 0 ? first : second).cache("default", Codec.string(), Codec.string());
                CompletableFuture<Long> sum = CompletableFuture.completedFuture(0L);
                for (int j = 0; j < times; j++) {
                    sum = sum.thenCompose(before -> cache.async().increment("counter", 1));
                }
                String name = "client " + i;
                counted.add(sum.thenCompose(last -> cache.async().putIfAbsent("first", name))
                        .thenApply(ConditionalResult::applied));
            }

            long winners = counted.stream().filter(CompletableFuture::join).count();

            Cache<String, String> cache = TestCluster.strings(second);
            assertThat(winners).isEqualTo(1);
            assertThat(cache.get("counter", ConsistencyLevel.SERIAL)).contains(String.valueOf(clients * times));
            assertThat(cache.compareAndSet("counter", "0", "1").currentValue())
                    .contains(String.valueOf(clients * times));
            assertThat(cache.getAndDelete("first")).isPresent();
            assertThat(cache.get("first", ConsistencyLevel.SERIAL)).isEmpty();
        }
    }

    @Test
    void batchesAcrossShardsPreserveKeyOrder() throws Exception {
        TestCluster cluster = CLUSTER.get();
        try (MurmurClient client = cluster.client();
                RawConnection raw = RawConnection.connectAsClient(cluster.port("b"))) {
            Cache<String, String> cache = TestCluster.strings(client);
            Map<String, String> entries = entries(300);
            var written = cache.putAll(entries, QUORUM);
            List<String> keys = new ArrayList<>(entries.keySet());
            keys.add("missing");

            assertThat(written.failed()).isEmpty();
            assertThat(Requests.getAll(raw, keys))
                    .containsExactlyElementsOf(keys.stream()
                            .map(key -> entries.getOrDefault(key, ""))
                            .toList());
            assertThat(Requests.getAll(raw, List.of())).isEmpty();
        }
    }

    @Test
    void quorumToleratesStoppedNodeWhichCatchesUpOnRestart() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("key", "old", ConsistencyLevel.ALL);
            NodeId identity = cluster.node("c").self();

            cluster.stop("c");
            cache.put("key", "new", QUORUM);
            awaitUnavailableAtAll(cache, "newest");
            cluster.start("c");
            cluster.awaitConnected();

            ReadResult<String> read =
                    cache.read("key", RequestOptions.defaults().consistency(ConsistencyLevel.ALL));
            assertThat(read.value()).contains("new");
            assertThat(cluster.node("c").self()).isEqualTo(identity);
            try (RawConnection returned = RawConnection.connectAsClient(cluster.port("c"))) {
                assertThat(Requests.get(returned, "key", Consistency.ONE)).isEqualTo("new");
            }
        }
    }

    @Test
    void acknowledgedWritesSurviveFullRestart() throws Exception {
        TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
        try (MurmurClient client = cluster.client()) {
            fill(client, 100);
        }
        cluster.close();

        for (String name : List.of("a", "b", "c")) {
            assertThat(cluster.start(name).awaitReady(0, TimeUnit.SECONDS))
                    .as("ready immediately with the stored ring")
                    .isTrue();
        }
        cluster.awaitConnected();

        try (cluster;
                MurmurClient client = cluster.client()) {
            assertFilled(client, 100);
        }
    }

    @Test
    void everyNodeHasTheSameRing() throws Exception {
        TestCluster cluster = CLUSTER.get();
        assertThat(owners(cluster, "a", 5)).hasSize(3);
        for (int partition = 0; partition < 16; partition++) {
            List<NodeId> owners = owners(cluster, "a", partition);
            assertThat(owners(cluster, "b", partition)).isEqualTo(owners);
            assertThat(owners(cluster, "c", partition)).isEqualTo(owners);
        }
    }

    @Test
    void newNodeWithMemberNameNeitherJoinsNorFormsRing() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                MurmurClient client = cluster.client()) {
            NodeId previous = cluster.node("c").self();
            cluster.stop("c");
            delete(folder.resolve("c"));

            cluster.add("elsewhere");
            Node foreignNode = cluster.start("c", "port", String.valueOf(cluster.port("elsewhere")));

            Await.until("the node reports why it cannot join", () -> {
                String reason = foreignNode.readiness().notReadyReason();
                return reason != null && reason.contains(":" + cluster.port("c")) && reason.contains("'replace'");
            });
            assertThat(foreignNode.self()).isNotEqualTo(previous);
            Ring ring = Objects.requireNonNull(foreignNode.ringIfFormed());
            assertThat(ring.member(foreignNode.self())).isNull();
            assertThat(ring.member(previous)).isNotNull();
            awaitUnavailableAtAll(TestCluster.strings(client), "value");
            TestCluster.strings(client).put("key", "value", QUORUM);
        }
    }

    @Test
    void nodeWithLostDataRejoinsWithReplace() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                MurmurClient client = cluster.client()) {
            fill(client, 100);
            NodeId previous = cluster.node("c").self();
            cluster.stop("c");
            delete(folder.resolve("c"));

            Node fresh = cluster.start("c", "replace", "c");

            assertThat(fresh.awaitReady(60, TimeUnit.SECONDS))
                    .as(fresh.readiness().notReadyReason())
                    .isTrue();
            Await.until(
                    "the replaced node is removed",
                    () -> Objects.requireNonNull(fresh.ringIfFormed()).member(previous) == null);
            try (RawConnection raw = RawConnection.connectAsClient(cluster.port("c"))) {
                for (int i = 0; i < 100; i++) {
                    assertThat(Requests.get(raw, "key-" + i, Consistency.ONE)).isEqualTo("value-" + i);
                }
            }
        }
    }

    @Test
    void servesRequestsWhileFourthNodeJoinsAndLeaves() throws Exception {
        try (TestCluster cluster = TestCluster.started(folder, "a", "b", "c");
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            fill(client, 300);
            cluster.add("d");

            Node joined = cluster.start("d");
            AtomicInteger calls = new AtomicInteger();
            Await.until("d is a member", () -> {
                int call = calls.getAndIncrement();
                cache.put("while-joining-" + call, "value", QUORUM);
                assertThat(cache.get("key-" + call % 300, QUORUM)).contains("value-" + call % 300);
                return joined.readiness().isReady();
            });
            assertThat(ownedBy(cluster, "d", joined.self())).isEqualTo(12);

            joined.engine().change(new RingChange.Leave(joined.self()), (ring, rejection) -> {});
            Await.until("d has left", () -> {
                int call = calls.getAndIncrement();
                cache.put("while-leaving-" + call, "value", QUORUM);
                assertThat(cache.get("key-" + call % 300, QUORUM)).contains("value-" + call % 300);
                return Objects.requireNonNull(cluster.node("a").ringIfFormed()).member(joined.self()) == null;
            });
            assertFilled(client, 300);
        }
    }

    /**
     * Waits until a write at ALL fails as unavailable. The timeout is short because the client retries until it
     * expires. A timeout caused by a machine stall is retried.
     */
    private static void awaitUnavailableAtAll(Cache<String, String> cache, String value) {
        RequestOptions brief =
                RequestOptions.defaults().consistency(ConsistencyLevel.ALL).timeout(Duration.ofMillis(300));
        Await.until("a write at ALL is unavailable", () -> {
            Throwable failure = catchThrowable(() -> cache.put("key", value, brief));
            assertThat(failure).isInstanceOfAny(UnavailableException.class, RequestTimeoutException.class);
            return failure instanceof UnavailableException;
        });
    }

    private static Map<String, String> entries(int count) {
        return IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "key-" + i, i -> "value-" + i));
    }

    private static void fill(MurmurClient client, int count) {
        assertThat(TestCluster.strings(client).putAll(entries(count), QUORUM).failed())
                .isEmpty();
    }

    private static void assertFilled(MurmurClient client, int count) {
        Map<String, String> entries = entries(count);
        assertThat(TestCluster.strings(client).getAll(entries.keySet(), QUORUM).succeeded())
                .isEqualTo(entries);
    }

    private static long ownedBy(TestCluster cluster, String observer, NodeId owner) {
        return IntStream.range(0, 16)
                .filter(partition -> owners(cluster, observer, partition).contains(owner))
                .count();
    }

    private static List<NodeId> owners(TestCluster cluster, String node, int partition) {
        return Objects.requireNonNull(cluster.node(node).ringIfFormed()).owners(partition);
    }

    private static void delete(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
