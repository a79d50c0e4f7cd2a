package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.internal.DefaultClientBuilder;
import io.murmur.client.internal.DefaultMurmurClient;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Handshake;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class LifecycleTest {

    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);

    @AfterEach
    void close() {
        cluster.close();
    }

    private static MurmurException failureToBuild(MurmurClient.Builder builder, Duration startTimeout) {
        return catchThrowableOfType(
                MurmurException.class,
                () -> builder.startTimeout(startTimeout).build().close());
    }

    /**
     * Asserts that a client fails to start and gives a reason. The start timeout begins short, and doubles for as long
     * as it expires before the client has learned the reason.
     */
    private static MurmurException assertStartFails(MurmurClient.Builder builder, String reason) {
        Duration timeout = Duration.ofMillis(50);
        MurmurException failure = failureToBuild(builder, timeout);
        while (!String.valueOf(failure).contains(reason) && timeout.compareTo(FakeCluster.TIMEOUT) < 0) {
            timeout = timeout.multipliedBy(2);
            failure = failureToBuild(builder, timeout);
        }
        assertThat(failure)
                .isInstanceOf(ConnectionException.class)
                .hasMessageContaining("no node answered within %d ms", timeout.toMillis())
                .hasMessageContaining(reason);
        return failure;
    }

    private MurmurClient.Builder seeded() {
        return MurmurClient.builder().seed(node.address());
    }

    // Connecting.

    @Test
    void writeWaitsForFirstRing() {
        try (FakeCluster starting = FakeCluster.of(1)) {
            FakeNode node = starting.node(1);
            node.when(ClientRequest.GetRing.class, node.hold());
            Cache<String, String> early = FakeCluster.texts(starting.client(DefaultClientBuilder::connectInBackground));

            CompletableFuture<WriteResult> put = early.async().put("k", "v");
            early.async().get("k").join();

            assertThat(node.received(ClientRequest.Put.class)).isEmpty();
            node.clearRules();
            node.serveHeld();
            assertThat(put).succeedsWithin(FakeCluster.TIMEOUT);
        }
    }

    @Test
    void reportsAddressOfUnreachableSeed() {
        node.close();

        assertThat(assertStartFails(seeded(), "refused")).hasMessageContaining(node.address());
    }

    @Test
    void reportsHandshakeRejectionReason() {
        node.replyToHandshakeWith(new Handshake.Rejected("protocol version 1 is too old"));

        assertStartFails(seeded(), node.address() + ": protocol version 1 is too old");
    }

    @Test
    void reportsAuthFailureOnlyIfAllSeedsReject() throws IOException {
        node.replyToHandshakeWith(new Handshake.Rejected("who are you", Handshake.Cause.NOT_AUTHENTICATED));
        assertThat(failureToBuild(seeded(), FakeCluster.TIMEOUT)).isInstanceOf(AuthenticationException.class);
        int closedPort;
        try (ServerSocket closed = new ServerSocket(0)) {
            closedPort = closed.getLocalPort();
        }

        assertStartFails(seeded().seed("127.0.0.1:" + closedPort), "who are you");
    }

    @Test
    void rejectsSeedWithOtherProtocolVersion() {
        node.replyToHandshakeWith(new Handshake.Welcome(99, "test", node.id(), "n1", 1, null));

        assertStartFails(seeded(), "it speaks protocol version 99, not " + ClusterVersion.CLIENT_PROTOCOLS);
        assertThat(node.received(ClientRequest.GetRing.class)).isEmpty();
    }

    @Test
    void rejectsSeedThatEchoesHandshake() {
        node.replyToHandshakeWith(new Handshake.Hello(ClusterVersion.SUPPORTED, "", null, "echo"));

        assertStartFails(seeded(), "unexpected handshake reply");
    }

    @Test
    void reconnectsAfterHandshakeTimeout() {
        node.ignoreHandshakes();

        try (DefaultMurmurClient client =
                (DefaultMurmurClient) seeded().connectInBackground().build()) {
            FakeCluster.await(() -> node.accepted() >= 2);

            assertThatThrownBy(() -> FakeCluster.texts(client)
                            .get("k", RequestOptions.defaults().timeout(Duration.ofMillis(1))))
                    .hasMessageContaining("no handshake reply within 2 s")
                    .hasMessageContaining("not the Redis or HTTP port");
        }
    }

    @Test
    void reportsUnknownSeedHost() {
        assertStartFails(MurmurClient.builder().seed("no-such-host.invalid:7101"), "unknown host no-such-host.invalid");
    }

    @Test
    void resolvesSeedHostName() {
        try (DefaultMurmurClient client =
                new DefaultClientBuilder().seed("localhost:" + node.port()).build()) {
            assertThat(client.ring().members()).hasSize(1);
        }
    }

    @Test
    void startsWithOneReachableSeed() {
        try (FakeCluster gone = FakeCluster.of(1)) {
            gone.node(1).close();
            try (DefaultMurmurClient client = new DefaultClientBuilder()
                    .seed(gone.node(1).address())
                    .seed(node.address())
                    .build()) {
                assertThat(FakeCluster.texts(client).get("k")).isEmpty();
            }
        }
    }

    @Test
    void retriesUntilNodeHasRing() {
        node.when(ClientRequest.GetRing.class, 3, node.failure(new Failure.BadRequest("no ring yet")));

        DefaultMurmurClient client = cluster.client();

        assertThat(client.ring().epoch()).isEqualTo(1);
        assertThat(node.received(ClientRequest.GetRing.class)).hasSize(4);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "localhost",
                ":7101",
                "localhost:",
                "localhost:x",
                "localhost:0",
                "localhost:65536",
                "redis://a:6379",
                "a:1,b:1"
            })
    void rejectsMalformedSeed(String address) {
        assertThatThrownBy(() -> MurmurClient.builder().seed(address))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("a seed must be host:port");
    }

    @Test
    void rejectsInvalidSettings() {
        MurmurClient.Builder builder = MurmurClient.builder();

        assertThatThrownBy(builder::build).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.maxInFlight(0)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.connectTimeout(Duration.ZERO)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.requestTimeout(Duration.ofHours(1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.startTimeout(Duration.ofSeconds(-1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> builder.clientName("n".repeat(256))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> RequestOptions.defaults().timeout(Duration.ofHours(1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> RequestOptions.defaults().ttl(Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void supportsMaximumTimeout() {
        Cache<String, String> cache = FakeCluster.texts(cluster.client());

        cache.put("k", "v", RequestOptions.defaults().timeout(RequestOptions.MAX_TIMEOUT));

        assertThat(cache.get("k")).contains("v");
        assertThat(node.accepted()).isEqualTo(1);
    }

    // Reconnecting.

    @Test
    void reconnectsAfterConnectionReset() {
        DefaultMurmurClient client = cluster.client();
        Cache<String, String> cache = FakeCluster.texts(client);
        cache.put("k", "v");

        node.resetAll();

        FakeCluster.await(() -> node.accepted() == 2 && client.connectedNodeCount() == 1);
        assertThat(cache.get("k")).contains("v");
    }

    @Test
    void requestWaitsForNodeRestart() {
        DefaultMurmurClient client = cluster.client();
        node.close();
        FakeCluster.await(() -> client.connectedNodeCount() == 0);

        CompletableFuture<WriteResult> waiting =
                FakeCluster.texts(client).async().put("k", "v");

        try (FakeNode again = new FakeNode(1, "z1", node.port())) {
            again.setRing(cluster.ring(1, node));
            assertThat(FakeCluster.wireVersion(waiting.join()).node()).isEqualTo(again.id());
        }
    }

    @Test
    void failsWithoutEffectWhenNoNodeIsReachable() {
        DefaultMurmurClient client = cluster.client();
        node.close();
        FakeCluster.await(() -> client.connectedNodeCount() == 0);

        MurmurException failure = catchThrowableOfType(
                MurmurException.class,
                () -> FakeCluster.texts(client)
                        .put("k", "v", RequestOptions.defaults().timeout(Duration.ofMillis(200))));

        assertThat(failure).isInstanceOf(ConnectionException.class);
        assertThat(failure.effect()).isEqualTo(Effect.NONE);
        assertThat(failure).hasMessageContaining("no node could be reached in time: " + node.address());
    }

    // Graceful shutdown of a node.

    @Test
    void drainsConnectionToStoppingNode() {
        DefaultMurmurClient client = cluster.client();
        Cache<String, String> cache = FakeCluster.texts(client);
        node.when(ClientRequest.Put.class, 1, node.hold());
        CompletableFuture<WriteResult> before = cache.async().put("before", "v");
        FakeCluster.await(() -> node.held() == 1);
        int accepted = node.accepted();

        node.announceShutdown();
        FakeCluster.await(() -> client.connectedNodeCount() == 0);
        CompletableFuture<WriteResult> after = cache.async().put("after", "v");
        assertThat(node.connections()).isEqualTo(1);
        assertThat(before).isNotDone();

        node.serveHeld();

        assertThat(FakeCluster.wireVersion(before.join()).node()).isEqualTo(node.id());
        assertThat(FakeCluster.wireVersion(after.join()).node()).isEqualTo(node.id());
        assertThat(node.accepted()).isEqualTo(accepted + 1);
        assertThat(client.retryCount()).isZero();
    }

    @Test
    void disconnectsFromStoppingNodeThatNeverReplies() {
        DefaultMurmurClient client = cluster.client(builder -> builder.minAttemptTimeout(Duration.ofMillis(50)));
        node.when(ClientRequest.Put.class, 1, node.hold());
        CompletableFuture<WriteResult> unanswered =
                FakeCluster.texts(client).async().put("k", "v");
        FakeCluster.await(() -> node.held() == 1);
        int accepted = node.accepted();

        node.announceShutdown();

        assertThat(unanswered.join().receivedAcks()).isEqualTo(2);
        FakeCluster.await(() -> node.accepted() == accepted + 1);
    }

    // Closing.

    @Test
    void closeFailsInFlightRequests() {
        DefaultMurmurClient client = cluster.client();
        Cache<String, String> cache = FakeCluster.texts(client);
        node.when(ClientRequest.Put.class, node.hold());
        node.when(ClientRequest.Get.class, node.hold());
        CompletableFuture<WriteResult> put = cache.async().put("k", "v");
        CompletableFuture<?> get = cache.async().get("k");
        FakeCluster.await(() -> node.held() == 2);

        client.close();

        assertThat(failureOf(put).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(failureOf(get).effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void closeFailsRequestsInBackoff() {
        DefaultMurmurClient client = cluster.client();
        node.when(ClientRequest.Put.class, node.failure(new Failure.Overloaded("the shard")));
        List<CompletableFuture<WriteResult>> puts = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            puts.add(FakeCluster.texts(client).async().put("k" + i, "v"));
        }
        FakeCluster.await(() -> node.received(ClientRequest.Put.class).size() >= 50);

        client.close();

        assertThat(puts)
                .isNotEmpty()
                .allSatisfy(put -> assertThat(failureOf(put)).isInstanceOf(ConnectionException.class));
    }

    @Test
    void closeFailsRequestsWaitingForNode() {
        DefaultMurmurClient client = cluster.client();
        node.close();
        FakeCluster.await(() -> client.connectedNodeCount() == 0);
        CompletableFuture<WriteResult> put = FakeCluster.texts(client).async().put("k", "v");

        client.close();

        assertThat(failureOf(put)).hasMessage("the client was closed");
    }

    @Test
    void closedClientFailsRequestsImmediately() {
        DefaultMurmurClient client = cluster.client();
        client.close();

        for (int i = 0; i < 3; i++) {
            MurmurException failure =
                    failureOf(FakeCluster.texts(client).async().put("k", "v"));
            assertThat(failure).isInstanceOf(ConnectionException.class).hasMessage("the client was closed");
            assertThat(failure.effect()).isEqualTo(Effect.NONE);
        }
    }

    @Test
    void closeIsIdempotent() {
        DefaultMurmurClient client = cluster.client();

        client.close();
        client.close();

        FakeCluster.await(() -> node.connections() == 0);
    }

    @Test
    void allowsCloseOnEventLoop() {
        DefaultMurmurClient client = cluster.client();

        CompletableFuture<Void> closed =
                FakeCluster.texts(client).async().get("k").thenAccept(value -> client.close());

        assertThat(closed).succeedsWithin(Duration.ofSeconds(10));
        FakeCluster.await(() -> node.connections() == 0);
    }

    @Test
    void requestsRacingWithCloseAllComplete() throws InterruptedException {
        for (int round = 0; round < 20; round++) {
            DefaultMurmurClient client = cluster.client();
            Cache<String, String> cache = FakeCluster.texts(client);
            List<CompletableFuture<?>> calls = new ArrayList<>();
            Thread caller = new Thread(() -> {
                for (int i = 0; i < 2000; i++) {
                    calls.add(cache.async().get("k"));
                }
            });
            caller.start();
            client.close();
            caller.join();

            assertThat(CompletableFuture.allOf(calls.toArray(new CompletableFuture<?>[0]))
                            .handle((done, failure) -> true))
                    .succeedsWithin(10, TimeUnit.SECONDS);
        }
    }

    private static MurmurException failureOf(CompletableFuture<?> call) {
        assertThat(call).isCompletedExceptionally();
        return (MurmurException) call.exceptionNow();
    }
}
