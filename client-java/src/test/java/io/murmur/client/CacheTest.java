package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.internal.result.DefaultReadResult;
import io.murmur.model.Consistency;
import io.murmur.model.Key;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.core.JacksonException;

@Timeout(60)
class CacheTest {

    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);
    private final MurmurClient client = cluster.client();
    private final Cache<String, String> cache = FakeCluster.texts(client);

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void getReturnsStoredValue() {
        cache.put("greeting", "hello");

        assertThat(cache.get("greeting")).contains("hello");
    }

    @Test
    void getReturnsEmptyForAbsentKey() {
        assertThat(cache.get("nothing")).isEmpty();
        assertThat(cache.read("nothing"))
                .isEqualTo(new DefaultReadResult<>(
                        Optional.empty(), Optional.empty(), Optional.empty(), Set.of(), Optional.empty()));
    }

    @Test
    void getReturnsEmptyAfterDelete() {
        cache.put("greeting", "hello");
        cache.delete("greeting");

        assertThat(cache.get("greeting")).isEmpty();
    }

    @Test
    void clearAffectsOnlyItsOwnCache() {
        Cache<String, String> other = client.cache("other", Codec.string(), Codec.string());
        cache.put("greeting", "hello");
        other.put("greeting", "hello");

        WriteResult result = cache.clear();

        assertThat(result.receivedAcks()).isEqualTo(2);
        assertThat(cache.get("greeting")).isEmpty();
        assertThat(other.get("greeting")).contains("hello");
        assertThatThrownBy(() -> cache.clear(RequestOptions.defaults().noExpiry()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("does not apply to clear");
    }

    @Test
    void resultReportsAcknowledgementsAndVersion() {
        WriteResult result = cache.put("greeting", "hello");

        assertThat(result.receivedAcks()).isEqualTo(2);
        assertThat(result.requiredAcks()).isEqualTo(2);
        assertThat(cache.read("greeting").version()).contains(result.version());
    }

    @Test
    void readReportsExpiryTime() {
        Instant before = Instant.now();
        cache.put("greeting", "hello", Duration.ofMinutes(1));

        assertThat(cache.read("greeting").expiresAt())
                .hasValueSatisfying(at -> assertThat(at)
                        .isBetween(
                                before.plus(Duration.ofSeconds(59)),
                                Instant.now().plus(Duration.ofSeconds(61))));
    }

    @Test
    void sendsLevelAndTtlWithRequest() {
        RequestOptions options =
                RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM).ttl(Duration.ofSeconds(3));

        cache.put("k", "v", options);
        cache.put("k", "v", options.noExpiry());
        cache.put("k", "v");
        cache.get("k", ConsistencyLevel.replicas(2));
        cache.delete("k", RequestOptions.defaults().consistency(ConsistencyLevel.ALL));

        assertThat(node.received(ClientRequest.Put.class))
                .extracting(ClientRequest.Put::level)
                .containsExactly(Consistency.QUORUM, Consistency.QUORUM, null);
        assertThat(node.received(ClientRequest.Put.class))
                .extracting(ClientRequest.Put::timeToLiveMillis)
                .containsExactly(3000L, ClientRequest.TTL_NONE, ClientRequest.TTL_CACHE_DEFAULT);
        assertThat(node.received(ClientRequest.Get.class))
                .extracting(ClientRequest.Get::level)
                .containsExactly(new Consistency.Count(2));
        assertThat(node.received(ClientRequest.Delete.class))
                .extracting(ClientRequest.Delete::level)
                .containsExactly(Consistency.ALL);
    }

    @Test
    void sloppyWriteReportsFallbackAcknowledgements() {
        RequestOptions options =
                RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM).sloppyQuorum();

        WriteResult sloppy = cache.put("k", "v", options);
        WriteResult strict = cache.put("k", "v");
        cache.delete("k", options);

        assertThat(sloppy.hintedAcks()).isEqualTo(1);
        assertThat(strict.hintedAcks()).isZero();
        assertThat(node.received(ClientRequest.Put.class))
                .extracting(ClientRequest.Put::sloppy)
                .containsExactly(true, false);
        assertThat(node.received(ClientRequest.Delete.class))
                .extracting(ClientRequest.Delete::sloppy)
                .containsExactly(true);
    }

    @Test
    void returnsTraceOnlyWhenRequested() {
        RequestOptions traced = RequestOptions.defaults()
                .consistency(ConsistencyLevel.QUORUM)
                .traced()
                .timeout(Duration.ofSeconds(5));

        assertThat(cache.put("k", "v", traced).trace())
                .map(RequestTrace::operation)
                .contains("put");
        assertThat(cache.read("k", traced).trace()).map(RequestTrace::operation).contains("get");
        assertThat(cache.delete("k", traced).trace())
                .map(RequestTrace::operation)
                .contains("delete");
        assertThat(cache.put("k", "v", RequestOptions.defaults()).trace()).isEmpty();
        assertThat(cache.read("k").trace()).isEmpty();
        assertThat(cache.delete("k").trace()).isEmpty();
    }

    @Test
    void attachesTraceToFailure() {
        node.when(ClientRequest.Put.class, node.failure(new Failure.BadRequest("no")));
        RequestOptions traced = RequestOptions.defaults().traced();

        MurmurException failure = catchThrowableOfType(MurmurException.class, () -> cache.put("k", "v", traced));
        MurmurException untraced = catchThrowableOfType(MurmurException.class, () -> cache.put("k", "v"));

        assertThat(failure.trace()).map(RequestTrace::operation).contains("put");
        assertThat(untraced.trace()).isEmpty();
    }

    @Test
    void encodesKeysAndValuesWithCodecs() {
        record Bird(String name, int wings) {}
        Cache<byte[], Bird> birds = client.cache("birds", Codec.bytes(), Codec.json(Bird.class));
        byte[] key = {0, -1, 7};

        birds.put(key, new Bird("starling", 2));

        assertThat(birds.get(key.clone())).contains(new Bird("starling", 2));
        assertThat(node.text(new Key("birds", key))).isEqualTo("{\"name\":\"starling\",\"wings\":2}");
    }

    @Test
    void textIsStoredInUtf8() {
        cache.put("klíč", "ptáček 🐦");

        assertThat(node.text(Key.of("texts", "klíč"))).isEqualTo("ptáček 🐦");
        assertThat(cache.get("klíč")).contains("ptáček 🐦");
    }

    @Test
    void rejectsOversizedKeyWithoutSending() {
        CompletableFuture<WriteResult> put = FakeCluster.texts(client).async().put("k".repeat((64 << 10) + 1), "v");

        assertBadRequest(put, "a key has at most 64 KiB");
        assertThat(node.received(ClientRequest.Put.class)).isEmpty();
    }

    @Test
    void rejectsOversizedValueWithoutSending() {
        CompletableFuture<WriteResult> put = FakeCluster.texts(client).async().put("k", "v".repeat((8 << 20) + 1));

        assertBadRequest(put, "a value must not exceed 8 MiB");
        assertThat(node.received(ClientRequest.Put.class)).isEmpty();
    }

    @Test
    void storesValueOfMaximumSize() {
        String longest = "v".repeat(8 << 20);

        cache.put("k", longest);

        assertThat(cache.get("k")).contains(longest);
    }

    @Test
    void encodingErrorFailsFuture() {
        Cache<String, Object> objects = client.cache("objects", Codec.string(), Codec.json(Object.class));

        CompletableFuture<WriteResult> put = objects.async().put("k", new Object());

        assertBadRequest(put, "cannot encode the value: cannot serialize to JSON");
        assertThat(put.exceptionNow()).hasRootCauseInstanceOf(JacksonException.class);
    }

    @Test
    void decodingErrorFailsFuture() {
        cache.put("k", "{not json");
        CompletableFuture<Optional<Integer>> get = client.cache("texts", Codec.string(), Codec.json(Integer.class))
                .async()
                .get("k");

        assertBadRequest(
                get,
                "cannot decode a string of 9 B at key 'k' of cache 'texts': cannot parse the JSON as java.lang.Integer");
    }

    @Test
    void futureFailsWithUnwrappedException() {
        cache.put("k", "{not json");
        Cache<String, Integer> numbers = client.cache("texts", Codec.string(), Codec.json(Integer.class));

        assertThat(failureSeenBy(numbers.async().get("k"))).isInstanceOf(InvalidRequestException.class);
        assertThat(failureSeenBy(numbers.async().get("k".repeat(1 << 17)))).isInstanceOf(InvalidRequestException.class);
    }

    private static Throwable failureSeenBy(CompletableFuture<?> call) {
        CompletableFuture<Throwable> seen = new CompletableFuture<>();
        call.whenComplete((value, failure) -> seen.complete(failure));
        return seen.join();
    }

    @Test
    void blockingFailureIncludesCallerStackTrace() {
        MurmurException failure = catchThrowableOfType(MurmurException.class, () -> cache.get("k".repeat(1 << 17)));

        assertThat(failure.getSuppressed()).hasSize(1);
        assertThat(failure.getSuppressed()[0].getStackTrace())
                .anyMatch(frame -> frame.getMethodName().contains("blockingFailureIncludesCallerStackTrace"));
    }

    @Test
    void rejectsBlockingCallOnEventLoop() {
        node.when(ClientRequest.Get.class, node.hold());
        CompletableFuture<WriteResult> chained =
                FakeCluster.texts(client).async().get("k").thenApply(value -> cache.put("k", "v"));
        FakeCluster.await(() -> node.held() == 1);
        node.serveHeld();

        assertThatThrownBy(chained::join)
                .hasCauseInstanceOf(IllegalStateException.class)
                .hasMessageContaining("would deadlock");
        assertThat(node.received(ClientRequest.Put.class)).isEmpty();
    }

    @Test
    void chainedOperationsRunInOrder() {
        Cache<String, String> texts = FakeCluster.texts(client);

        Optional<String> found = texts.async()
                .put("a", "1")
                .thenCompose(done -> texts.async().get("a"))
                .thenCompose(value -> texts.async().put("b", value.orElseThrow() + "2"))
                .thenCompose(done -> texts.async().get("b"))
                .join();

        assertThat(found).contains("12");
    }

    @Test
    void rejectsInvalidCacheName() {
        assertThatThrownBy(() -> client.cache("no spaces", Codec.string(), Codec.string()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'no spaces'");
    }

    private static void assertBadRequest(CompletableFuture<?> call, String detail) {
        assertThatThrownBy(call::join)
                .cause()
                .isInstanceOfSatisfying(
                        InvalidRequestException.class,
                        bad -> assertThat(bad.effect()).isEqualTo(Effect.NONE))
                .hasMessageContaining(detail);
    }
}
