package io.murmur.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.protocol.ClientRequest;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the argument checks of every cache operation. Operations are found by reflection, so new ones are covered. */
@Timeout(60)
class ArgumentsTest {

    /** Each option, keyed by its text in a request. */
    private static final Map<String, UnaryOperator<RequestOptions>> OPTIONS = Map.of(
            "level=ALL", options -> options.consistency(ConsistencyLevel.ALL),
            "timeToLiveMillis=98765", options -> options.ttl(Duration.ofMillis(98_765)),
            "timeToLiveMillis=-1", RequestOptions::noExpiry,
            "timeToLiveMillis=0", RequestOptions::defaultTtl,
            "sloppy=true", RequestOptions::sloppyQuorum,
            "traced=true", RequestOptions::traced);

    private final FakeCluster cluster = FakeCluster.of(1);
    private final FakeNode node = cluster.node(1);
    private final Cache<String, String> cache = FakeCluster.texts(cluster.client());

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Returns all overloads of the methods that accept options. */
    private static List<Method> operations() {
        List<Method> all = Stream.of(Cache.class, AsyncCache.class)
                .flatMap(type -> Stream.of(type.getMethods()))
                .toList();
        List<String> names = all.stream()
                .filter(ArgumentsTest::hasOptions)
                .map(Method::getName)
                .toList();
        assertThat(names).contains("get", "compute", "keys");
        return all.stream().filter(method -> names.contains(method.getName())).toList();
    }

    private static boolean hasOptions(Method method) {
        return List.of(method.getParameterTypes()).contains(RequestOptions.class);
    }

    private static @Nullable Object[] arguments(Method method, UnaryOperator<RequestOptions> option) {
        boolean needsTtl = Set.of("expire", "getAndTouch").contains(method.getName());
        BiFunction<String, String, String> function = (first, second) -> "1";
        Map<Class<?>, Object> samples = Map.of(
                Object.class,
                "1",
                String.class,
                "1",
                long.class,
                1L,
                Duration.class,
                Duration.ofHours(1),
                ConsistencyLevel.class,
                ConsistencyLevel.ONE,
                Collection.class,
                List.of("1"),
                List.class,
                List.of("1"),
                Map.class,
                Map.of("1", "1"),
                BiFunction.class,
                function,
                RequestOptions.class,
                option.apply(
                        needsTtl ? RequestOptions.defaults().ttl(Duration.ofHours(1)) : RequestOptions.defaults()));
        return Stream.of(method.getParameterTypes())
                .map(type -> requireNonNull(samples.get(type), type.getName()))
                .toArray();
    }

    /** Runs an operation to its end, and returns the exception that the method itself threw, if any. */
    private @Nullable Throwable run(Method method, @Nullable Object[] arguments) throws IllegalAccessException {
        try {
            Object result = method.invoke(method.getDeclaringClass() == Cache.class ? cache : cache.async(), arguments);
            if (result instanceof CompletableFuture<?> future) {
                future.join();
            } else if (result instanceof Iterable<?> keys) {
                keys.forEach(key -> {});
            }
            return null;
        } catch (InvocationTargetException e) {
            return e.getCause();
        }
    }

    private List<String> requests() {
        return node.received(ClientRequest.class).stream()
                .filter(request -> !(request instanceof ClientRequest.GetRing))
                .map(Object::toString)
                .toList();
    }

    @Test
    void everyOptionIsEitherSentOrRejectedImmediately() throws Exception {
        for (Method method :
                operations().stream().filter(ArgumentsTest::hasOptions).toList()) {
            assertThat(run(method, arguments(method, options -> options)))
                    .as("%s", method)
                    .isNull();
            for (Map.Entry<String, UnaryOperator<RequestOptions>> option : OPTIONS.entrySet()) {
                int before = requests().size();
                Throwable thrown = run(method, arguments(method, option.getValue()));
                List<String> sent = requests().stream().skip(before).toList();

                if (thrown == null) {
                    assertThat(sent.toString()).as("%s", method).contains(option.getKey());
                } else {
                    assertThat(thrown)
                            .isInstanceOf(IllegalArgumentException.class)
                            .hasMessageContaining(method.getName());
                    assertThat(sent).as("%s", method).isEmpty();
                }
            }
        }
    }

    @Test
    void everyNullIsRejectedImmediatelyWithItsName() throws Exception {
        for (Method method : operations()) {
            for (int i = 0; i < method.getParameterCount(); i++) {
                for (Object invalid : withNulls(method.getParameterTypes()[i])) {
                    @Nullable Object[] arguments = arguments(method, options -> options);
                    arguments[i] = invalid;

                    assertThat(run(method, arguments))
                            .as("argument %d of %s", i, method)
                            .isInstanceOf(NullPointerException.class)
                            .hasMessageMatching("[a-z]+");
                }
            }
        }
        assertThat(requests()).isEmpty();
    }

    private static List<?> withNulls(Class<?> type) {
        if (type == Map.class) {
            return Arrays.asList(null, Collections.singletonMap(null, "1"), Collections.singletonMap("1", null));
        }
        if (type == Collection.class || type == List.class) {
            return Arrays.asList(null, Arrays.asList("1", null));
        }
        return type.isPrimitive() ? List.of() : Collections.singletonList(null);
    }

    @Test
    void rejectsArgumentsThatCanNeverSucceed() {
        AsyncCache<String, String> async = cache.async();
        RequestOptions sloppySerial =
                RequestOptions.defaults().consistency(ConsistencyLevel.SERIAL).sloppyQuorum();
        Cache<String, String> jsonKeys = cluster.client().cache("texts", Codec.json(String.class), Codec.string());

        assertRejected("ANY is for writes", () -> async.get("k", ConsistencyLevel.ANY));
        assertRejected("sloppy quorum", () -> async.put("k", "v", sloppySerial));
        assertRejected("at most 36,525 days", () -> async.put("k", "v", Duration.ofSeconds(Long.MAX_VALUE)));
        assertRejected("at most 36,525 days", () -> LoadingOptions.defaults().ttl(Duration.ofDays(36_526)));
        assertRejected("at most 36,525 days", () -> cache.near(1, Duration.ofSeconds(Long.MAX_VALUE)));
        assertRejected(
                "at most 36,525 days",
                () -> LoadingOptions.defaults().refreshAfterWrite(Duration.ofSeconds(Long.MAX_VALUE)));
        assertRejected("at least 1 ms", () -> async.expire("k", Duration.ZERO));
        assertRejected("needs a TTL", () -> async.expire("k", RequestOptions.defaults()));
        assertRejected("needs a TTL", () -> async.getAndTouch("k", RequestOptions.defaults()));
        assertRejected("use clear()", () -> async.deleteByPrefix(""));
        assertRejected("must not exceed", () -> async.deleteByPrefix("k".repeat(1 << 20)));
        assertRejected("does not support prefixes", () -> jsonKeys.deleteByPrefix("k"));
    }

    @Test
    @SuppressWarnings("NullAway")
    void namesTheCallbackThatReturnedNull() {
        CacheLoader<String, String> noValue = key -> null;
        AsyncCacheLoader<String, String> noFuture = key -> null;
        AsyncCacheLoader<String, String> noResult = key -> CompletableFuture.completedFuture(null);
        String message = "the loader returned null";

        assertThatThrownBy(() -> noValue.loadAll(Set.of("k"))).hasMessageContaining(message);
        assertThatThrownBy(() -> noFuture.loadAll(Set.of("k"))).hasMessageContaining(message);
        assertThatThrownBy(() -> noResult.loadAll(Set.of("k")).join()).hasMessageContaining(message);
        assertThatThrownBy(() -> CacheLoader.bulk(keys -> null).load("k")).hasMessageContaining(message);
        assertThatThrownBy(() -> AsyncCacheLoader.bulk(keys -> null).load("k")).hasMessageContaining(message);
        assertThatThrownBy(() -> cache.loading(noValue).tagged(key -> null).put("k", "v"))
                .hasMessageContaining("the tag function returned null");
    }

    private static void assertRejected(String message, Runnable operation) {
        assertThatIllegalArgumentException().isThrownBy(operation::run).withMessageContaining(message);
    }
}
