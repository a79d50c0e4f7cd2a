package io.murmur.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.internal.DefaultMurmurClient;
import io.murmur.client.internal.connection.SimulatedClock;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests conflicts and failures between the requests of one operation. */
@Timeout(60)
class MultiRequestOperationsTest {

    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);
    private final SimulatedClock clock = new SimulatedClock(cluster);
    private final DefaultMurmurClient client = clock.client();
    private final Cache<String, String> cache = FakeCluster.texts(client);
    private final AtomicInteger runs = new AtomicInteger();

    @AfterEach
    void close() {
        cluster.close();
    }

    private static FakeNode.Reaction reply(ClientReply.Result result) {
        return (request, peer) -> peer.reply(new ClientReply.One(request.id(), 1, result));
    }

    @Test
    void computeRunsAgainOnTheCallingThreadAfterAConflict() {
        List<Thread> threads = new ArrayList<>();

        Optional<String> result = cache.compute("k", (key, old) -> {
            threads.add(Thread.currentThread());
            if (threads.size() < 3) {
                cache.put(key, "other" + threads.size());
            }
            return old + "!";
        });

        assertThat(result).contains("other2!").isEqualTo(cache.get("k"));
        assertThat(threads).hasSize(3).containsOnly(Thread.currentThread());
    }

    @Test
    void nullResultDeletesTheKey() {
        assertThat(cache.merge("k", "v", (old, given) -> null)).contains("v");
        assertThat(cache.merge("k", "v", (old, given) -> null)).isEmpty();
        assertThat(cache.get("k")).isEmpty();
        assertThat(cache.compute("k", (key, old) -> null)).isEmpty();
    }

    @Test
    void functionsExceptionIsNotWrapped() {
        RuntimeException failure = new IllegalStateException("invalid");
        BiFunction<String, @Nullable String, String> failing = (key, old) -> {
            throw failure;
        };

        assertThatThrownBy(() -> cache.compute("k", failing)).isSameAs(failure);
        assertThat(cache.async()
                        .compute("k", failing)
                        .handle((value, thrown) -> thrown)
                        .join())
                .isSameAs(failure);
        assertThat(node.received(ClientRequest.AtomicUpdate.class)).isEmpty();
    }

    @Test
    void computeExpectsTheStoredBytes() {
        Codec<String> unstable = Codec.of(
                text -> Codec.string().encode(runs.incrementAndGet() + text),
                bytes -> Codec.string().decode(bytes).substring(1));
        Cache<String, String> salted = client.cache("texts", Codec.string(), unstable);
        Cache<String, byte[]> arrays = client.cache("texts", Codec.string(), Codec.bytes());
        salted.put("k", "a");

        salted.merge("k", "b", String::concat);
        arrays.compute("k", (key, bytes) -> {
            requireNonNull(bytes)[1] = 'A';
            return bytes;
        });

        assertThat(salted.get("k")).contains("Ab");
        assertThat(node.received(ClientRequest.AtomicUpdate.class)).hasSize(2);
    }

    @Test
    void waitingMergesShareOneWrite() {
        node.when(ClientRequest.Get.class, 1, node.hold());
        List<CompletableFuture<Optional<String>>> merges = IntStream.range(0, 50)
                .mapToObj(_ -> cache.async().merge("k", "x", String::concat))
                .toList();
        serveHeld();

        assertThat(merges)
                .map(merge -> merge.join().orElseThrow().length())
                .containsExactlyElementsOf(IntStream.rangeClosed(1, 50).boxed().toList());
        assertThat(node.received(ClientRequest.AtomicUpdate.class)).hasSize(2);
    }

    private void serveHeld() {
        FakeCluster.await(() -> node.held() == 1);
        node.serveHeld();
    }

    @Test
    void exceptionThatDependsOnAConflictingWriteIsNotReported() {
        node.when(ClientRequest.Get.class, 1, node.hold());
        node.when(ClientRequest.AtomicUpdate.class, 1, (request, peer) -> {
            node.cells()
                    .put(Key.of("texts", "k"), new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(new byte[] {'o'
                    })));
            node.serve(request, peer);
        });
        CompletableFuture<?> first = cache.async().compute("k", (_, _) -> null);
        CompletableFuture<?> second = cache.async().merge("k", "x", String::concat);
        CompletableFuture<Optional<String>> third = cache.async().compute("k", (_, value) -> {
            if ("x".equals(value)) {
                throw new IllegalStateException("saw a value that was never stored");
            }
            return value + "!";
        });
        serveHeld();

        assertThat(third.join()).contains("ox!");
        assertThat(List.of(first, second)).allMatch(future -> future.state() == Future.State.SUCCESS);
    }

    @Test
    void valueThatIsRemovedAndStoredAgainGetsItsOwnWrite() {
        node.when(ClientRequest.Get.class, 1, node.hold());
        List<CompletableFuture<Optional<String>>> updates = List.of(
                cache.async().compute("k", (_, _) -> "old"),
                cache.async().compute("k", (_, _) -> null),
                cache.async().compute("k", (_, _) -> "new"));
        serveHeld();
        updates.forEach(CompletableFuture::join);

        assertThat(node.received(ClientRequest.AtomicUpdate.class))
                .map(update -> update.operation().getClass().getSimpleName())
                .containsExactly("PutIfAbsent", "CompareAndRemove", "PutIfAbsent");
    }

    @Test
    void rejectedWriteFailsOnlyItsCause() {
        node.when(ClientRequest.Get.class, 1, node.hold());
        cache.async().compute("k", (_, _) -> "first");
        CompletableFuture<Optional<String>> small = cache.async().merge("k", "!", String::concat);
        CompletableFuture<?> large = cache.async().compute("k", (_, _) -> "large");
        node.when(ClientRequest.AtomicUpdate.class, (request, peer) -> {
            boolean isLarge =
                    ((ClientRequest.AtomicUpdate) request).operation() instanceof AtomicOperation.CompareAndSet set
                            && set.value().bytes()[0] == 'l';
            (isLarge ? node.failure(new Failure.BadRequest("too large")) : (FakeNode.Reaction) node::serve)
                    .handle(request, peer);
        });
        serveHeld();

        assertThatThrownBy(large::join).hasCauseInstanceOf(InvalidRequestException.class);
        assertThat(small.join()).contains("first!").isEqualTo(cache.get("k"));
    }

    @Test
    void timeoutCoversAllAttemptsOfCompute() {
        node.when(ClientRequest.AtomicUpdate.class, reply(new ClientReply.Changed(false, null, null)));

        MurmurException failure = catchThrowableOfType(
                RequestTimeoutException.class,
                () -> cache.compute(
                        "k",
                        (key, old) -> {
                            clock.advance(client, Duration.ofMillis(400));
                            return "v";
                        },
                        RequestOptions.defaults().timeout(Duration.ofSeconds(1))));

        assertThat(failure).hasMessageContaining("other writers: 2");
        assertThat(failure.effect()).isEqualTo(Effect.NONE);
    }

    @Test
    void computeStartsNoAttemptThatLeavesNoTimeToWrite() {
        node.when(ClientRequest.AtomicUpdate.class, reply(new ClientReply.Changed(false, null, null)));
        BiFunction<String, @Nullable String, String> slow = (key, old) -> {
            clock.advance(client, Duration.ofMillis(890));
            return "v" + runs.incrementAndGet();
        };

        assertThatThrownBy(
                        () -> cache.compute("k", slow, RequestOptions.defaults().timeout(Duration.ofSeconds(1))))
                .isInstanceOf(RequestTimeoutException.class);
        assertThat(runs).hasValue(1);
    }

    @Test
    void computeDoesNotRunAgainAfterAnUnknownOutcome() {
        node.when(ClientRequest.AtomicUpdate.class, node.failure(new Failure.CacheFull("texts")));
        node.when(ClientRequest.AtomicUpdate.class, 1, node.failure(new Failure.Timeout(1, 2, Failure.Effect.UNKNOWN)));

        MurmurException failure = catchThrowableOfType(
                MurmurException.class, () -> cache.compute("k", (key, old) -> "v" + runs.incrementAndGet()));

        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(runs).hasValue(1);
    }

    @Test
    void getAndTouchStartsANewOperationIfARetryOmitsTheValue() {
        cache.put("k", "v");
        node.when(ClientRequest.AtomicUpdate.class, 1, reply(new ClientReply.Changed(true, null, null)));

        assertThat(cache.getAndTouch("k", Duration.ofHours(1))).contains("v");
        assertThat(node.received(ClientRequest.AtomicUpdate.class))
                .map(change -> requireNonNull(change.origin()).version())
                .hasSize(2)
                .doesNotHaveDuplicates();
    }

    @Test
    void refreshRestartsTheCachesDefaultTtl() {
        cache.put("k", "old", Duration.ofHours(1));
        // The fake node's versions date from 1970, so every value is due for a refresh.
        LoadingOptions refreshing = LoadingOptions.defaults().refreshAfterWrite(Duration.ofHours(1));

        cache.loading(key -> Optional.of("new"), refreshing).get("k");

        FakeCluster.await(() -> cache.get("k").equals(Optional.of("new")));
        assertThat(node.received(ClientRequest.AtomicUpdate.class))
                .map(ClientRequest.AtomicUpdate::operation)
                .anyMatch(operation -> operation instanceof AtomicOperation.CompareAndSet update
                        && update.timeToLiveMillis() == ClientRequest.TTL_CACHE_DEFAULT);
    }

    @Test
    void failedPrefixDeletionReportsWhetherKeysMayBeDeleted() {
        List<Key> page = IntStream.rangeClosed(0, ClientRequest.MAX_BATCH)
                .mapToObj(i -> Key.of("texts", "k" + i))
                .toList();
        node.when(ClientRequest.GetKeys.class, node.failure(new Failure.Forbidden("revoked")));
        assertThat(effectOfPrefixDeletion()).isEqualTo(Effect.NONE);

        node.when(ClientRequest.GetKeys.class, 1, reply(new ClientReply.Keys(page, 1, null)));
        assertThat(effectOfPrefixDeletion()).isEqualTo(Effect.UNKNOWN);
        assertThat(node.received(ClientRequest.DeleteAll.class))
                .flatMap(ClientRequest.DeleteAll::keys)
                .isEqualTo(page);
    }

    private Effect effectOfPrefixDeletion() {
        return catchThrowableOfType(UnauthorizedException.class, () -> cache.deleteByPrefix("k"))
                .effect();
    }
}
