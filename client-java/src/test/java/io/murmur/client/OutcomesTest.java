package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.murmur.client.MurmurException.Effect;
import io.murmur.model.Key;
import io.murmur.model.Version;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import io.murmur.protocol.Origin;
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
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests what a caller learns about a call (done, not done or unknown) and which requests are retried. n1 owns all keys,
 * and n2 is the fallback. All clients run on simulated time.
 */
@Timeout(60)
class OutcomesTest {

    private static final Duration TIMEOUT = Duration.ofMillis(500);

    /** For calls that never succeed. */
    private static final CallOptions BRIEFLY = CallOptions.DEFAULT.withTimeout(TIMEOUT);

    /** The time after which a {@link #hastyClient} asks another node. */
    private static final Duration HASTE = Duration.ofMillis(50);

    private final FakeCluster cluster = FakeCluster.of(2);
    private final SimulatedClock clock = new SimulatedClock(cluster);
    private final FakeNode owner = cluster.node(1);
    private final FakeNode other = cluster.node(2);
    private final MurmurClient client;
    private final BlockingCache<String, String> cache;

    OutcomesTest() {
        cluster.own(1, owner);
        client = clock.client();
        cache = FakeCluster.texts(client).blocking();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** A client that asks another node when one takes long. */
    private MurmurClient hastyClient() {
        return clock.client(builder -> builder.leastPatience(HASTE));
    }

    private static MurmurException failureOf(Runnable call) {
        return catchThrowableOfType(MurmurException.class, call::run);
    }

    // Connections that break.

    @Test
    void aReadWhoseConnectionBreaksIsAnsweredByAnotherNode() {
        owner.when(ClientRequest.Get.class, FakeNode.reset());
        cache.put("k", "v");
        other.cells().putAll(owner.cells());

        assertThat(cache.get("k")).contains("v");
        assertThat(other.received(ClientRequest.Get.class)).hasSize(1);
    }

    @Test
    void aWriteWhoseConnectionBreaksIsSentToAnotherNodeWithTheVersionThatItHad() {
        owner.when(ClientRequest.Put.class, FakeNode.reset());

        cache.put("k", "v");

        Origin first = Objects.requireNonNull(
                owner.received(ClientRequest.Put.class).get(0).origin());
        Origin second = Objects.requireNonNull(
                other.received(ClientRequest.Put.class).get(0).origin());
        assertThat(second.version()).isEqualTo(first.version());
        assertThat(first.again()).isFalse();
        assertThat(second.again()).isTrue();
        assertThat(second.sinceNanos()).isLessThanOrEqualTo(first.sinceNanos());
    }

    @Test
    void anOperationWhoseConnectionBreaksIsSentToAnotherNodeUnderTheNameThatItHad() {
        owner.when(ClientRequest.Change.class, FakeNode.reset());

        assertThat(cache.increment("k", 1)).isEqualTo(1);

        assertThat(Objects.requireNonNull(other.received(ClientRequest.Change.class)
                                .get(0)
                                .origin())
                        .version())
                .isEqualTo(Objects.requireNonNull(owner.received(ClientRequest.Change.class)
                                .get(0)
                                .origin())
                        .version());
    }

    @Test
    void laterWritesHaveGreaterVersionsThanAllThatTheClientWasTold() {
        Receipt first = cache.put("k", "v");
        cache.put("k", "w");

        assertThat(Objects.requireNonNull(
                                owner.received(ClientRequest.Put.class).get(1).origin())
                        .version())
                .isGreaterThan(first.version().wireVersion());
    }

    @Test
    void aWriteWhoseConnectionsAllBreakIsUnknown() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, FakeNode.reset()));

        MurmurException failure = failureOf(() -> cache.put("k", "v", BRIEFLY));

        assertThat(failure).isInstanceOf(MurmurException.ConnectionLost.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void writesThatWaitForADeafNodeAreDoneElsewhere() {
        String mebibyte = "v".repeat(1 << 20);
        Queue<FakeNode.Peer> deaf = new ConcurrentLinkedQueue<>();
        owner.when(ClientRequest.Delete.class, 1, (request, peer) -> {
            peer.stopReading();
            deaf.add(peer);
        });
        MurmurClient hasty = hastyClient();
        Cache<String, String> texts = FakeCluster.texts(hasty);
        CompletableFuture<Receipt> deafening = texts.delete("k");
        FakeCluster.await(() -> !deaf.isEmpty());

        // More than the sockets of both sides hold.
        List<CompletableFuture<Receipt>> puts = new ArrayList<>();
        for (int i = 0; i < 15; i++) {
            puts.add(texts.put("k" + i, mebibyte));
        }
        // The read is behind them, so when it has been answered, by the other node, all of them were sent.
        CompletableFuture<Optional<String>> read = texts.get("k");
        clock.advance(hasty, HASTE);
        read.join();
        deaf.remove().resetOnItsLoop();

        List<Throwable> failures = new ArrayList<>();
        for (CompletableFuture<Receipt> put : puts) {
            put.handle((done, failure) -> failure == null || failures.add(failure))
                    .join();
        }
        assertThat(deafening.join().acknowledged()).isEqualTo(2);
        assertThat(failures).isEmpty();
        // Some perhaps by the same node, over the next connection.
        Set<Key> written = new HashSet<>(other.cells().keySet());
        written.addAll(owner.cells().keySet());
        assertThat(written).hasSize(15);
    }

    @Test
    void garbageFromANodeCostsOnlyItsOwnConnection() {
        cache.put("k", "v");
        other.cells().putAll(owner.cells());
        owner.when(ClientRequest.Get.class, 1, (request, peer) -> peer.sendGarbage());

        assertThat(cache.get("k")).contains("v");
        assertThat(other.received(ClientRequest.Get.class)).hasSize(1);
    }

    // Nodes that do not answer.

    @Test
    void aReadThatIsNotAnsweredIsAnsweredByAnotherNodeInTime() {
        BlockingCache<String, String> hasty = FakeCluster.texts(hastyClient()).blocking();
        owner.when(ClientRequest.Get.class, FakeNode.silence());

        assertThat(hasty.get("k", CallOptions.DEFAULT.withTimeout(Duration.ofSeconds(3))))
                .isEmpty();
        assertThat(other.received(ClientRequest.Get.class)).hasSize(1);
    }

    @Test
    void aNodeThatDidNotAnswerIsAvoidedForAWhile() {
        BlockingCache<String, String> hasty = FakeCluster.texts(hastyClient()).blocking();
        owner.when(ClientRequest.Get.class, FakeNode.silence());
        hasty.get("k");
        owner.forgetReceived();

        hasty.get("k");

        assertThat(owner.received(ClientRequest.Get.class)).isEmpty();
    }

    @Test
    void aWriteThatIsNotAnsweredIsDoneByAnotherNodeLongBeforeItsTimeIsOver() {
        owner.when(ClientRequest.Put.class, FakeNode.silence());

        FakeCluster.texts(hastyClient())
                .blocking()
                .put("k", "v", CallOptions.DEFAULT.withTimeout(Duration.ofMinutes(30)));

        assertThat(other.text(Key.of("texts", "k"))).isEqualTo("v");
        assertThat(clock.elapsed()).isEqualTo(HASTE);
    }

    @Test
    void anAnswerThatIsLateCountsWhenItComesBeforeTheOthers() {
        owner.when(ClientRequest.Put.class, 1, owner.hold());
        other.when(ClientRequest.Put.class, other.hold());
        MurmurClient hasty = hastyClient();
        CompletableFuture<Receipt> put = FakeCluster.texts(hasty).put("k", "v");
        clock.advance(hasty, HASTE);
        FakeCluster.await(() -> owner.held() == 1 && other.held() == 1);

        owner.serveHeld();

        assertThat(put.join().version().wireVersion().node()).isEqualTo(owner.id());
    }

    @Test
    void aWriteThatNobodyAnswersTimesOutAsUnknown() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, FakeNode.silence()));

        MurmurException failure = failureOf(() -> cache.put("k", "v", BRIEFLY));

        assertThat(failure).isInstanceOf(MurmurException.Timeout.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(clock.elapsed()).isEqualTo(TIMEOUT);
    }

    @Test
    void aReadThatNobodyAnswersTimesOutWithoutEffect() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Get.class, FakeNode.silence()));

        MurmurException failure = failureOf(() -> cache.get("k", BRIEFLY));

        assertThat(failure).isInstanceOf(MurmurException.Timeout.class);
        assertThat(failure.effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void anAnswerThatComesTooLateIsIgnored() {
        MurmurClient hastyClient = hastyClient();
        BlockingCache<String, String> hasty = FakeCluster.texts(hastyClient).blocking();
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, FakeNode.silence()));
        owner.when(ClientRequest.Put.class, 1, owner.hold());
        other.when(ClientRequest.Get.class, FakeNode.silence());
        CompletableFuture<Receipt> late = FakeCluster.texts(hastyClient).put("k", "late", BRIEFLY);
        clock.advance(hastyClient, HASTE);
        Throwable failure = late.handle((done, thrown) -> thrown).join();
        FakeCluster.await(() -> owner.held() == 1);
        owner.behave();
        owner.serveHeld();
        FakeCluster.await(() -> owner.cells().containsKey(Key.of("texts", "k")));

        hasty.put("k", "on time");

        assertThat(failure).isInstanceOf(MurmurException.Timeout.class);
        assertThat(hasty.get("k")).contains("on time");
        assertThat(hastyClient.connectedNodes()).isEqualTo(2);
    }

    @Test
    void theDeadlineTravelsWithTheCallAndLeavesTimeForTheAnswer() {
        cache.put("k", "v", CallOptions.DEFAULT.withTimeout(Duration.ofSeconds(30)));
        cache.put("k", "v", CallOptions.DEFAULT.withTimeout(Duration.ofMillis(200)));

        assertThat(owner.received(ClientRequest.Put.class))
                .extracting(put -> TimeUnit.NANOSECONDS.toMillis(put.deadlineNanos()))
                .containsExactly(29_975L, 180L);
    }

    // Nodes that answer with a failure.

    static Stream<Arguments> failures() {
        return Stream.of(
                Arguments.of(new Failure.Unavailable(1, 2), MurmurException.Unavailable.class),
                Arguments.of(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN), MurmurException.Timeout.class),
                Arguments.of(new Failure.Timeout(0, 2, Failure.Effect.NONE), MurmurException.Timeout.class),
                Arguments.of(new Failure.Overloaded("the shard"), MurmurException.Overloaded.class),
                Arguments.of(new Failure.ClockDrift(700, Failure.Effect.UNKNOWN), MurmurException.ClockDrift.class),
                Arguments.of(new Failure.ClockDrift(700, Failure.Effect.NONE), MurmurException.ClockDrift.class),
                Arguments.of(new Failure.StaleRing(3, Failure.Effect.UNKNOWN), MurmurException.StaleRing.class),
                Arguments.of(new Failure.StaleRing(3, Failure.Effect.NONE), MurmurException.StaleRing.class),
                Arguments.of(
                        new Failure.StorageFailed("disk", Failure.Effect.UNKNOWN), MurmurException.StorageFailed.class),
                Arguments.of(
                        new Failure.StorageFailed("disk", Failure.Effect.NONE), MurmurException.StorageFailed.class),
                Arguments.of(new Failure.BadRequest("no such cache"), MurmurException.BadRequest.class));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aFailureThatAllNodesGiveHasItsNameItsMessageAndItsEffect(
            Failure failure, Class<? extends MurmurException> named) {
        cluster.nodes().forEach(node -> node.when(ClientRequest.Put.class, node.failure(failure)));

        MurmurException seen = failureOf(() -> cache.put("k", "v", BRIEFLY));

        assertThat(seen).isInstanceOf(named).hasMessage(failure.message());
        assertThat(seen.effect().name()).isEqualTo(failure.effect().name());
    }

    @Test
    void aNodesTimeoutSaysHowManyOwnersAnswered() {
        cluster.nodes()
                .forEach(node -> node.when(
                        ClientRequest.Put.class, node.failure(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN))));

        assertThat(failureOf(() -> cache.put("k", "v", BRIEFLY)))
                .isInstanceOfSatisfying(MurmurException.Timeout.class, timeout -> {
                    assertThat(timeout.acknowledged()).isEqualTo(1);
                    assertThat(timeout.required()).isEqualTo(2);
                });
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aWriteIsSentAgainUnlessItIsWrong(Failure failure, Class<? extends MurmurException> named) {
        owner.when(ClientRequest.Put.class, owner.failure(failure));
        boolean mayBeSentAgain = !named.equals(MurmurException.BadRequest.class);

        MurmurException seen = failureOf(() -> cache.put("k", "v"));

        assertThat(seen == null).isEqualTo(mayBeSentAgain);
        assertThat(other.received(ClientRequest.Put.class)).hasSize(mayBeSentAgain ? 1 : 0);
    }

    @ParameterizedTest
    @MethodSource("failures")
    void aReadIsSentAgainUnlessItIsWrong(Failure failure, Class<? extends MurmurException> named) {
        owner.when(ClientRequest.Get.class, owner.failure(failure));
        boolean mayBeSentAgain = !named.equals(MurmurException.BadRequest.class);

        MurmurException seen = failureOf(() -> cache.get("k"));

        assertThat(seen == null).isEqualTo(mayBeSentAgain);
        assertThat(other.received(ClientRequest.Get.class)).hasSize(mayBeSentAgain ? 1 : 0);
    }

    @Test
    void aLaterRefusalDoesNotTakeBackThatAnEarlierAttemptMayHaveHappened() {
        owner.when(ClientRequest.Put.class, FakeNode.reset());
        other.when(ClientRequest.Put.class, other.failure(new Failure.BadRequest("no such cache")));

        MurmurException failure = failureOf(() -> cache.put("k", "v"));

        assertThat(failure).isInstanceOf(MurmurException.BadRequest.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(failure).hasMessageContaining("an earlier attempt of this call may have taken effect");
    }

    @Test
    void ofSeveralPutsALaterRefusalDoesNotTakeBackThatAnEarlierAttemptMayHaveHappened() {
        FakeNode.Reaction refusal = (request, peer) -> peer.reply(
                new ClientReply.Many(request.id(), 1, List.of(new ClientReply.Failed(new Failure.Unavailable(1, 2)))));
        cluster.nodes().forEach(node -> node.when(ClientRequest.PutAll.class, refusal));
        owner.when(ClientRequest.PutAll.class, 1, FakeNode.reset());

        Batch<String, Receipt> put = cache.putAll(Map.of("k", "v"), BRIEFLY);

        assertThat(put.failed())
                .hasEntrySatisfying("k", failure -> assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN));
    }

    @Test
    void aCallIsSentAgainForAsLongAsItMayTakeAndEverMoreSlowly() {
        cluster.nodes()
                .forEach(node -> node.when(ClientRequest.Get.class, node.failure(new Failure.Unavailable(1, 2))));

        failureOf(() -> cache.get("k", CallOptions.DEFAULT.withTimeout(Duration.ofSeconds(1))));

        assertThat(owner.received(ClientRequest.Get.class).size()
                        + other.received(ClientRequest.Get.class).size())
                .isBetween(3, 12);
    }

    @Test
    void ofSeveralKeysThoseThatHaveFailedAreAskedForAgain() {
        owner.when(
                ClientRequest.PutAll.class,
                1,
                (request, peer) -> peer.reply(new ClientReply.Many(
                        request.id(),
                        1,
                        List.of(new ClientReply.Failed(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN))))));

        Batch<String, Receipt> put = cache.putAll(Map.of("k", "v"));

        assertThat(put.failed()).isEmpty();
        assertThat(put.done()).containsOnlyKeys("k");
    }

    /** What has been written must not be written anew, above what others have written since. */
    @Test
    void ofSeveralPutsOfWhichOneIsDoneNoneGetsAnotherVersion() {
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

        List<Origin> origins = cluster.nodes().stream()
                .flatMap(node -> node.received(ClientRequest.PutAll.class).stream())
                .map(ClientRequest.PutAll::origin)
                .toList();
        assertThat(origins).hasSizeGreaterThan(1);
        assertThat(origins)
                .extracting(Origin::version)
                .containsOnly(origins.get(0).version());
    }

    @Test
    void aNodeThatIsOverloadedIsGivenTime() {
        Failure overloaded = new Failure.Overloaded("the shard");
        cluster.nodes().forEach(node -> node.when(ClientRequest.Get.class, 1, node.failure(overloaded)));

        assertThat(cache.get("k")).isEmpty();

        // Two refusals: 20 ms, then 40 ms.
        assertThat(clock.elapsed()).hasMillis(60);
    }

    @Test
    void aRefusalWhoseBackoffEndsAfterTheDeadlineIsToldAtOnce() {
        cluster.nodes()
                .forEach(node -> node.when(ClientRequest.Get.class, node.failure(new Failure.Overloaded("the shard"))));

        MurmurException failure = failureOf(() -> cache.get("k", BRIEFLY));

        assertThat(failure).isInstanceOf(MurmurException.Overloaded.class);
        assertThat(clock.elapsed()).isLessThan(TIMEOUT);
    }

    @Test
    void retriesAreATenthOfTheCallsOnceTheSavingsAreSpent() {
        cluster.nodes()
                .forEach(node -> node.when(
                        ClientRequest.Get.class, node.failure(new Failure.StorageFailed("disk", Failure.Effect.NONE))));
        int calls = 1000;

        for (int i = 0; i < calls; i++) {
            failureOf(() -> cache.get("k", CallOptions.DEFAULT.withTimeout(Duration.ofMillis(60))));
        }

        assertThat(client.retries()).isBetween(200L + calls / 10 - 5, 200L + calls / 10 + 5);
    }

    @Test
    void aNodeThatIsMerelySlowHasAllTheTimeOnceTheSavingsAreSpent() {
        MurmurClient calm = clock.client(builder -> builder.leastPatience(Duration.ofSeconds(1)));
        Cache<String, String> texts = FakeCluster.texts(calm);
        cluster.nodes()
                .forEach(node -> node.when(
                        ClientRequest.Put.class, node.failure(new Failure.StorageFailed("disk", Failure.Effect.NONE))));
        List<CompletableFuture<Receipt>> failing = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            failing.add(texts.put("k", "v"));
        }
        failing.forEach(put -> put.handle((done, failure) -> failure).join());
        long spent = calm.retries();
        while (calm.retries() == spent) {
            failureOf(() -> texts.blocking().put("k", "v"));
        }
        owner.when(ClientRequest.Get.class, 1, owner.hold());
        CompletableFuture<Optional<String>> slow =
                texts.get("k", CallOptions.DEFAULT.withTimeout(Duration.ofSeconds(30)));
        FakeCluster.await(() -> owner.held() == 1);
        // It answers others.
        texts.get("other").join();
        clock.advance(calm, Duration.ofMillis(1500));
        owner.serveHeld();

        assertThat(slow.join()).isEmpty();
        assertThat(other.received(ClientRequest.Get.class)).isEmpty();
    }

    // The client's own bounds.

    @Test
    void aCallOverTheBoundIsRefusedAtOnceWithoutEffect() {
        MurmurClient small = clock.client(builder -> builder.maxInFlight(1));
        Cache<String, String> texts = FakeCluster.texts(small);
        owner.when(ClientRequest.Put.class, 1, owner.hold());

        CompletableFuture<Receipt> first = texts.put("a", "1");
        CompletableFuture<Receipt> second = texts.put("b", "2");

        assertThat(second).isCompletedExceptionally();
        assertThat(second.exceptionNow())
                .isInstanceOfSatisfying(
                        MurmurException.Overloaded.class,
                        overloaded -> assertThat(overloaded.effect()).isEqualTo(Effect.NONE));
        FakeCluster.await(() -> owner.held() == 1);
        owner.serveHeld();
        first.join();
        texts.put("c", "3").join();
        assertThat(owner.cells()).containsOnlyKeys(Key.of("texts", "a"), Key.of("texts", "c"));
    }
}
