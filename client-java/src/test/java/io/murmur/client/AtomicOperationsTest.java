package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.murmur.client.MurmurException.Effect;
import io.murmur.client.internal.connection.SimulatedClock;
import io.murmur.client.internal.result.DefaultConditionalResult;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Failure;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests atomic operations. n1 is the replica of all keys, and n2 is the failover target. */
@Timeout(60)
class AtomicOperationsTest {

    private static final RequestOptions SHORT_TTL = RequestOptions.defaults().ttl(Duration.ofSeconds(3));

    private final FakeCluster cluster = FakeCluster.of(2);
    private final FakeNode owner = cluster.node(1);
    private final FakeNode other = cluster.node(2);
    private final MurmurClient client;
    private final Cache<String, String> cache;

    AtomicOperationsTest() {
        cluster.assignOwners(1, owner);
        client = new SimulatedClock(cluster).client();
        cache = FakeCluster.texts(client);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static MurmurException failureOf(Runnable call) {
        return catchThrowableOfType(MurmurException.class, call::run);
    }

    private List<ClientRequest.AtomicUpdate> changes(FakeNode node) {
        return node.received(ClientRequest.AtomicUpdate.class);
    }

    @Test
    void notifiesObserverOfEachOperation() {
        List<String> events = new CopyOnWriteArrayList<>();
        Cache<String, String> observed = FakeCluster.texts(cluster.client(builder ->
                builder.observer((operation, name) -> failure -> events.add(operation + " " + name + " " + failure))));

        observed.put("k", "1");
        observed.compareAndSet("k", "1", "2");
        observed.getAll(List.of("k"));

        FakeCluster.await(() -> events.size() == 3);
        assertThat(events).containsExactly("put texts null", "compareAndSet texts null", "getAll texts null");
    }

    // Normal operation.

    @Test
    void putIfAbsentStoresOnlyFirstValue() {
        ConditionalResult<String> first = cache.putIfAbsent("k", "one");
        ConditionalResult<String> second = cache.putIfAbsent("k", "two");

        assertThat(first.applied()).isTrue();
        assertThat(first.currentValue()).isEmpty();
        assertThat(first.version()).isPresent();
        assertThat(second)
                .isEqualTo(
                        new DefaultConditionalResult<>(false, Optional.of("one"), first.version(), Optional.empty()));
    }

    @Test
    void replaceRequiresExistingValue() {
        assertThat(cache.replace("k", "one"))
                .isEqualTo(new DefaultConditionalResult<>(false, Optional.empty(), Optional.empty(), Optional.empty()));
        cache.put("k", "two");

        assertThat(cache.replace("k", "three").applied()).isTrue();
        assertThat(cache.get("k")).contains("three");
    }

    @Test
    void compareAndSetAndRemoveRequireExpectedValue() {
        cache.put("k", "one");

        assertThat(cache.compareAndSet("k", "other", "two").currentValue()).contains("one");
        assertThat(cache.compareAndSet("k", "one", "two").applied()).isTrue();
        assertThat(cache.compareAndDelete("k", "one").currentValue()).contains("two");
        assertThat(cache.compareAndDelete("k", "two").applied()).isTrue();
        assertThat(cache.get("k")).isEmpty();
    }

    @Test
    void equalKeysAndExpectedValuesMatchInAnyEncoding() {
        Codec<Object> codec = Codec.javaSerialization(getClass().getClassLoader());
        Cache<Object, Object> objects = client.cache("texts", codec, codec);
        objects.put(new TreeSet<>(Set.of("k")), new TreeSet<>(Set.of(1, 2)));

        assertThat(objects.compareAndSet(Set.of("k"), Set.of(1), "other").applied())
                .isFalse();
        assertThat(objects.compareAndSet(Set.of("k"), Set.of(1, 2), Set.of(3)).applied())
                .isTrue();
        assertThat(objects.compareAndDelete(Set.of("k"), new TreeSet<>(Set.of(3)))
                        .applied())
                .isTrue();
    }

    @Test
    void getAndPutAndGetAndRemoveReturnPreviousValue() {
        assertThat(cache.getAndPut("k", "one")).isEmpty();
        assertThat(cache.getAndPut("k", "two")).contains("one");
        assertThat(cache.getAndDelete("k")).contains("two");
        assertThat(cache.getAndDelete("k")).isEmpty();
    }

    @Test
    void storesCounterAsDecimalTextWithAnyCodec() {
        Cache<String, Integer> json = client.cache("texts", Codec.string(), Codec.json(Integer.class));
        Cache<String, Long> decimal = client.cache("texts", Codec.string(), Codec.decimal());

        assertThat(cache.increment("k", 5)).isEqualTo(5);
        assertThat(json.async().increment("k", -47).join()).isEqualTo(-42);

        assertThat(cache.get("k")).contains("-42");
        assertThat(json.async().get("k").join()).contains(-42);
        assertThat(decimal.async().get("k").join()).contains(-42L);
        assertThat(decimal.async().compareAndSet("k", -42L, 1L).join().applied())
                .isTrue();
    }

    @Test
    void sendsTtlWithEveryStoringOperation() {
        cache.putIfAbsent("k", "v", SHORT_TTL);
        cache.replace("k", "v", SHORT_TTL);
        cache.compareAndSet("k", "v", "1", SHORT_TTL);
        cache.getAndPut("k", "2", SHORT_TTL.noExpiry());
        cache.increment("k", 1, SHORT_TTL);
        cache.increment("k", 1);

        assertThat(changes(owner))
                .extracting(ClientRequest.AtomicUpdate::operation)
                .usingRecursiveFieldByFieldElementComparator()
                .containsExactly(
                        new AtomicOperation.PutIfAbsent(TypedValue.string(bytes("v")), 3000),
                        new AtomicOperation.Replace(TypedValue.string(bytes("v")), 3000),
                        new AtomicOperation.CompareAndSet(
                                TypedValue.string(bytes("v")), TypedValue.string(bytes("1")), 3000),
                        new AtomicOperation.GetAndPut(TypedValue.string(bytes("2")), ClientRequest.TTL_NONE),
                        new AtomicOperation.Increment(1, 3000),
                        new AtomicOperation.Increment(1, ClientRequest.TTL_CACHE_DEFAULT));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void returnsTraceOnlyWhenRequested() {
        RequestOptions traced = RequestOptions.defaults().traced();

        assertThat(cache.putIfAbsent("k", "v", traced).trace())
                .hasValueSatisfying(trace -> assertThat(trace.operation()).isEqualTo("change"));
        assertThat(cache.putIfAbsent("k", "v").trace()).isEmpty();
    }

    @Test
    void rejectsNonSerialLevelAndSloppyQuorum() {
        for (RequestOptions options : List.of(
                RequestOptions.defaults().consistency(ConsistencyLevel.ALL),
                RequestOptions.defaults().sloppyQuorum())) {
            assertThatThrownBy(() -> cache.increment("k", 1, options)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(changes(owner)).isEmpty();
        assertThat(cache.increment("k", 1, RequestOptions.defaults().consistency(ConsistencyLevel.SERIAL)))
                .isEqualTo(1);
    }

    @Test
    void rejectsOversizedCompareAndSet() {
        Cache<String, byte[]> large = client.cache("texts", Codec.string(), Codec.bytes());

        MurmurException failure = failureOf(() -> large.compareAndSet(
                "k", new byte[Cache.MAX_COMPARE_AND_SET_BYTES - (7 << 20)], new byte[(7 << 20) + 1]));

        assertThat(failure).isInstanceOf(InvalidRequestException.class).hasMessageContaining("two values");
        assertThat(large.compareAndSet("k", new byte[Cache.MAX_COMPARE_AND_SET_BYTES - (7 << 20)], new byte[7 << 20])
                        .applied())
                .isFalse();
    }

    // Failure handling.

    /** Returns one example of each atomic operation. */
    static Stream<Consumer<Cache<String, String>>> operations() {
        return Stream.of(
                cache -> cache.putIfAbsent("k", "v"),
                cache -> cache.replace("k", "v"),
                cache -> cache.compareAndSet("k", "old", "v"),
                cache -> cache.compareAndDelete("k", "old"),
                cache -> cache.getAndPut("k", "v"),
                cache -> cache.getAndDelete("k"),
                cache -> cache.increment("k", 1));
    }

    @ParameterizedTest
    @MethodSource("operations")
    void retriesOnAnotherNodeAfterConnectionLoss(Consumer<Cache<String, String>> operation) {
        owner.when(ClientRequest.AtomicUpdate.class, FakeNode.reset());

        operation.accept(cache);

        assertThat(changes(owner)).hasSize(1);
        assertThat(changes(other)).hasSize(1);
    }

    @Test
    void timeoutHasUnknownOutcome() {
        cluster.nodes().forEach(node -> node.when(ClientRequest.AtomicUpdate.class, FakeNode.silence()));

        MurmurException failure = failureOf(() -> cache.increment("k", 1));

        assertThat(failure).isInstanceOf(RequestTimeoutException.class);
        assertThat(failure.effect()).isEqualTo(Effect.UNKNOWN);
    }

    @ParameterizedTest
    @MethodSource("io.murmur.client.OutcomesTest#failures")
    void retriesFailuresExceptBadRequest(Failure failure, Class<? extends MurmurException> expectedType) {
        owner.when(ClientRequest.AtomicUpdate.class, owner.failure(failure));
        boolean mayBeSentAgain = !expectedType.equals(InvalidRequestException.class);

        MurmurException seen = failureOf(() -> cache.increment("k", 1));

        if (mayBeSentAgain) {
            assertThat(seen).isNull();
            assertThat(other.text(Key.of("texts", "k"))).isEqualTo("1");
        } else {
            assertThat(seen).isInstanceOf(expectedType);
            assertThat(seen.effect().name()).isEqualTo(failure.effect().name());
            assertThat(changes(other)).isEmpty();
        }
    }

    @Test
    void runsOnceOnAnotherNodeWhenReplicaIsDown() {
        owner.close();
        FakeCluster.await(() -> client.connectedNodeCount() == 1);

        assertThat(cache.increment("k", 3)).isEqualTo(3);
        assertThat(changes(other)).hasSize(1);
    }

    @Test
    void unexpectedReplyTypeHasUnknownOutcome() {
        owner.when(
                ClientRequest.AtomicUpdate.class,
                (request, peer) -> peer.reply(new ClientReply.One(
                        request.id(), 1, new ClientReply.Written(new Version(1, new NodeId(0, 1)), 2, 2, 0))));

        assertThat(failureOf(() -> cache.increment("k", 1)).effect()).isEqualTo(Effect.UNKNOWN);
    }
}
