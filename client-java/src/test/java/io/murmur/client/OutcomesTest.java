package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.internal.DefaultMurmurClient;
import io.murmur.client.internal.connection.SimulatedClock;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.IdempotencyKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the reported outcome of an operation (applied, not applied or unknown) and which requests are retried. n1 is
 * the replica of all keys, and n2 is the failover target. All clients run on simulated time.
 */
@Timeout(60)
class OutcomesTest {

    private static final Duration TIMEOUT = Duration.ofMillis(500);

    /** A short timeout, for operations that never succeed. */
    private static final RequestOptions SHORT_TIMEOUT =
            RequestOptions.defaults().timeout(TIMEOUT);

    /** The time after which a {@link #hedgingClient} also sends a request to another node. */
    private static final Duration HEDGE_DELAY = Duration.ofMillis(50);

    private final FakeCluster cluster = FakeCluster.of(2);
    private final SimulatedClock clock = new SimulatedClock(cluster);
    private final FakeNode owner = cluster.node(1);
    private final FakeNode other = cluster.node(2);
    private final DefaultMurmurClient client;
    private final Cache<String, String> cache;

    OutcomesTest() {
        cluster.assignOwners(1, owner);
        client = clock.client();
        cache = FakeCluster.texts(client);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Returns a client that quickly sends slow requests to another node. */
    private DefaultMurmurClient hedgingClient() {
        return clock.client(builder -> builder.minAttemptTimeout(HEDGE_DELAY));
    }

    private static MurmurException failureOf(Runnable call) {
        return catchThrowableOfType(MurmurException.class, call::run);
    }

    // Lost connections.

    @Test
    void readFailsOverAfterConnectionLoss() {
        owner.when(ClientRequest.Get.class, FakeNode.reset());
        cache.put("k", "v");
        other.cells().putAll(owner.cells());

        assertThat(cache.get("k")).contains("v");
        assertThat(other.received(ClientRequest.Get.class)).hasSize(1);
    }

    @Test
    void writeVersionCannotEqualBallotOfNode() {
        cache.put("k", "v");

        IdempotencyKey origin = Objects.requireNonNull(
                owner.received(ClientRequest.Put.class).get(0).origin());
        assertThat(Objects.requireNonNull(client.router().ring())
                        .member(origin.version().node()))
                .isNull();
    }

    @Test
    void writeFailsOverWithSameVersion() {
        owner.when(ClientRequest.Put.class, FakeNode.reset());

        cache.put("k", "v");

        IdempotencyKey first = Objects.requireNonNull(
                owner.received(ClientRequest.Put.class).get(0).origin());
        IdempotencyKey second = Objects.requireNonNull(
                other.received(ClientRequest.Put.class).get(0).origin());
        assertThat(second.version()).isEqualTo(first.version());
        assertThat(first.isRetry()).isFalse();
        assertThat(second.isRetry()).isTrue();
        assertThat(second.sinceNanos()).isLessThanOrEqualTo(first.sinceNanos());
    }

    @Test
    void atomicOperationFailsOverWithSameId() {
        owner.when(ClientRequest.AtomicUpdate.class, FakeNode.reset());

        assertThat(cache.increment("k", 1)).isEqualTo(1);

        assertThat(Objects.requireNonNull(other.received(ClientRequest.AtomicUpdate.class)
                                .get(0)
                                .origin())
                        .version())
                .isEqualTo(Objects.requireNonNull(owner.received(ClientRequest.AtomicUpdate.class)
                                .get(0)
                                .origin())
                        .version());
    }

    @Test
    void newVersionsExceedObservedVersions() {
        WriteResult first = cache.put("k", "v");
        cache.put("k", "w");

        assertThat(Objects.requireNonNull(
                                owner.received(ClientRequest.Put.class).get(1).origin())
                        .version())
                .isGreaterThan(FakeCluster.wireVersion(first));
    }

    @Test
    void writeOutcomeIsUnknownWhenAllConnectionsBreak() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, FakeNode.reset()));

        MurmurException failure = failureOf(() -> cache.put("k", "v", SHORT_TIMEOUT));

        assertThat(failure).isInstanceOf(ConnectionException.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void writesFailOverWhenNodeStopsReading() {
        String mebibyte = "v".repeat(1 << 20);
        Queue<FakeNode.Peer> stalledPeers = new ConcurrentLinkedQueue<>();
        owner.when(ClientRequest.Delete.class, 1, (request, peer) -> {
            peer.stopReading();
            stalledPeers.add(peer);
        });
        DefaultMurmurClient hedging = hedgingClient();
        Cache<String, String> texts = FakeCluster.texts(hedging);
        CompletableFuture<WriteResult> stallingDelete = texts.async().delete("k");
        FakeCluster.await(() -> !stalledPeers.isEmpty());

        // Write more than the socket buffers of both sides can hold.
        List<CompletableFuture<WriteResult>> puts = new ArrayList<>();
        for (int i = 0; i < 15; i++) {
            puts.add(texts.async().put("k" + i, mebibyte));
        }
        // The read is queued after the writes. Once the other node has replied to it, all writes have been sent.
        CompletableFuture<Optional<String>> read = texts.async().get("k");
        clock.advance(hedging, HEDGE_DELAY);
        read.join();
        stalledPeers.remove().resetOnItsLoop();

        List<Throwable> failures = new ArrayList<>();
        for (CompletableFuture<WriteResult> put : puts) {
            put.handle((done, failure) -> failure == null || failures.add(failure))
                    .join();
        }
        assertThat(stallingDelete.join().receivedAcks()).isEqualTo(2);
        assertThat(failures).isEmpty();
        // Some writes may have reached the same node, over its next connection.
        Set<Key> written = new HashSet<>(other.cells().keySet());
        written.addAll(owner.cells().keySet());
        assertThat(written).hasSize(15);
    }

    @Test
    void readFailsOverAfterMalformedReply() {
        cache.put("k", "v");
        other.cells().putAll(owner.cells());
        owner.when(ClientRequest.Get.class, 1, (request, peer) -> peer.sendGarbage());

        assertThat(cache.get("k")).contains("v");
        assertThat(other.received(ClientRequest.Get.class)).hasSize(1);
    }

    // Unresponsive nodes.

    @Test
    void writeIsRetriedLaterWhileAllNodesAreSlow() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, (request, peer) -> {}));
        DefaultMurmurClient hedging = hedgingClient();
        RequestOptions patient = RequestOptions.defaults().timeout(Duration.ofSeconds(10));
        CompletableFuture<WriteResult> put = FakeCluster.texts(hedging).async().put("k", "v", patient);
        FakeCluster.await(() -> !owner.received(ClientRequest.Put.class).isEmpty());

        clock.advance(hedging, Duration.ofSeconds(1));
        assertThat(hedging.router().retries()).isOne();

        clock.advance(hedging, Duration.ofSeconds(2));
        assertThat(hedging.router().retries()).isGreaterThan(1);
        assertThat(put).isNotDone();
    }

    @Test
    void readFailsOverFromUnresponsiveNode() {
        Cache<String, String> hedging = FakeCluster.texts(hedgingClient());
        owner.when(ClientRequest.Get.class, FakeNode.silence());

        assertThat(hedging.get("k", RequestOptions.defaults().timeout(Duration.ofSeconds(3))))
                .isEmpty();
        assertThat(other.received(ClientRequest.Get.class)).hasSize(1);
    }

    @Test
    void avoidsUnresponsiveNode() {
        Cache<String, String> hedging = FakeCluster.texts(hedgingClient());
        owner.when(ClientRequest.Get.class, FakeNode.silence());
        hedging.get("k");
        owner.clearReceived();

        hedging.get("k");

        assertThat(owner.received(ClientRequest.Get.class)).isEmpty();
    }

    @Test
    void writeFailsOverLongBeforeDeadline() {
        owner.when(ClientRequest.Put.class, FakeNode.silence());

        FakeCluster.texts(hedgingClient())
                .put("k", "v", RequestOptions.defaults().timeout(Duration.ofMinutes(30)));

        assertThat(other.text(Key.of("texts", "k"))).isEqualTo("v");
        assertThat(clock.elapsed()).isEqualTo(HEDGE_DELAY);
    }

    @Test
    void acceptsLateReplyThatArrivesFirst() {
        owner.when(ClientRequest.Put.class, 1, owner.hold());
        other.when(ClientRequest.Put.class, other.hold());
        DefaultMurmurClient hedging = hedgingClient();
        CompletableFuture<WriteResult> put = FakeCluster.texts(hedging).async().put("k", "v");
        clock.advance(hedging, HEDGE_DELAY);
        FakeCluster.await(() -> owner.held() == 1 && other.held() == 1);

        owner.serveHeld();

        assertThat(FakeCluster.wireVersion(put.join()).node()).isEqualTo(owner.id());
    }

    @Test
    void callCompletedByLateReplyIsNotRetriedOrReleasedAgain() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, node.hold()));
        DefaultMurmurClient hedging =
                clock.client(builder -> builder.minAttemptTimeout(HEDGE_DELAY).maxInFlight(1));
        Cache<String, String> texts = FakeCluster.texts(hedging);
        CompletableFuture<WriteResult> put = texts.async().put("k", "v", SHORT_TIMEOUT);
        clock.advance(hedging, HEDGE_DELAY);
        FakeCluster.await(() -> owner.held() == 1 && other.held() == 1);
        owner.serveHeld();
        put.join();

        clock.advance(hedging, TIMEOUT);

        assertThat(hedging.router().retries()).isEqualTo(1);
        assertThat(texts.async().put("k", "within the limit")).isNotDone();
        assertThat(texts.async().put("k", "over the limit")).isCompletedExceptionally();
    }

    @Test
    void writeTimeoutHasUnknownOutcome() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, FakeNode.silence()));

        MurmurException failure = failureOf(() -> cache.put("k", "v", SHORT_TIMEOUT));

        assertThat(failure).isInstanceOf(RequestTimeoutException.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(clock.elapsed()).isEqualTo(TIMEOUT);
    }

    @Test
    void readTimeoutHasNoEffect() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Get.class, FakeNode.silence()));

        MurmurException failure = failureOf(() -> cache.get("k", SHORT_TIMEOUT));

        assertThat(failure).isInstanceOf(RequestTimeoutException.class);
        assertThat(failure.effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void ignoresReplyAfterTimeout() {
        DefaultMurmurClient hedgingClient = hedgingClient();
        Cache<String, String> hedging = FakeCluster.texts(hedgingClient);
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, FakeNode.silence()));
        owner.when(ClientRequest.Put.class, 1, owner.hold());
        other.when(ClientRequest.Get.class, FakeNode.silence());
        CompletableFuture<WriteResult> late =
                FakeCluster.texts(hedgingClient).async().put("k", "late", SHORT_TIMEOUT);
        clock.advance(hedgingClient, HEDGE_DELAY);
        Throwable failure = late.handle((done, thrown) -> thrown).join();
        FakeCluster.await(() -> owner.held() == 1);
        owner.clearRules();
        owner.serveHeld();
        FakeCluster.await(() -> owner.cells().containsKey(Key.of("texts", "k")));

        hedging.put("k", "on time");

        assertThat(failure).isInstanceOf(RequestTimeoutException.class);
        assertThat(hedging.get("k")).contains("on time");
        assertThat(hedgingClient.connectedNodeCount()).isEqualTo(2);
    }

    @Test
    void sendsDeadlineWithMarginForReply() {
        cache.put("k", "v", RequestOptions.defaults().timeout(Duration.ofSeconds(30)));
        cache.put("k", "v", RequestOptions.defaults().timeout(Duration.ofMillis(200)));

        assertThat(owner.received(ClientRequest.Put.class))
                .extracting(put -> TimeUnit.NANOSECONDS.toMillis(put.deadlineNanos()))
                .containsExactly(29_975L, 180L);
    }

    // Failure replies.

    static Stream<Arguments> failures() {
        return Stream.of(
                Arguments.of(new Failure.Unavailable(1, 2), UnavailableException.class),
                Arguments.of(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN), RequestTimeoutException.class),
                Arguments.of(new Failure.Timeout(0, 2, Failure.Effect.NONE), RequestTimeoutException.class),
                Arguments.of(new Failure.Overloaded("the shard"), OverloadedException.class),
                Arguments.of(new Failure.ClockDrift(700, Failure.Effect.UNKNOWN), ClockDriftException.class),
                Arguments.of(new Failure.ClockDrift(700, Failure.Effect.NONE), ClockDriftException.class),
                Arguments.of(new Failure.StaleRing(3, Failure.Effect.UNKNOWN), StaleRingException.class),
                Arguments.of(new Failure.StaleRing(3, Failure.Effect.NONE), StaleRingException.class),
                Arguments.of(new Failure.StorageFailed("disk", Failure.Effect.UNKNOWN), StorageFailureException.class),
                Arguments.of(new Failure.StorageFailed("disk", Failure.Effect.NONE), StorageFailureException.class),
                Arguments.of(new Failure.BadRequest("no such cache"), InvalidRequestException.class));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void exceptionPreservesFailureTypeMessageAndEffect(Failure failure, Class<? extends MurmurException> expectedType) {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, node.failure(failure)));

        MurmurException seen = failureOf(() -> cache.put("k", "v", SHORT_TIMEOUT));

        assertThat(seen).isInstanceOf(expectedType).hasMessageStartingWith(failure.message());
        assertThat(String.valueOf(seen.getMessage()).matches(".*may (still take|have taken) effect"))
                .isEqualTo(failure.effect() == Failure.Effect.UNKNOWN);
        assertThat(seen.effect().name()).isEqualTo(failure.effect().name());
    }

    @Test
    void timeoutReportsAcknowledgementCounts() {
        cluster.nodes()
                .forEach(node -> node.when(
                        ClientRequest.Put.class, node.failure(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN))));

        assertThat(failureOf(() -> cache.put("k", "v", SHORT_TIMEOUT)))
                .isInstanceOfSatisfying(RequestTimeoutException.class, timeout -> {
                    assertThat(timeout.received()).isEqualTo(1);
                    assertThat(timeout.required()).isEqualTo(2);
                });
    }

    @ParameterizedTest
    @MethodSource("failures")
    void retriesWriteExceptAfterBadRequest(Failure failure, Class<? extends MurmurException> expectedType) {
        owner.when(ClientRequest.Put.class, owner.failure(failure));
        boolean mayBeSentAgain = !expectedType.equals(InvalidRequestException.class);

        MurmurException seen = failureOf(() -> cache.put("k", "v"));

        assertThat(seen == null).isEqualTo(mayBeSentAgain);
        assertThat(other.received(ClientRequest.Put.class)).hasSize(mayBeSentAgain ? 1 : 0);
    }

    @ParameterizedTest
    @MethodSource("failures")
    void retriesReadExceptAfterBadRequest(Failure failure, Class<? extends MurmurException> expectedType) {
        owner.when(ClientRequest.Get.class, owner.failure(failure));
        boolean mayBeSentAgain = !expectedType.equals(InvalidRequestException.class);

        MurmurException seen = failureOf(() -> cache.get("k"));

        assertThat(seen == null).isEqualTo(mayBeSentAgain);
        assertThat(other.received(ClientRequest.Get.class)).hasSize(mayBeSentAgain ? 1 : 0);
    }

    @Test
    void outcomeStaysUnknownAfterRejectedRetry() {
        owner.when(ClientRequest.Put.class, FakeNode.reset());
        other.when(ClientRequest.Put.class, other.failure(new Failure.BadRequest("no such cache")));

        MurmurException failure = failureOf(() -> cache.put("k", "v"));

        assertThat(failure).isInstanceOf(InvalidRequestException.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(failure).hasMessageContaining("an earlier attempt of this request may have taken effect");
    }

    @Test
    void batchOutcomeStaysUnknownAfterRejectedRetry() {
        FakeNode.Reaction rejection = (request, peer) -> peer.reply(
                new ClientReply.Many(request.id(), 1, List.of(new ClientReply.Failed(new Failure.Unavailable(1, 2)))));
        cluster.nodes().forEach(node -> node.when(ClientRequest.PutAll.class, rejection));
        owner.when(ClientRequest.PutAll.class, 1, FakeNode.reset());

        MurmurException failure = failureOf(() -> cache.putAll(Map.of("k", "v"), SHORT_TIMEOUT));

        assertThat(failure).isInstanceOf(BatchException.class).hasCauseInstanceOf(UnavailableException.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(failure.isTransient()).isTrue();
    }

    @Test
    void retriesWithBackoffUntilDeadline() {
        cluster.nodes()
                .forEach(node -> node.when(ClientRequest.Get.class, node.failure(new Failure.Unavailable(1, 2))));

        failureOf(() -> cache.get("k", RequestOptions.defaults().timeout(Duration.ofSeconds(1))));

        assertThat(owner.received(ClientRequest.Get.class).size()
                        + other.received(ClientRequest.Get.class).size())
                .isBetween(3, 12);
    }

    @Test
    void retriesBatchWithFailedKeys() {
        owner.when(
                ClientRequest.PutAll.class,
                1,
                (request, peer) -> peer.reply(new ClientReply.Many(
                        request.id(),
                        1,
                        List.of(new ClientReply.Failed(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN))))));

        BatchResult<String, WriteResult> put = cache.putAll(Map.of("k", "v"));

        assertThat(put.failed()).isEmpty();
        assertThat(put.succeeded()).containsOnlyKeys("k");
    }

    /** A retry with a higher version could overwrite values that other clients have written in the meantime. */
    @Test
    void partlyAppliedBatchKeepsItsVersion() {
        owner.when(
                ClientRequest.PutAll.class,
                1,
                (request, peer) -> peer.reply(new ClientReply.Many(
                        request.id(),
                        1,
                        List.of(
                                new ClientReply.Written(new Version(1, owner.id()), 2, 2, 0),
                                new ClientReply.Failed(new Failure.ClockDrift(5, Failure.Effect.NONE))))));

        assertThat(cache.putAll(Map.of("k", "v", "l", "w")).failed()).isEmpty();

        List<IdempotencyKey> origins = cluster.nodes().stream()
                .flatMap(node -> node.received(ClientRequest.PutAll.class).stream())
                .map(ClientRequest.PutAll::origin)
                .toList();
        assertThat(origins).hasSizeGreaterThan(1);
        assertThat(origins)
                .extracting(IdempotencyKey::version)
                .containsOnly(origins.get(0).version());
    }

    @Test
    void backsOffFromOverloadedNodes() {
        Failure overloaded = new Failure.Overloaded("the shard");
        cluster.nodes().forEach(node -> node.when(ClientRequest.Get.class, 1, node.failure(overloaded)));

        assertThat(cache.get("k")).isEmpty();

        // Two rejections cause backoffs of 20 ms and 40 ms.
        assertThat(clock.elapsed()).hasMillis(60);
    }

    @Test
    void failsEarlyWhenBackoffExceedsDeadline() {
        cluster.nodes()
                .forEach(node -> node.when(ClientRequest.Get.class, node.failure(new Failure.Overloaded("the shard"))));

        MurmurException failure = failureOf(() -> cache.get("k", SHORT_TIMEOUT));

        assertThat(failure).isInstanceOf(OverloadedException.class);
        assertThat(clock.elapsed()).isLessThan(TIMEOUT);
    }

    @Test
    void timeoutOfARetryDoesNotHideAFullDisk() {
        Failure timeout = new Failure.Timeout(0, 3, Failure.Effect.UNKNOWN);
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, node.failure(timeout)));
        owner.when(ClientRequest.Put.class, 1, owner.failure(new Failure.StorageFailed("full", Failure.Effect.NONE)));

        MurmurException failure = failureOf(() -> cache.put("k", "v", SHORT_TIMEOUT));

        assertThat(failure).isInstanceOf(StorageFailureException.class).hasMessageContaining("full");
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void limitsRetriesToTenPercentAfterBurst() {
        cluster.nodes()
                .forEach(node -> node.when(
                        ClientRequest.Get.class, node.failure(new Failure.StorageFailed("disk", Failure.Effect.NONE))));
        int calls = 1000;

        for (int i = 0; i < calls; i++) {
            failureOf(() -> cache.get("k", RequestOptions.defaults().timeout(Duration.ofMillis(60))));
        }

        assertThat(client.retryCount()).isBetween(200L + calls / 10 - 5, 200L + calls / 10 + 5);
    }

    @Test
    void waitsForSlowNodeWhenRetryBudgetIsExhausted() {
        DefaultMurmurClient calm = clock.client(builder -> builder.minAttemptTimeout(Duration.ofSeconds(1)));
        Cache<String, String> texts = FakeCluster.texts(calm);
        cluster.nodes()
                .forEach(node -> node.when(
                        ClientRequest.Put.class, node.failure(new Failure.StorageFailed("disk", Failure.Effect.NONE))));
        List<CompletableFuture<WriteResult>> failing = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            failing.add(texts.async().put("k", "v"));
        }
        failing.forEach(put -> put.handle((done, failure) -> failure).join());
        long spent = calm.retryCount();
        while (calm.retryCount() == spent) {
            failureOf(() -> texts.put("k", "v"));
        }
        owner.when(ClientRequest.Get.class, 1, owner.hold());
        CompletableFuture<Optional<String>> slow =
                texts.async().get("k", RequestOptions.defaults().timeout(Duration.ofSeconds(30)));
        FakeCluster.await(() -> owner.held() == 1);
        // The node still replies to other requests.
        texts.async().get("other").join();
        clock.advance(calm, Duration.ofMillis(1500));
        owner.serveHeld();

        assertThat(slow.join()).isEmpty();
        assertThat(other.received(ClientRequest.Get.class)).isEmpty();
    }

    // Superseded writes.

    private static Version versionOf(ClientRequest request) {
        return Objects.requireNonNull(request.origin()).version();
    }

    private static FakeNode.Reaction superseded(FakeNode node, Failure.Effect effect) {
        return (request, peer) -> node.failure(
                        new Failure.Superseded(versionOf(request).later(300), effect))
                .handle(request, peer);
    }

    @ParameterizedTest
    @EnumSource
    void restampsSupersededWriteWithoutBackoff(Failure.Effect effect) {
        owner.when(ClientRequest.Put.class, 2, superseded(owner, effect));

        cache.put("k", "v");

        List<ClientRequest.Put> puts = owner.received(ClientRequest.Put.class);
        assertThat(puts)
                .hasSize(3)
                .allMatch(put -> Objects.requireNonNull(put.origin()).hasClientId());
        assertThat(versionOf(puts.get(2))).isGreaterThan(versionOf(puts.get(0)).later(600));
        assertThat(clock.elapsed()).isZero();
        assertThat(client.retryCount()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void writeThatIsAlwaysSupersededTimesOut(Failure.Effect effect) {
        owner.when(ClientRequest.Put.class, superseded(owner, effect));

        MurmurException failure = failureOf(() -> cache.put("k", "v", SHORT_TIMEOUT));

        assertThat(failure).isInstanceOf(RequestTimeoutException.class);
        assertThat(failure.effect().name()).isEqualTo(effect.name());
    }

    @Test
    void supersededOperationKeepsItsIdAfterALostAttempt() {
        cluster.nodes()
                .forEach(node -> node.when(ClientRequest.AtomicUpdate.class, superseded(node, Failure.Effect.NONE)));
        owner.when(ClientRequest.AtomicUpdate.class, 1, FakeNode.reset());

        assertThat(failureOf(() -> cache.increment("k", 1)).effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(other.received(ClientRequest.AtomicUpdate.class))
                .extracting(OutcomesTest::versionOf)
                .containsOnly(versionOf(
                        owner.received(ClientRequest.AtomicUpdate.class).get(0)));
    }

    /** A lower version could be acknowledged while the restamped cell is still in flight. */
    @Test
    void restampedWriteKeepsItsVersionAfterClockDrift() {
        owner.when(ClientRequest.Put.class, owner.failure(new Failure.ClockDrift(5, Failure.Effect.NONE)));
        owner.when(ClientRequest.Put.class, 1, superseded(owner, Failure.Effect.UNKNOWN));

        cache.put("k", "v");

        assertThat(versionOf(other.received(ClientRequest.Put.class).get(0)))
                .isEqualTo(versionOf(owner.received(ClientRequest.Put.class).get(1)));
    }

    @Test
    void changesClientIdWhenVersionsMayGoBackwards() {
        owner.when(ClientRequest.Put.class, owner.failure(new Failure.ClockDrift(5, Failure.Effect.NONE)));

        cache.put("k", "v");

        assertThat(cluster.nodes().stream().flatMap(node -> node.received(ClientRequest.Put.class).stream()))
                .extracting(put -> Objects.requireNonNull(put.origin()).clientId())
                .hasSize(2)
                .doesNotHaveDuplicates();
    }

    // Client-side limits.

    @Test
    void rejectsRequestOverInFlightLimit() {
        DefaultMurmurClient small = clock.client(builder -> builder.maxInFlight(1));
        Cache<String, String> texts = FakeCluster.texts(small);
        owner.when(ClientRequest.Put.class, 1, owner.hold());

        CompletableFuture<WriteResult> first = texts.async().put("a", "1");
        CompletableFuture<WriteResult> second = texts.async().put("b", "2");

        assertThat(second).isCompletedExceptionally();
        assertThat(second.exceptionNow())
                .isInstanceOfSatisfying(
                        OverloadedException.class,
                        overloaded -> assertThat(overloaded.effect()).isEqualTo(Effect.NONE));
        FakeCluster.await(() -> owner.held() == 1);
        owner.serveHeld();
        first.join();
        texts.async().put("c", "3").join();
        assertThat(owner.cells()).containsOnlyKeys(Key.of("texts", "a"), Key.of("texts", "c"));
    }
}
