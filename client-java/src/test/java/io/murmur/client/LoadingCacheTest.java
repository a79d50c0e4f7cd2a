package io.murmur.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.murmur.client.internal.codec.RawCodec;
import io.murmur.model.Cell;
import io.murmur.model.Key;
import io.murmur.model.TypedValue;
import io.murmur.model.Version;
import io.murmur.protocol.AtomicOperation;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.feed.ConsumerStateEntry;
import java.io.IOException;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a loading cache calls its loader, and which results it caches. */
@Timeout(60)
class LoadingCacheTest {

    private static final LoadingOptions LONG_TTL = LoadingOptions.defaults().ttl(Duration.ofMinutes(10));

    private final FakeCluster cluster = FakeCluster.of(1);
    private final Cache<String, String> cache = FakeCluster.texts(cluster.client());
    private final AtomicInteger loads = new AtomicInteger();
    private final LoadingCache<String, String> loading = cache.loading(this::load);

    @AfterEach
    void close() {
        cluster.close();
    }

    private Optional<String> load(String key) {
        return Optional.of(key + loads.incrementAndGet());
    }

    private static <T> CompletableFuture<T> inBackground(java.util.function.Supplier<T> call) {
        return CompletableFuture.supplyAsync(call, task -> new Thread(task, "caller").start());
    }

    /** Returns whether a caller that missed has no step left to run, which implies that it has joined a load. */
    static boolean isWaitingForLoad(Thread caller) {
        List<StackTraceElement> frames = List.of(caller.getStackTrace());
        return frames.stream().map(StackTraceElement::getMethodName).toList().containsAll(List.of("take", "park"))
                && frames.stream().noneMatch(frame -> frame.getClassName().endsWith(".DefaultCache"));
    }

    private long leases() {
        return cluster.node(1).received(ClientRequest.AtomicUpdate.class).stream()
                .filter(change -> change.operation() instanceof AtomicOperation.PutIfAbsent)
                .count();
    }

    @Test
    void loadsMissOnceAndCachesIt() {
        assertThat(loading.get("k")).contains("k1");
        assertThat(loading.get("k")).contains("k1");
        assertThat(cache.get("k")).contains("k1");
    }

    @Test
    void allClientsShareOneLoad() {
        CountDownLatch mayLoad = new CountDownLatch(1);
        CacheLoader<String, String> slow = key -> {
            mayLoad.await();
            return load(key);
        };
        List<CompletableFuture<Optional<String>>> calls = new ArrayList<>();
        for (int client = 0; client < 3; client++) {
            LoadingCache<String, String> one =
                    FakeCluster.texts(cluster.client()).loading(slow);
            for (int caller = 0; caller < 10; caller++) {
                calls.add(inBackground(() -> one.get("k")));
            }
        }
        FakeCluster.await(() -> leases() == 3);
        assertThat(cache.get("k")).as("a lease must read as absent").isEmpty();

        mayLoad.countDown();

        assertThat(calls).allSatisfy(call -> assertThat(call.join()).contains("k1"));
        assertThat(loads).hasValue(1);
    }

    @Test
    void loadDoesNotOverwriteConcurrentWrite() {
        Optional<String> loaded = loading.get("k", key -> {
            cache.put(key, "newer");
            return Optional.of("older");
        });

        assertThat(loaded).contains("older");
        assertThat(loading.get("k")).contains("newer");
    }

    @Test
    void reloadsAfterConcurrentDelete() {
        loading.get("k", key -> {
            cache.delete(key);
            return Optional.of("older");
        });

        assertThat(loading.get("k")).contains("k1");
    }

    @Test
    void reloadsAfterConcurrentClear() {
        loading.get("k", key -> {
            cache.clear();
            return Optional.of("older");
        });

        assertThat(loading.get("k")).contains("k1");
    }

    @Test
    void cachesEmptyResultOnlyWhenConfigured() {
        CacheLoader<String, String> nothing = key -> {
            loads.incrementAndGet();
            return Optional.empty();
        };
        LoadingCache<String, String> forgetful = cache.loading(nothing);
        LoadingCache<String, String> keeping = cache.loading(nothing, LONG_TTL.cacheMissesFor(Duration.ofMinutes(1)));

        assertThat(forgetful.get("k")).isEmpty();
        assertThat(keeping.get("k")).isEmpty();
        assertThat(loads).hasValue(2);
        assertThat(keeping.get("k")).isEmpty();
        assertThat(loads).hasValue(2);
        assertThat(cache.get("k")).isEmpty();
    }

    @Test
    @SuppressWarnings("NullAway")
    void propagatesLoaderFailureAndAllowsNextLoad() {
        assertThatThrownBy(() -> loading.get("k", key -> {
                    throw new IllegalStateException("the database is down");
                }))
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("the database is down");
        assertThatThrownBy(() -> loading.get("k", key -> {
                    throw new IOException("the network is down");
                }))
                .isInstanceOf(CompletionException.class)
                .hasRootCauseMessage("the network is down");
        assertThatThrownBy(() -> loading.get("k", key -> null)).hasMessageContaining("return Optional.empty()");

        assertThat(loading.get("k")).contains("k1");
    }

    @Test
    void waitingCallerReceivesLoaderFailure() throws InterruptedException {
        CountDownLatch isAwaited = new CountDownLatch(1);
        CompletableFuture<Optional<String>> first = inBackground(() -> loading.get("k", key -> {
            isAwaited.await();
            throw new IllegalStateException("the database is down");
        }));
        FakeCluster.await(() -> leases() == 1);
        CompletableFuture<Optional<String>> second = new CompletableFuture<>();
        Thread waiter = new Thread(() -> second.completeAsync(() -> loading.get("k"), Runnable::run), "waiter");
        waiter.start();
        FakeCluster.await(() -> isWaitingForLoad(waiter));

        isAwaited.countDown();

        assertThatThrownBy(first::join).hasRootCauseMessage("the database is down");
        assertThatThrownBy(second::join).hasRootCauseMessage("the database is down");
        assertThat(loads).hasValue(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anotherCallerLoadsIfTheLoaderWrapsAnInterrupt(boolean keepsOnlyTheStatus) throws InterruptedException {
        CountDownLatch isLoading = new CountDownLatch(1);
        FutureTask<Optional<String>> first = new FutureTask<>(() -> loading.get("k", _ -> {
            isLoading.countDown();
            try {
                return Optional.of(new SynchronousQueue<String>().take());
            } catch (InterruptedException e) {
                if (keepsOnlyTheStatus) {
                    Thread.currentThread().interrupt();
                }
                throw new IllegalStateException("the query was cancelled", keepsOnlyTheStatus ? null : e);
            }
        }));
        Thread loader = Thread.ofPlatform().start(first);
        isLoading.await();
        FutureTask<Optional<String>> second = new FutureTask<>(() -> loading.get("k"));
        Thread waiter = Thread.ofPlatform().start(second);
        FakeCluster.await(() -> isWaitingForLoad(waiter));

        loader.interrupt();

        assertThatThrownBy(first::get).hasMessageContaining("cancelled");
        assertThat(second).succeedsWithin(FakeCluster.TIMEOUT).isEqualTo(Optional.of("k1"));
    }

    record Before(int price) {}

    record Renamed(int cents) {}

    record Extended(int price, @Nullable String note) {}

    record Order<T>(List<T> lines) {}

    private <V> LoadingCache<String, V> loadingOf(Codec<V> codec, V loaded) {
        return cluster.client().cache("texts", Codec.string(), codec).loading(_ -> {
            loads.incrementAndGet();
            return Optional.of(loaded);
        });
    }

    @Test
    void valueThatLacksAPropertyIsAMissOnce() {
        LoadingCache<String, Before> before = loadingOf(Codec.json(Before.class), new Before(450));
        LoadingCache<String, Renamed> renamed = loadingOf(Codec.json(Renamed.class), new Renamed(450));
        LoadingCache<String, Extended> extended = loadingOf(Codec.json(Extended.class), new Extended(450, null));
        before.put("renamed", new Before(450));
        before.put("extended", new Before(450));

        assertThat(renamed.getIfPresent("renamed")).isEmpty();
        for (int round = 0; round < 2; round++) {
            assertThat(renamed.get("renamed")).contains(new Renamed(450));
            assertThat(extended.get("extended")).contains(new Extended(450, null));
            assertThat(before.getAll(List.of("renamed", "extended"))).hasSize(2);
        }
        assertThat(loads).hasValue(2);
    }

    @Test
    void findsAMissingPropertyInAnElement() {
        cache.put("k", "{\"lines\":[{\"price\":450}]}");
        Order<Renamed> order = new Order<>(List.of(new Renamed(450)));

        assertThat(loadingOf(Codec.json(new GenericType<Order<Renamed>>() {}), order)
                        .get("k"))
                .contains(order);
    }

    @Test
    void loadedValueDoesNotReplaceOneThatWriteBehindMayNotHaveWritten() {
        Key group = ConsumerStateEntry.group("texts", ConsumerStateEntry.WRITE_BEHIND_GROUP)
                .key();
        cluster.node(1).cells().put(group, new Cell.Live(Version.ZERO, Cell.NEVER, TypedValue.string(new byte[0])));
        cache.put("k", "{\"price\":500}");

        assertThat(loadingOf(Codec.json(Extended.class), new Extended(450, "")).get("k"))
                .contains(new Extended(500, null));
        assertThat(loadingOf(Codec.decimal(), 450L).get("k")).contains(450L);
        assertThat(cache.get("k")).contains("{\"price\":500}");
    }

    /** Simulates a process that died during a load. */
    @Test
    void abandonedLeaseExpires() {
        Cache<String, TypedValue> raw = cluster.client().cache("texts", Codec.string(), RawCodec.ALL);
        raw.async()
                .put("k", TypedValue.placeholder(TypedValue.Kind.LOAD_LEASE, UUID.randomUUID()), Duration.ofMillis(100))
                .join();

        assertThat(loading.get("k")).contains("k1");
    }

    @Test
    @Tag("slow")
    void renewsLeaseWhileLoaderRuns() {
        LoadingCache<String, String> brief = cache.loading(
                key -> {
                    FakeCluster.await(() -> renewals() > 3);
                    return load(key);
                },
                // The lease is renewed every 1.2 s, so a renewal may be 2.4 s late.
                LONG_TTL.leaseTime(Duration.ofMillis(3600)));
        CompletableFuture<Optional<String>> first = inBackground(() -> brief.get("k"));
        FakeCluster.await(() -> leases() == 1);

        assertThat(FakeCluster.texts(cluster.client()).loading(this::load).get("k"))
                .contains("k1");
        assertThat(first.join()).contains("k1");
    }

    private long renewals() {
        return cluster.node(1).received(ClientRequest.AtomicUpdate.class).stream()
                .filter(change -> change.operation() instanceof AtomicOperation.CompareAndSet)
                .count();
    }

    @Test
    void servesStaleValueWhileRevalidating() {
        LoadingCache<String, String> stale = cache.loading(
                this::load,
                LONG_TTL.ttl(Duration.ofMillis(1))
                        .staleWhileRevalidate(Duration.ofMinutes(10))
                        .executor(Runnable::run));

        assertThat(stale.get("k")).contains("k1");
        FakeCluster.await(() -> stale.get("k").equals(Optional.of("k1")) && loads.get() >= 2);
        assertThat(cache.get("k")).isPresent().isNotEqualTo(Optional.of("k1"));
        // The value is fresh for only one millisecond.
        FakeCluster.await(() -> stale.getIfPresent("k").isEmpty());
    }

    @Test
    void refreshesOldValueInBackground() {
        // The fake node's versions date from 1970, so every value is due for a refresh.
        LoadingCache<String, String> refreshing = cache.loading(
                this::load, LONG_TTL.refreshAfterWrite(Duration.ofHours(1)).executor(Runnable::run));

        assertThat(refreshing.get("k")).contains("k1");
        assertThat(refreshing.get("k")).contains("k1");
        assertThat(refreshing.getIfPresent("k")).contains("k2");
    }

    @Test
    void retriesRejectedRefreshWithoutFailingRead() {
        cache.put("k", "former");
        AtomicInteger offered = new AtomicInteger();
        LoadingCache<String, String> refreshing = cache.loading(
                this::load, LONG_TTL.refreshAfterWrite(Duration.ofHours(1)).executor(task -> {
                    if (offered.incrementAndGet() == 1) {
                        throw new RejectedExecutionException("the queue is full");
                    }
                    task.run();
                }));

        assertThat(refreshing.get("k")).contains("former");
        assertThat(refreshing.get("k")).contains("former");
        assertThat(refreshing.getIfPresent("k")).contains("k1");
    }

    @Test
    void rejectsRecursiveLoadOfSameKey() {
        LoadingCache<String, String> nested = cache.loading(this::load, LONG_TTL.loadTimeout(Duration.ofSeconds(1)));

        assertThatThrownBy(() -> nested.get("k", nested::get))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("its own key");
        assertThat(nested.get("k", key -> nested.get("other"))).contains("other1");
    }

    @Test
    void servesPreviousValueWhenRefreshFails() {
        LoadingOptions refreshing =
                LONG_TTL.refreshAfterWrite(Duration.ofHours(1)).executor(Runnable::run);
        cache.put("k", "former");
        LoadingCache<String, String> failing = cache.loading(
                key -> {
                    loads.incrementAndGet();
                    throw new IllegalStateException("the database is down");
                },
                refreshing);

        assertThat(failing.get("k")).contains("former");
        assertThat(failing.get("k")).contains("former");
        assertThat(loads)
                .as("a failed refresh must not be retried by every reader")
                .hasValue(1);
    }

    @Test
    void loadsWithoutCachingDuringOutage() {
        Cache<String, String> brief =
                FakeCluster.texts(cluster.client(builder -> builder.requestTimeout(Duration.ofMillis(100))));
        cluster.node(1).close();

        assertThat(brief.loading(this::load).get("k")).contains("k1");
        assertThat(brief.loading(this::load).get("k")).contains("k2");
    }

    @Test
    void neitherLoadsNorInvalidatesWithoutDefaultLoader() {
        LoadingCache<String, String> bare = cache.loading(LONG_TTL);
        NearCache<String, String> near = bare.near(1 << 20, Duration.ofMillis(20));

        assertThat(bare.get("k")).isEmpty();
        assertThat(bare.get("k", this::load)).contains("k1");
        long end = System.nanoTime() + Duration.ofMillis(100).toNanos();
        while (System.nanoTime() < end) {
            assertThat(near.get("k")).contains("k1");
        }
        assertThat(cache.get("k")).contains("k1");
    }

    @Test
    void failsFastDuringOutage() {
        Cache<String, String> brief =
                FakeCluster.texts(cluster.client(builder -> builder.requestTimeout(Duration.ofMillis(100))));
        cluster.node(1).close();
        LoadingCache<String, String> bare = brief.loading(LONG_TTL);

        assertThatThrownBy(() -> bare.get("k")).isInstanceOf(MurmurException.class);
        assertThatThrownBy(() -> bare.get("k")).isInstanceOf(CircuitOpenException.class);
    }

    @Test
    void readAfterDeleteIgnoresEarlierLoad() throws InterruptedException {
        CountDownLatch isLoading = new CountDownLatch(1);
        CountDownLatch isDeleted = new CountDownLatch(1);
        CompletableFuture<Optional<String>> before = inBackground(() -> loading.get("k", key -> {
            isLoading.countDown();
            isDeleted.await();
            return Optional.of("older");
        }));
        // The lease is not enough: a load that starts after the second read may be shared with it.
        isLoading.await();
        // Delete through another client, so that this loading cache does not notice.
        FakeCluster.texts(cluster.client()).delete("k");
        CompletableFuture<Optional<String>> after = inBackground(() -> loading.get("k"));
        FakeCluster.await(
                () -> cluster.node(1).received(ClientRequest.Get.class).size() >= 2);

        isDeleted.countDown();

        assertThat(before.join()).contains("older");
        assertThat(after.join()).contains("k1");
    }

    @Test
    void refreshDoesNotOverwriteRewrittenIdenticalValue() {
        cache.put("k", "open", Duration.ofMinutes(1));
        LoadingCache<String, String> stale = cache.loading(
                LONG_TTL.staleWhileRevalidate(Duration.ofMinutes(5)).executor(Runnable::run));

        stale.get("k", key -> {
            stale.put(key, "open");
            loads.incrementAndGet();
            return Optional.of("closed");
        });

        assertThat(loads).hasValue(1);
        assertThat(cache.get("k")).contains("open");
    }

    @Test
    void anotherClientTakesOverAfterLoadTimeout() {
        LoadingOptions impatient = LONG_TTL.leaseTime(Duration.ofMillis(300)).loadTimeout(Duration.ofMillis(300));
        LoadingCache<String, String> other = FakeCluster.texts(cluster.client()).loading(this::load);

        Optional<String> late =
                cache.loading(impatient).get("k", key -> other.get(key).map(inBackground -> "late"));

        assertThat(late).contains("late");
        assertThat(cache.get("k")).contains("k1");
    }

    @Test
    void bulkLoadStoresOnlyUnchangedKeys() {
        cache.put("there", "before");
        List<String> keys = List.of("there", "free", "written", "deleted", "none", "free");
        Thread caller = Thread.currentThread();
        LoadingCache<String, String> bulk = cache.loading(CacheLoader.<String, String>bulk(missing -> {
            assertThat(Thread.currentThread()).isSameAs(caller);
            assertThat(missing).containsExactly("free", "written", "deleted", "none");
            cache.put("written", "newer");
            cache.delete("deleted");
            return Map.of("free", "1", "written", "2", "deleted", "3", "unrequested", "4");
        }));

        assertThat(bulk.getAll(keys).values()).containsExactly("before", "1", "2", "3");

        assertThat(cluster.node(1).received(ClientRequest.GetAll.class)).hasSize(1);
        assertThat(bulk.stats().loadSuccessCount()).isEqualTo(1);
        assertThat(cache.getAll(keys).succeeded())
                .isEqualTo(Map.of("there", "before", "free", "1", "written", "newer"));
        assertThat(cluster.node(1).cells()).hasSize(3);
        assertThat(bulk.getAll(List.of())).isEmpty();
    }

    @Test
    void bulkLoadsMoreKeysThanFitInFlight() {
        List<String> keys = IntStream.range(0, 1100).mapToObj(i -> "k" + i).toList();
        LoadingCache<String, String> bulk = FakeCluster.texts(cluster.client(builder -> builder.maxInFlight(200)))
                .loading(this::load, LONG_TTL.leaseTime(Duration.ofHours(1)));

        Map<String, String> values = bulk.getAll(keys);

        assertThat(values).hasSize(1100).isEqualTo(cache.getAll(keys).succeeded());
        assertThat(bulk.stats().loadSuccessCount()).isEqualTo(2);
    }

    @Test
    void interruptEndsOnlyTheWaitForAnotherCaller() {
        cluster.client()
                .cache("texts", Codec.string(), RawCodec.ALL)
                .put("leased", TypedValue.placeholder(TypedValue.Kind.LOAD_LEASE, UUID.randomUUID()));
        Thread.currentThread().interrupt();
        try {
            assertThat(loading.get("k")).contains("k1");
            assertThatThrownBy(() -> loading.get("leased")).hasCauseInstanceOf(InterruptedException.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
        cache.delete("leased");
        assertThat(loading.get("leased")).contains("leased2");
    }

    @Test
    void putIfAbsentReplacesLease() {
        Optional<String> loaded = loading.get("k", key -> {
            assertThat(cache.putIfAbsent(key, "newer").applied()).isTrue();
            return Optional.of("older");
        });

        assertThat(loaded).contains("older");
        assertThat(cache.get("k")).contains("newer");
    }

    @Test
    void readFailsWhenCodecReturnsNull() {
        cache.put("k", "null");
        Cache<String, Person> people = cluster.client().cache("texts", Codec.string(), Codec.json(Person.class));

        assertThatThrownBy(() -> people.get("k")).isInstanceOf(InvalidRequestException.class);
    }

    record Person(String name) {}

    @Test
    void reloadsUndecodableValue() {
        cache.put("k", "no JSON");
        LoadingCache<String, Person> people = cluster.client()
                .cache("texts", Codec.string(), Codec.json(Person.class))
                .loading(key -> Optional.of(new Person("Ada")));

        assertThat(people.get("k")).contains(new Person("Ada"));
        assertThat(cache.get("k")).contains("{\"name\":\"Ada\"}");
    }

    record Marker(int number) implements Serializable {}

    record Box(@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object content) implements Serializable {}

    static Stream<Arguments> writersAndReaders() {
        AllowedTypes all = AllowedTypes.of(Box.class.getClassLoader()).withNames(List.of("*"));
        return Stream.of(
                Arguments.of(Codec.json(Box.class), Codec.json(Box.class)),
                Arguments.of(Codec.javaSerialization(all), Codec.javaSerialization(Box.class)));
    }

    @ParameterizedTest
    @MethodSource("writersAndReaders")
    void keepsValueWhoseClassIsNotAllowed(Codec<Box> writer, Codec<Box> codec) {
        byte[] stored = writer.encode(new Box(new Marker(1)));
        Cache<String, byte[]> bytes = cluster.client().cache("texts", Codec.string(), Codec.bytes());
        bytes.put("k", stored);
        LoadingCache<String, Box> boxes =
                cluster.client().cache("texts", Codec.string(), codec).loading(key -> Optional.of(new Box("loaded")));

        for (Runnable read : List.<Runnable>of(() -> boxes.get("k"), () -> boxes.getAll(List.of("k", "other")))) {
            assertThatThrownBy(read::run)
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContainingAll("$Marker is not allowed", "murmur.allowed-types");
        }
        assertThat(bytes.get("k")).hasValue(stored);
    }

    @Test
    void writesThroughFirstAndInvalidatesOnFailure() {
        List<String> written = new ArrayList<>();
        LoadingCache<String, String> writing = loading.writeThrough(new CacheWriter<>() {
            @Override
            public void write(String key, String value) throws IOException {
                if (value.isEmpty()) {
                    throw new IOException("the database is down");
                }
                written.add(key + "=" + value + " over " + cache.get(key));
            }

            @Override
            public void delete(String key) {
                written.add("no " + key);
            }
        });
        writing.put("k", "one");
        writing.put("k", "two");
        assertThat(writing.get("k")).contains("two");

        assertThatThrownBy(() -> writing.put("k", "")).hasRootCauseMessage("the database is down");

        assertThat(writing.get("k")).as("reloaded value").contains("k1");
        writing.delete("k");
        assertThat(cache.get("k")).isEmpty();
        assertThat(written).containsExactly("k=one over Optional.empty", "k=two over Optional[one]", "no k");
    }

    @Test
    void appliesJitterToTtl() {
        LoadingCache<String, String> jittering = cache.loading(this::load, LONG_TTL.ttlJitter(0.5));
        for (int i = 0; i < 20; i++) {
            jittering.get("key-" + i);
        }

        assertThat(cluster.node(1).received(ClientRequest.AtomicUpdate.class).stream()
                        .map(ClientRequest.AtomicUpdate::operation)
                        .filter(AtomicOperation.CompareAndSet.class::isInstance)
                        .map(AtomicOperation.CompareAndSet.class::cast)
                        .map(AtomicOperation.CompareAndSet::timeToLiveMillis))
                .hasSize(20)
                .allSatisfy(millis -> assertThat(millis).isBetween(300_000L, 600_000L))
                .satisfies(all -> assertThat(all.stream().distinct().count()).isGreaterThan(10));
    }

    @Test
    void allKeysAreListed() {
        cache.put("one", "1");
        cache.put("two", "2");

        assertThat(cache.keys()).containsExactlyInAnyOrder("one", "two");
        assertThat(cluster.node(1).cells().keySet())
                .containsExactlyInAnyOrder(Key.of("texts", "one"), Key.of("texts", "two"));
    }
}
