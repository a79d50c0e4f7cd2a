package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.internal.DefaultClientBuilder;
import io.murmur.client.internal.DefaultMurmurClient;
import io.murmur.client.internal.connection.SimulatedClock;
import io.murmur.model.NodeId;
import io.murmur.model.ring.RecoverySteps;
import io.murmur.model.ring.Ring;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RoutingTest {

    private final FakeCluster cluster = FakeCluster.of(3);
    private final FakeNode n1 = cluster.node(1);
    private final FakeNode n2 = cluster.node(2);
    private final FakeNode n3 = cluster.node(3);

    @AfterEach
    void close() {
        cluster.close();
    }

    private static void get(Cache<String, String> cache, int times) {
        for (int i = 0; i < times; i++) {
            cache.get("key" + i);
        }
    }

    private static int gets(FakeNode node) {
        return node.received(ClientRequest.Get.class).size();
    }

    @Test
    void usesReplicasRoundRobin() {
        cluster.assignOwners(1, n1, n2);

        get(FakeCluster.texts(cluster.client()), 100);

        assertThat(gets(n1)).isBetween(45, 55);
        assertThat(gets(n2)).isEqualTo(100 - gets(n1));
        assertThat(gets(n3)).isZero();
    }

    @Test
    void followsRecoveredRingAndAvoidsFencedSeeds() throws Exception {
        cluster.assignOwners(50, n1, n2);
        Cache<String, String> cache = FakeCluster.texts(cluster.client());

        // The client sends no request to n3, so only the handshake reveals the recovery.
        n3.setRing(RecoverySteps.start(cluster.ring(1, n1, n2), Set.of(n1.id(), n2.id())));
        n3.resetAll();
        FakeCluster.await(() -> {
            get(cache, 1);
            return gets(n3) > 0;
        });
        cluster.nodes().forEach(FakeNode::clearReceived);
        get(cache, 20);

        assertThat(gets(n3)).isEqualTo(20);
        assertThat(gets(n1) + gets(n2)).isZero();
    }

    @Test
    void learnsFromAnotherRegionThatItsOwnIsFenced() throws Exception {
        n3.setRegion("east");
        cluster.assignOwners(1, n1, n2, n3);
        SimulatedClock clock = new SimulatedClock(cluster);
        DefaultMurmurClient client = clock.client();
        Ring recovered = RecoverySteps.start(cluster.ring(1, n1, n2, n3), Set.of(n1.id(), n2.id()));
        n3.setRing(recovered);

        clock.advance(client, Duration.ofMillis(10_020));

        FakeCluster.await(() -> recovered.equals(client.router().ring()));
        get(FakeCluster.texts(client), 10);
        assertThat(gets(n3)).isEqualTo(10);
    }

    @Test
    void routesEachKeyToItsReplica() {
        List<NodeId> owners = List.of(n1.id(), n2.id(), n3.id(), n1.id());
        Ring ring = new Ring(
                1,
                4,
                1,
                cluster.ring(1, n1).members(),
                owners.stream().map(List::of).toList());
        cluster.nodes().forEach(node -> node.setRing(ring));

        get(FakeCluster.texts(cluster.client()), 100);

        for (FakeNode node : cluster.nodes()) {
            assertThat(node.received(ClientRequest.Get.class))
                    .isNotEmpty()
                    .allSatisfy(get -> assertThat(
                                    owners.get(ring.partitionOf(get.key().slot())))
                            .isEqualTo(node.id()));
        }
    }

    @Test
    void avoidsStalledNodeUntilProbeSucceeds() {
        cluster.assignOwners(1, n1, n2);
        SimulatedClock clock = new SimulatedClock(cluster);
        DefaultMurmurClient client = clock.client(builder -> builder.minAttemptTimeout(Duration.ofMillis(500)));
        Cache<String, String> cache = FakeCluster.texts(client);
        n1.when(ClientRequest.class, FakeNode.silence());
        int probesBefore = probes(n1);

        while (probes(n1) < probesBefore + 2) {
            get(cache, 1);
            clock.advance(client, Duration.ofMillis(50));
        }
        assertThat(gets(n1)).isEqualTo(1);

        n1.clearRules();
        while (gets(n1) < 10) {
            get(cache, 1);
            clock.advance(client, Duration.ofMillis(50));
        }
    }

    @Test
    void sendsOneRequestAtATimeToNodeThatOnlyPassesProbes() {
        cluster.assignOwners(1, n1, n2);
        SimulatedClock clock = new SimulatedClock(cluster);
        DefaultMurmurClient client = clock.client(builder -> builder.minAttemptTimeout(Duration.ofMillis(500)));
        n1.when(ClientRequest.GetAll.class, n1.hold());
        CompletableFuture<?> reply = sendBatch(client, n1, n2);
        // An attempt is late after a third of the remaining time, which is 10 s at first.
        clock.advance(client, Duration.ofSeconds(4));
        reply.join();

        while (batches(n1) < 2) {
            clock.advance(client, Duration.ofMillis(50));
            reply = sendBatch(client, n1, n2);
            if (batches(n1) < 2) {
                reply.join();
            }
        }
        for (int i = 0; i < 20; i++) {
            sendBatch(client, n1, n2);
        }
        assertThat(batches(n1)).isEqualTo(2);

        FakeCluster.await(() -> n1.held() == 2);
        n1.serveHeld();
        reply.join();
        for (int i = 0; i < 20; i++) {
            sendBatch(client, n1, n2);
        }
        assertThat(batches(n1)).isEqualTo(22);
    }

    @Test
    void prefersSlowNodeOverStalledFirstReplica() {
        try (FakeCluster pair = FakeCluster.of(2)) {
            FakeNode stalled = pair.node(1);
            FakeNode slow = pair.node(2);
            pair.assignOwners(1, stalled, slow);
            SimulatedClock clock = new SimulatedClock(pair);
            DefaultMurmurClient client = clock.client(builder -> builder.minAttemptTimeout(Duration.ofMillis(500)));
            stalled.when(ClientRequest.class, stalled.hold());
            slow.when(ClientRequest.GetAll.class, 1, slow.hold());
            CompletableFuture<?> reply = sendBatch(client, stalled, slow);
            // The attempts on both nodes become late, and the third goes to the first replica again.
            clock.advance(client, Duration.ofSeconds(6));
            FakeCluster.await(() -> slow.held() == 1 && batches(stalled) == 2);
            slow.serveHeld();
            reply.join();

            sendBatch(client, stalled, slow);

            assertThat(batches(slow)).isEqualTo(2);
        }
    }

    @Test
    void prefersNodeThatPassedItsProbeOverFrozenFirstReplica() {
        try (FakeCluster pair = FakeCluster.of(2)) {
            FakeNode frozen = pair.node(1);
            FakeNode probed = pair.node(2);
            pair.assignOwners(1, frozen, probed);
            SimulatedClock clock = new SimulatedClock(pair);
            DefaultMurmurClient client = clock.client(builder -> builder.minAttemptTimeout(Duration.ofMillis(500)));
            frozen.when(ClientRequest.class, frozen.hold());
            probed.when(ClientRequest.GetAll.class, probed.hold());
            sendBatch(client, frozen, probed);
            // The second attempt becomes late after 5.6 s, and its node is probed a second later.
            clock.advance(client, Duration.ofSeconds(7));
            FakeCluster.await(() -> batches(frozen) == 2 && batches(probed) == 1);
            while (batches(probed) < 2) {
                sendBatch(client, frozen, probed);
            }

            sendBatch(client, frozen, probed);

            assertThat(batches(probed)).isEqualTo(3);
        }
    }

    /** Sends a request that prefers the first replica, and waits until one of two nodes has received it. */
    private static CompletableFuture<?> sendBatch(MurmurClient client, FakeNode first, FakeNode second) {
        int before = batches(first) + batches(second);
        CompletableFuture<?> reply = FakeCluster.texts(client).async().getAll(List.of("a", "b"));
        FakeCluster.await(() -> batches(first) + batches(second) > before);
        return reply;
    }

    private static int batches(FakeNode node) {
        return node.received(ClientRequest.GetAll.class).size();
    }

    @Test
    void failsAsOverloadedWhenSendBufferIsFull() {
        try (FakeCluster single = FakeCluster.of(1)) {
            Cache<String, byte[]> cache = single.client(builder -> builder.minAttemptTimeout(Duration.ofMinutes(1)))
                    .cache("texts", Codec.string(), Codec.bytes());
            single.node(1).when(ClientRequest.class, (request, peer) -> peer.stopReading());
            byte[] large = new byte[8 << 20];
            RequestOptions briefly = RequestOptions.defaults().timeout(Duration.ofSeconds(1));

            List<CompletableFuture<Throwable>> failures = IntStream.range(0, 10)
                    .mapToObj(key ->
                            cache.async().put("key" + key, large, briefly).handle((done, failure) -> failure))
                    .toList();

            assertThat(failures.stream().map(CompletableFuture::join).toList())
                    .anySatisfy(failure -> assertThat(failure)
                            .isInstanceOf(OverloadedException.class)
                            .hasMessageContaining("send fewer requests concurrently"));
        }
    }

    private static int probes(FakeNode node) {
        return node.received(ClientRequest.GetRing.class).size();
    }

    @Test
    void prefersReplicaInLocalZone() {
        Cache<String, String> cache = FakeCluster.texts(cluster.client(builder -> builder.zone("z2")));

        get(cache, 20);

        assertThat(gets(n2)).isEqualTo(20);
    }

    @Test
    void staysInTheConfiguredRegionOrThatOfTheFirstSeed() {
        n1.setRegion("east");
        n2.setRegion("west");
        cluster.assignOwners(1, cluster.nodes().toArray(new FakeNode[0]));

        get(FakeCluster.texts(cluster.client()), 20);
        get(FakeCluster.texts(cluster.client(builder -> builder.region("west"))), 10);

        assertThat(gets(n1)).isEqualTo(20);
        assertThat(gets(n2)).isEqualTo(10);
    }

    @Test
    void prefersRemoteReplicaOverLocalNonReplica() {
        cluster.assignOwners(1, n1);
        Cache<String, String> cache = FakeCluster.texts(cluster.client(builder -> builder.zone("z2")));

        get(cache, 20);

        assertThat(gets(n1)).isEqualTo(20);
    }

    @Test
    void usesAnyNodeWhenNoReplicaIsConnected() {
        cluster.assignOwners(1, n1);
        DefaultMurmurClient client = cluster.client();
        n1.close();
        FakeCluster.await(() -> client.connectedNodeCount() == 2);

        get(FakeCluster.texts(client), 20);

        assertThat(gets(n2) + gets(n3)).isEqualTo(20);
        assertThat(gets(n2)).isBetween(5, 15);
    }

    @Test
    void fetchesRingFromNodeThatReportsNewerEpoch() {
        cluster.assignOwners(1, n1);
        DefaultMurmurClient client = cluster.client();
        Cache<String, String> cache = FakeCluster.texts(client);
        cluster.nodes().forEach(FakeNode::clearReceived);

        n1.setRing(cluster.ring(2, n3));
        cache.get("k");
        FakeCluster.await(() -> client.ring().epoch() == 2);
        get(cache, 20);

        assertThat(gets(n3)).isEqualTo(20);
        assertThat(n1.received(ClientRequest.GetRing.class)).hasSize(1);
        assertThat(n2.received(ClientRequest.GetRing.class)).isEmpty();
        assertThat(n3.received(ClientRequest.GetRing.class)).isEmpty();
    }

    @Test
    void ignoresOlderRing() {
        cluster.assignOwners(7, n1);
        DefaultMurmurClient client = cluster.client();
        Cache<String, String> cache = FakeCluster.texts(client);

        n1.setRing(cluster.ring(6, n2));
        get(cache, 20);

        assertThat(client.ring().epoch()).isEqualTo(7);
        assertThat(gets(n1)).isEqualTo(20);
    }

    @Test
    void requestsCarryRingEpoch() {
        cluster.assignOwners(5, n1);
        get(FakeCluster.texts(cluster.client()), 1);

        assertThat(n1.received(ClientRequest.Get.class))
                .singleElement()
                .extracting(ClientRequest.Get::epoch)
                .isEqualTo(5L);
    }

    @Test
    void refreshesRingAndRetriesAfterStaleRingError() {
        cluster.assignOwners(1, n1);
        DefaultMurmurClient client = cluster.client();
        n1.setRing(cluster.ring(2, n2));
        n1.when(ClientRequest.Put.class, n1.failure(new Failure.StaleRing(2, Failure.Effect.NONE)));

        WriteResult result = FakeCluster.texts(client).put("k", "v");

        assertThat(FakeCluster.wireVersion(result).node()).isEqualTo(n2.id());
        assertThat(client.ring().epoch()).isEqualTo(2);
    }

    @Test
    void connectsToNonSeedMembers() {
        DefaultMurmurClient client =
                new DefaultClientBuilder().seed(n1.address()).build();
        try (client) {
            FakeCluster.await(() -> client.connectedNodeCount() == 3);
            cluster.assignOwners(1, n1, n2, n3);
            get(FakeCluster.texts(client), 30);

            assertThat(gets(n1)).isBetween(8, 12);
            assertThat(gets(n2)).isBetween(8, 12);
            assertThat(gets(n3)).isBetween(8, 12);
        }
    }

    @Test
    void drainsAndDisconnectsNodeThatLeftRing() {
        try (DefaultMurmurClient client = new DefaultClientBuilder()
                .minAttemptTimeout(FakeCluster.TIMEOUT)
                .seed(n1.address())
                .build()) {
            FakeCluster.await(() -> client.connectedNodeCount() == 3);
            Cache<String, String> cache = FakeCluster.texts(client);
            cluster.assignOwners(1, n3);
            cluster.assignOwners(2, n3);
            cache.async().get("k").join();
            FakeCluster.await(() -> client.ring().epoch() == 2);
            n3.when(ClientRequest.Put.class, n3.hold());
            var put = cache.async().put("k", "v");
            FakeCluster.await(() -> n3.held() == 1);

            Ring without = new Ring(3, 1, 1, List.of(n1.member(), n2.member()), List.of(List.of(n1.id())));
            cluster.nodes().forEach(node -> node.setRing(without));
            cache.async().get("k").join();
            FakeCluster.await(() -> client.ring().epoch() == 3);
            assertThat(n3.connections()).isEqualTo(1);
            n3.serveHeld();

            assertThat(FakeCluster.wireVersion(put.join()).node()).isEqualTo(n3.id());
            FakeCluster.await(() -> n3.connections() == 0);
            assertThat(n3.accepted()).isEqualTo(1);
            assertThat(client.connectedNodeCount()).isEqualTo(2);
        }
    }
}
