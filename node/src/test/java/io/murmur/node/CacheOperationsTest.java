package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.murmur.client.Cache;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.model.TypedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the Java client's TTL, bulk deletion and compute operations against in-process nodes. */
@Timeout(120)
class CacheOperationsTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private MurmurClient client;
    private Cache<String, String> cache;

    @BeforeEach
    void connect() throws Exception {
        client = CLUSTER.get().client();
        cache = TestCluster.strings(client);
    }

    @AfterEach
    void close() {
        client.close();
    }

    private void assertTtl(String key, Duration expected) {
        assertThat(cache.ttl(key).remaining().orElseThrow()).isCloseTo(expected, Duration.ofMinutes(5));
    }

    @Test
    void readsSetsAndRemovesTtl() {
        assertThat(cache.expire("session", HOUR)).isFalse();
        assertThat(cache.getAndTouch("session", HOUR)).isEmpty();
        assertThat(cache.ttl("session").exists()).isFalse();
        String large = "v".repeat(1000);
        cache.put("session", large);

        assertThat(cache.expire("session", HOUR)).isTrue();
        assertTtl("session", HOUR);
        assertThat(cache.getAndTouch("session", DAY)).contains(large);
        assertTtl("session", DAY);
        assertThat(cache.persist("session")).isTrue();
        assertThat(cache.ttl("session").exists()).isTrue();
        assertThat(cache.ttl("session").remaining()).isEmpty();
    }

    @Test
    void atomicUpdatesKeepTheExpiryTimeUnlessATtlIsGiven() {
        List<Consumer<RequestOptions>> updates = List.of(
                options -> cache.replace("k", "v", options),
                options -> cache.compareAndSet("k", "v", "v", options),
                options -> cache.getAndPut("k", "v", options),
                options -> cache.compute("k", (key, old) -> "v", options),
                options -> cache.merge("k", "v", (old, given) -> given, options));
        for (Consumer<RequestOptions> update : updates) {
            cache.put("k", "v", HOUR);
            Instant expiresAt = cache.read("k").expiresAt().orElseThrow();

            update.accept(RequestOptions.defaults());
            assertThat(cache.read("k").expiresAt()).contains(expiresAt);
            update.accept(RequestOptions.defaults().ttl(DAY));
            assertTtl("k", DAY);
            update.accept(RequestOptions.defaults().defaultTtl());
            assertThat(cache.read("k").expiresAt()).isEmpty();
        }
    }

    @Test
    void loadLeaseIsNotAValueAndDoesNotPassOnItsTtl() {
        List<String> keys = List.of("loaded", "added", "merged", "swapped", "counted");
        Cache<String, TypedValue> raw = client.cache(
                cache.name(), Codec.string(), Codec.raw(TypedValue::kindCode, TypedValue::bytes, TypedValue::of));
        TypedValue lease = TypedValue.placeholder(TypedValue.Kind.LOAD_LEASE, new UUID(1, 2));
        keys.forEach(key -> raw.put(key, lease, HOUR));

        assertThat(cache.ttl("loaded").exists()).isFalse();
        assertThat(cache.replace("loaded", "2").applied()).isFalse();
        assertThat(cache.persist("loaded")).isFalse();

        raw.compareAndSet("loaded", lease, TypedValue.string(new byte[] {'1'}));
        cache.putIfAbsent("added", "1");
        cache.merge("merged", "1", String::concat);
        cache.getAndPut("swapped", "1");
        cache.increment("counted", 1);
        for (String key : keys) {
            assertThat(cache.get(key)).as(key).contains("1");
            assertThat(cache.ttl(key).remaining()).as(key).isEmpty();
        }
    }

    @Test
    void competingMergesLoseNoUpdate() {
        RequestOptions patient = RequestOptions.defaults().timeout(Duration.ofMinutes(1));
        // Separate cache objects do not queue their operations behind each other.
        List<CompletableFuture<Optional<Long>>> sums = IntStream.range(0, 20)
                .mapToObj(i -> client.cache(cache.name(), Codec.string(), Codec.decimal())
                        .async()
                        .merge("sum", 1L, Long::sum, patient))
                .toList();

        assertThat(sums).map(CompletableFuture::join).doesNotHaveDuplicates();
        assertThat(cache.get("sum")).contains("20");
    }

    @Test
    void deletesByPrefixAndByList() {
        List<String> others = List.of("user", "users:1", "xuser:1");
        List<String> all = Stream.concat(others.stream(), IntStream.range(0, 50).mapToObj(i -> "user:" + i))
                .toList();
        all.forEach(key -> cache.put(key, "v"));

        assertThat(cache.deleteByPrefix("user:")).isEqualTo(50);
        assertThat(cache.getAll(all).succeeded()).containsOnlyKeys(others);
        assertThat(cache.deleteAll(List.of("user", "user", "xuser:1", "absent")).succeeded())
                .containsOnlyKeys("user", "xuser:1", "absent");
        assertThat(cache.getAll(all).succeeded()).containsOnlyKeys("users:1");
    }

    @Test
    void levelAboveTheReplicaCountIsInvalid() {
        RequestOptions four = RequestOptions.defaults().consistency(ConsistencyLevel.replicas(4));

        assertThat(Arrays.asList(
                        catchThrowable(() -> cache.get("level", four)),
                        catchThrowable(() -> cache.put("level", "v", four.sloppyQuorum())),
                        catchThrowable(() -> cache.delete("level", four)),
                        catchThrowable(() -> cache.deleteByPrefix("level", four)),
                        cache.getAll(List.of("level"), four).failed().get("level"),
                        catchThrowable(() -> cache.deleteAll(List.of("level"), four))
                                .getCause()))
                .allSatisfy(failure -> assertThat(failure)
                        .isInstanceOf(InvalidRequestException.class)
                        .hasMessageContaining("needs 4 replicas, but the cache has only 3"));
        assertThat(cache.get("level", ConsistencyLevel.THREE)).isEmpty();
    }
}
