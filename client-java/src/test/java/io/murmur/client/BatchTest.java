package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.internal.connection.Futures;
import io.murmur.client.internal.connection.SimulatedClock;
import io.murmur.client.internal.result.DefaultBatchResult;
import io.murmur.model.NodeId;
import io.murmur.model.Version;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

@Timeout(60)
class BatchTest {

    private final FakeCluster cluster = FakeCluster.of(2);

    @AfterEach
    void close() {
        cluster.close();
    }

    private Cache<String, String> cache() {
        return FakeCluster.texts(new SimulatedClock(cluster).client());
    }

    private static Map<String, String> entries(int count) {
        Map<String, String> entries = new LinkedHashMap<>();
        IntStream.range(0, count).forEach(i -> entries.put("key" + i, "value" + i));
        return entries;
    }

    /** Makes the two nodes replicate batch writes to each other. */
    private void enableReplication() {
        for (FakeNode node : cluster.nodes()) {
            FakeNode other = node == cluster.node(1) ? cluster.node(2) : cluster.node(1);
            node.when(ClientRequest.PutAll.class, (request, peer) -> {
                node.serve(request, peer);
                other.cells().putAll(node.cells());
            });
        }
    }

    @Test
    void getAllReturnsEntriesOfPutAll() {
        enableReplication();
        Cache<String, String> cache = cache();

        BatchResult<String, WriteResult> put = cache.putAll(entries(100));
        BatchResult<String, String> got = cache.getAll(entries(101).keySet());

        assertThat(put.succeeded()).hasSize(100);
        assertThat(put.failed()).isEmpty();
        assertThat(got.succeeded()).isEqualTo(entries(100));
        assertThat(got.failed()).isEmpty();
    }

    @Test
    void emptyBatchReturnsEmptyResult() {
        Cache<String, String> cache = cache();

        assertThat(cache.getAll(List.of())).isEqualTo(new DefaultBatchResult<>(Map.of(), Map.of()));
        assertThat(cache.putAll(Map.of())).isEqualTo(new DefaultBatchResult<>(Map.of(), Map.of()));
    }

    @Test
    void splitsBatchAtKeyLimit() {
        enableReplication();

        BatchResult<String, WriteResult> put = cache().putAll(entries(2500));

        assertThat(put.succeeded()).hasSize(2500);
        assertThat(putAlls())
                .extracting(request -> request.entries().size())
                .containsExactlyInAnyOrder(1024, 1024, 452);
    }

    @Test
    void splitsBatchAtOneMebibyte() {
        Map<String, String> large = new LinkedHashMap<>();
        IntStream.range(0, 10).forEach(i -> large.put("key" + i, "v".repeat(400_000)));

        cache().putAll(large);

        assertThat(putAlls())
                .hasSize(5)
                .allSatisfy(request -> assertThat(request.entries()).hasSize(2));
    }

    @Test
    void routesKeysToTheirFirstReplica() {
        NodeId one = cluster.node(1).id();
        NodeId two = cluster.node(2).id();
        Ring ring = new Ring(
                1, 2, 2, cluster.ring(1, cluster.node(1)).members(), List.of(List.of(one, two), List.of(two, one)));
        cluster.nodes().forEach(node -> node.setRing(ring));

        cache().getAll(entries(100).keySet());

        for (FakeNode node : cluster.nodes()) {
            List<ClientRequest.GetAll> received = node.received(ClientRequest.GetAll.class);
            assertThat(received).hasSize(1);
            assertThat(received.get(0).keys())
                    .isNotEmpty()
                    .allSatisfy(key -> assertThat(
                                    ring.owners(ring.partitionOf(key.slot())).get(0))
                            .isEqualTo(node.id()));
        }
    }

    @Test
    void reportsSpecificFailurePerKey() {
        for (FakeNode node : cluster.nodes()) {
            node.when(
                    ClientRequest.PutAll.class,
                    (request, peer) -> peer.reply(new ClientReply.Many(
                            request.id(),
                            1,
                            List.<ClientReply.Result>of(
                                            new ClientReply.Written(new Version(7, node.id()), 2, 2, 0),
                                            new ClientReply.Failed(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN)),
                                            new ClientReply.Failed(new Failure.Unavailable(1, 2)))
                                    // A retry omits the key that has succeeded.
                                    .subList(3 - request.orderingKeys().size(), 3))));
        }

        BatchResult<String, WriteResult> put = failedBatch(() -> cache().putAll(entries(3)));

        assertThat(put.succeeded()).containsOnlyKeys("key0");
        assertThat(put.failed()).containsOnlyKeys("key1", "key2");
        assertThat(put.failed().get("key1")).isInstanceOfSatisfying(RequestTimeoutException.class, timeout -> {
            assertThat(timeout.effect()).isEqualTo(Effect.UNKNOWN);
            assertThat(timeout.received()).isEqualTo(1);
            assertThat(timeout.required()).isEqualTo(2);
        });
        // The batch was retried, and an earlier attempt may have applied any of its keys.
        assertThat(put.failed().get("key2"))
                .isInstanceOfSatisfying(
                        UnavailableException.class,
                        unavailable -> assertThat(unavailable.effect()).isEqualTo(Effect.UNKNOWN));
    }

    @Test
    void failedRequestFailsAllItsKeys() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.PutAll.class, FakeNode.reset()));

        BatchResult<String, WriteResult> put = failedBatch(
                () -> cache().putAll(entries(3), RequestOptions.defaults().timeout(Duration.ofMillis(500))));

        assertThat(put.succeeded()).isEmpty();
        assertThat(put.failed()).containsOnlyKeys("key0", "key1", "key2");
        assertThat(put.failed().values()).isNotEmpty().allSatisfy(failure -> {
            assertThat(failure).isInstanceOf(ConnectionException.class);
            assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
        });
    }

    @Test
    void timeoutOfARetryDoesNotHideAFullDisk() {
        AtomicInteger attempts = new AtomicInteger();
        for (FakeNode node : cluster.nodes()) {
            node.when(ClientRequest.PutAll.class, (request, peer) -> {
                Failure failure = attempts.incrementAndGet() == 1
                        ? new Failure.StorageFailed("full", Failure.Effect.NONE)
                        : new Failure.Timeout(0, 2, Failure.Effect.UNKNOWN);
                peer.reply(new ClientReply.Many(request.id(), 1, List.of(new ClientReply.Failed(failure))));
            });
        }

        BatchResult<String, WriteResult> put = failedBatch(() -> cache().putAll(entries(1)));

        assertThat(put.failed().get("key0"))
                .isInstanceOfSatisfying(
                        StorageFailureException.class,
                        failure -> assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN));
    }

    @Test
    void failsKeysMissingFromReply() {
        for (FakeNode node : cluster.nodes()) {
            node.when(
                    ClientRequest.GetAll.class,
                    (request, peer) -> peer.reply(
                            new ClientReply.Many(request.id(), 1, List.of(new ClientReply.Value(null, null, 2)))));
        }

        BatchResult<String, String> got = cache().getAll(List.of("a", "b"));

        assertThat(got.failed()).containsOnlyKeys("b");
    }

    @Test
    void rejectsInvalidKeyAndSendsTheRest() {
        String tooLong = "k".repeat(1 << 17);

        BatchResult<String, String> got = cache().getAll(List.of("a", tooLong, "b"));

        assertThat(got.failed()).containsOnlyKeys(tooLong);
        assertThat(got.failed().get(tooLong)).isInstanceOf(InvalidRequestException.class);
        List<ClientRequest.GetAll> sent = new ArrayList<>();
        cluster.nodes().forEach(node -> sent.addAll(node.received(ClientRequest.GetAll.class)));
        assertThat(sent)
                .singleElement()
                .satisfies(request -> assertThat(request.keys()).hasSize(2));
    }

    @Test
    void rejectsOnlyRequestsOverInFlightLimit() {
        MurmurClient client = cluster.client(builder -> builder.maxInFlight(2).requestTimeout(Duration.ofSeconds(30)));
        cluster.nodes().forEach(node -> node.when(ClientRequest.PutAll.class, node.hold()));

        CompletableFuture<BatchResult<String, WriteResult>> putting =
                FakeCluster.texts(client).async().putAll(entries(5 * ClientRequest.MAX_BATCH));
        FakeCluster.await(() -> cluster.node(1).held() + cluster.node(2).held() == 2);
        cluster.nodes().forEach(FakeNode::serveHeld);
        BatchResult<String, WriteResult> put = failedBatch(() -> Futures.await(putting));

        assertThat(put.succeeded()).hasSize(2 * ClientRequest.MAX_BATCH);
        assertThat(put.failed()).hasSize(3 * ClientRequest.MAX_BATCH);
        assertThat(put.failed().values()).isNotEmpty().allSatisfy(failure -> {
            assertThat(failure).isInstanceOf(OverloadedException.class);
            assertThat(failure.effect()).isEqualTo(Effect.NONE);
        });
    }

    private static BatchResult<String, WriteResult> failedBatch(Executable batch) {
        return assertThrows(BatchException.class, batch).result();
    }

    private List<ClientRequest.PutAll> putAlls() {
        List<ClientRequest.PutAll> all = new ArrayList<>();
        cluster.nodes().forEach(node -> all.addAll(node.received(ClientRequest.PutAll.class)));
        return all;
    }
}
