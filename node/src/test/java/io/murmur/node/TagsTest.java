package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.AsyncLoadingCache;
import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.LoadingCache;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MurmurClient;
import io.murmur.client.NearCache;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.TagGeneration;
import io.murmur.model.TypedValue;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.wire.TagEnvelope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests invalidation by tag through the Java client and the Redis protocol. */
@Timeout(120)
class TagsTest {

    private static final String TAG = "customer:42";
    private static final RequestOptions TAGGED = RequestOptions.defaults().tags("région", TAG);
    private static final Duration HOUR = Duration.ofHours(1);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private String name;
    private MurmurClient client;
    private Cache<String, String> cache;
    private RespClient redis;

    @SuppressWarnings("NullAway.Init")
    TagsTest() {}

    @BeforeEach
    void connect() throws Exception {
        name = CLUSTER.newCache();
        client = CLUSTER.get().client();
        cache = client.cache(name, Codec.string(), Codec.string());
        redis = new RespClient(CLUSTER.get().node("b").respPort());
        redis.run("MURMUR CACHE " + name);
    }

    @AfterEach
    void close() throws Exception {
        redis.close();
        client.close();
    }

    /** Returns a key whose entry is invalidated but still stored. */
    private String invalidated() {
        cache.put("{k}", "1", TAGGED);
        cache.invalidateTag(TAG);
        return "{k}";
    }

    private void assertTagged(String key, String value) {
        assertThat(cache.get(key)).contains(value);
        assertThat(cache.read(key).tags()).containsExactlyInAnyOrder("région", TAG);
        cache.invalidateTag(TAG);
        assertThat(cache.get(key)).isEmpty();
    }

    @Test
    void invalidatesOnlyEarlierEntriesWithTheTag() {
        Map<String, String> many =
                IntStream.range(0, 150).boxed().collect(Collectors.toMap(i -> "{slot}" + i, i -> "v"));
        assertThat(cache.putAll(many, TAGGED).failed()).isEmpty();
        assertThat(cache.keys()).hasSize(many.size());
        cache.put("other", "v", RequestOptions.defaults().tags("région"));
        cache.put("overwritten", "v", TAGGED);
        cache.put("overwritten", "v");

        cache.invalidateTag(TAG);
        cache.put("later", "v", TAGGED);

        assertThat(cache.keys()).containsExactlyInAnyOrder("other", "overwritten", "later");
    }

    @Test
    void everyWriteStoresTags() {
        List<Consumer<String>> writes = List.of(
                key -> cache.put(key, "2", TAGGED.consistency(ConsistencyLevel.SERIAL)),
                key -> cache.replace(key, "2", TAGGED),
                key -> cache.compareAndSet(key, "1", "2", TAGGED),
                key -> cache.getAndPut(key, "2", TAGGED),
                key -> cache.increment(key, 1, TAGGED),
                key -> cache.merge(key, "2", (old, given) -> given, TAGGED));
        for (Consumer<String> write : writes) {
            cache.put("k", "1");
            write.accept("k");
            assertTagged("k", "2");
        }
        cache.putIfAbsent("k", "3", TAGGED);
        assertTagged("k", "3");
    }

    @Test
    void modificationsSeeThePlainValueAndKeepTags() throws Exception {
        cache.put("{k}", "1", TAGGED.ttl(HOUR));
        assertThat(cache.putIfAbsent("{k}", "0").currentValue()).contains("1");
        assertThat(cache.compareAndSet("{k}", "1", "2").applied()).isTrue();
        assertThat(cache.increment("{k}", 1)).isEqualTo(3);
        assertThat(cache.getAndTouch("{k}", HOUR)).contains("3");
        assertThat(redis.run("INCR {k}")).isEqualTo("4");
        assertThat(redis.run("PERSIST {k}")).isEqualTo("1");
        assertThat(redis.execute(
                        "EVAL", "redis.call('SET', KEYS[2], 1) return redis.call('INCR', KEYS[1])", "2", "{k}", "{k}2"))
                .isEqualTo("5");
        assertThat(redis.run("GET {k}")).isEqualTo("\"5\"");
        assertTagged("{k}", "5");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET k 2",
                "SET k 2 EXAT 4102444800",
                "CONFIG SET notify-keyspace-events EAn; SET k 2",
                "MSET k 2 other 2",
                "INCR k; SET k 1; INCR k",
                "INCR k; DEL k; INCRBY k 2",
                "MULTI; SET k 1; INCR k; EXEC",
                "MULTI; SET k 1; INCR k; INCR other; EXEC",
                "MULTI; DEL k; INCRBY k 2; INCR other; EXEC",
                "EVAL redis.call('SET','k',2) 1 k",
                "EVAL redis.call('SET','k',2) 0"
            })
    void replacementDropsTagsWhereverItRuns(String pipeline) throws Exception {
        cache.put("k", "1", TAGGED);
        String[] commands = pipeline.split("; ");
        for (String command : commands) {
            redis.send(command.split(" "));
        }
        for (int index = 0; index < commands.length; index++) {
            redis.receive();
        }

        cache.invalidateTag(TAG);
        assertThat(cache.get("k")).contains("2");
    }

    @Test
    void everyOperationTreatsInvalidatedEntryAsAbsent() {
        assertThat(cache.get(invalidated(), ConsistencyLevel.SERIAL)).isEmpty();
        assertThat(cache.get(invalidated(), ConsistencyLevel.ALL)).isEmpty();
        assertThat(cache.getAll(List.of(invalidated())).succeeded()).isEmpty();
        assertThat(cache.replace(invalidated(), "2").applied()).isFalse();
        assertThat(cache.compareAndSet(invalidated(), "1", "2").applied()).isFalse();
        assertThat(cache.compareAndDelete(invalidated(), "1").applied()).isFalse();
        assertThat(cache.getAndPut(invalidated(), "2")).isEmpty();
        assertThat(cache.getAndDelete(invalidated())).isEmpty();
        assertThat(cache.getAndTouch(invalidated(), HOUR)).isEmpty();
        assertThat(cache.increment(invalidated(), 5)).isEqualTo(5);
        cache.merge(invalidated(), "2", String::concat);
        assertThat(cache.get("{k}")).contains("2");
        assertThat(cache.putIfAbsent(invalidated(), "3").applied()).isTrue();
        assertThat(cache.get("{k}")).contains("3");
    }

    @Test
    void redisCommandsTreatInvalidatedEntryAsAbsent() throws Exception {
        for (String command : List.of("GET %s", "GETDEL %s", "DUMP %s")) {
            assertThat(redis.run(command.formatted(invalidated()))).as(command).isEqualTo("nil");
        }
        for (String command : List.of("EXISTS %s", "DEL %s", "EXPIRE %s 100", "COPY %s {k}2")) {
            assertThat(redis.run(command.formatted(invalidated()))).as(command).isEqualTo("0");
        }
        assertThat(redis.execute("EVAL", "return redis.call('MGET', KEYS[1], KEYS[2])", "2", invalidated(), "{k}2"))
                .isEqualTo("[nil, nil]");
        invalidated();
        assertThat(redis.run("KEYS *")).isEqualTo("[]");
    }

    @Test
    void invalidationAbortsWatchingTransaction() throws Exception {
        cache.put("k", "1", TAGGED);
        redis.run("WATCH k");
        cache.invalidateTag(TAG);
        redis.run("MULTI");
        redis.run("SET k 2");
        redis.run("EXEC");
        assertThat(cache.get("k")).isEmpty();
    }

    @Test
    void invalidationNotifiesTrackingRedisClient() throws Exception {
        redis.run("HELLO 3");
        redis.run("CLIENT TRACKING ON");
        // The tag has no record, as after an eviction.
        cache.invalidateTag(TAG);
        assertThat(redis.receive()).isEqualTo(">[\"invalidate\", nil]");
    }

    @Test
    void changeFeedDeliversOnlyValidEntries() {
        invalidated();
        cache.put("valid", "2", TAGGED);
        List<String> puts = new ArrayList<>();
        try (ChangeFeed<String, String> feed = cache.changesAfter(ChangeFeed.START)) {
            while (puts.isEmpty() || ChangePosition.parse(feed.position()).isScanning()) {
                for (ChangeEvent<String, String> event : feed.poll(Duration.ofMillis(20))) {
                    if (event instanceof ChangeEvent.Put<String, String> put) {
                        assertThat(put.tags()).contains(TAG);
                        puts.add(put.value());
                    }
                }
            }
        }
        assertThat(puts).containsOnly("2");
    }

    @Test
    void invalidationDuringLoadLeavesNothingCached() {
        AtomicInteger loads = new AtomicInteger();
        LoadingCache<String, String> loading = cache.loading(key -> {
                    if (loads.incrementAndGet() == 1) {
                        cache.invalidateTag(TAG);
                    }
                    return Optional.of("load " + loads);
                })
                .tagged(key -> Set.of("customer:" + key));

        assertThat(loading.get("42")).contains("load 1");
        assertThat(loading.get("42")).contains("load 2");
        assertThat(loading.get("42")).contains("load 2");
        loading.invalidateTag(TAG);
        assertThat(loading.get("42")).contains("load 3");
        loading.put("42", "written");
        loading.invalidateTag(TAG);
        assertThat(loading.get("42")).contains("load 4");
    }

    @Test
    void invalidationRemovesCachedMiss() {
        AtomicInteger loads = new AtomicInteger();
        AsyncLoadingCache<String, String> loading = cache.async()
                .loading(
                        key -> CompletableFuture.completedFuture(
                                loads.incrementAndGet() == 1 ? Optional.empty() : Optional.of("v")),
                        LoadingOptions.defaults().cacheMissesFor(HOUR))
                .tagged(key -> Set.of(TAG));

        assertThat(loading.get("k").join()).isEmpty();
        assertThat(loading.get("k").join()).isEmpty();
        loading.invalidateTag(TAG).join();
        assertThat(loading.get("k").join()).contains("v");
    }

    @Test
    void invalidationIsPushedToNearCache() throws Exception {
        NearCache<String, String> near = cache.near(1 << 20, HOUR);
        cache.put("k", "1", TAGGED);
        Await.until("changes are pushed", () -> {
            boolean isDropped = near.stats().invalidationCount() > 0;
            near.get("probe");
            cache.put("probe", "v");
            return isDropped;
        });
        assertThat(near.get("k")).contains("1");

        cache.invalidateTag(TAG);

        Await.until("the copy is dropped", () -> near.get("k").isEmpty());
    }

    @Test
    void nearCacheSeesItsOwnInvalidationImmediately() {
        NearCache<String, String> near = cache.loading(key -> Optional.of("loaded"))
                .tagged(key -> Set.of(TAG))
                .near(1 << 20, HOUR);
        near.put("k", "written");
        near.invalidateTag(TAG);
        assertThat(near.get("k")).contains("loaded");
    }

    @Test
    void rejectsEnvelopeFromClientAndTagsOnCollection() {
        TypedValue envelope = TagEnvelope.wrap(TypedValue.string(new byte[1]), List.of(new TagGeneration(TAG, 1)));
        Cache<String, TypedValue> raw =
                client.cache(name, Codec.string(), Codec.raw(TypedValue::kindCode, TypedValue::bytes, TypedValue::of));

        assertThatThrownBy(() -> raw.put("k", envelope)).hasMessageContaining("only nodes may write");
        assertThatThrownBy(() -> raw.putIfAbsent("k", envelope, TAGGED)).hasMessageContaining("only nodes may write");
        TypedValue collection = new TypedValue(TypedValue.Kind.LIST, new byte[0]);
        assertThatThrownBy(() -> raw.put("k", collection, TAGGED)).hasMessageContaining("cannot have tags");
    }

    @Test
    void writeFailsIfItsTagsCannotBeAcquired() {
        Cache<String, String> missing = client.cache("missing", Codec.string(), Codec.string());
        assertThatThrownBy(() -> missing.put("k", "v", TAGGED)).isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> missing.putAll(Map.of("k", "v"), TAGGED))
                .hasCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void rejectsInvalidTagsImmediately() {
        for (String tag : List.of("", "é".repeat(128), String.valueOf(Character.MIN_SURROGATE))) {
            assertThatThrownBy(() -> TAGGED.tags(tag)).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> cache.async().invalidateTag(tag)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> TAGGED.tags("abcdefghijklmnopq".split("", 17))).hasMessageContaining("at most 16");
        assertThatThrownBy(() -> cache.get("k", TAGGED)).hasMessageContaining("a tag does not apply to get");
    }
}
