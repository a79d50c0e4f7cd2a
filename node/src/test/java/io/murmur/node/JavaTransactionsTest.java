package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.ListView;
import io.murmur.client.MapView;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.client.ScoredMember;
import io.murmur.client.SortedSetView;
import io.murmur.client.TransactionContext;
import io.murmur.fixtures.RespClient;
import io.murmur.fixtures.Scale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the transactions of the Java client on three nodes, together with a Redis client. */
@Timeout(120)
class JavaTransactionsTest {
    private static final Codec<String> TEXT = Codec.string();
    private static final Duration HOUR = Duration.ofHours(1);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private final AtomicInteger runs = new AtomicInteger();
    private MurmurClient client;
    private Cache<String, String> cache;
    private Cache<String, Long> counters;
    private MapView<String, String> map;

    @SuppressWarnings("NullAway.Init")
    JavaTransactionsTest() {}

    @BeforeEach
    void connect() throws Exception {
        CLUSTER.get().configureClients(builder -> builder.requestTimeout(Duration.ofMinutes(1)));
        client = CLUSTER.get().client();
        cache = client.cache("default", TEXT, TEXT);
        counters = client.cache("default", TEXT, Codec.decimal());
        map = cache.mapView("map", TEXT, TEXT);
    }

    @AfterEach
    void close() {
        client.close();
    }

    private static RespClient redis() throws Exception {
        return new RespClient(CLUSTER.get().node("b").respPort());
    }

    /** Counts a run, and lets another writer interfere with the first. */
    private void inFirstRun(Runnable interference) {
        if (runs.incrementAndGet() == 1) {
            CompletableFuture.runAsync(interference).join();
        }
    }

    @Test
    void readsItsOwnWritesAndCommitsThemTogether() {
        SortedSetView<String> sorted = cache.sortedSetView("sorted", TEXT);
        cache.putAll(Map.of("old", "1", "counter", "5"));
        map.put("a", "1");

        String result = client.transactionResult(tx -> {
            tx.put(cache, "new", "2");
            tx.delete(cache, "old");
            tx.increment(counters, "counter", 2);
            assertThat(tx.view(map).put("a", "x")).isFalse();
            assertThat(tx.view(map).put("b", "y")).isTrue();
            tx.view(sorted).addAll(Map.of("low", 1.0, "high", 2.0));

            assertThat(tx.getAll(cache, List.of("new", "old", "counter", "absent")))
                    .isEqualTo(Map.of("new", "2", "counter", "7"));
            assertThat(tx.view(map)).containsExactlyInAnyOrder(Map.entry("a", "x"), Map.entry("b", "y"));
            assertThat(cache.get("old")).hasValue("1");
            assertThat(map.size()).isEqualTo(1);
            return tx.view(sorted).pollFirst().orElseThrow().member();
        });

        assertThat(result).isEqualTo("low");
        assertThat(cache.getAll(List.of("new", "old", "counter")).succeeded())
                .isEqualTo(Map.of("new", "2", "counter", "7"));
        assertThat(map.getAll(List.of("a", "b"))).isEqualTo(Map.of("a", "x", "b", "y"));
        assertThat(sorted).map(ScoredMember::member).containsExactly("high");
    }

    @Test
    void runsAgainAfterAConflict() {
        // Long values are compared by their hashes.
        String prefix = "x".repeat(100);
        cache.put("source", prefix + 1);

        client.transaction(tx -> {
            String read = tx.getAll(cache, List.of("source")).get("source");
            inFirstRun(() -> cache.put("source", prefix + 2));
            tx.put(cache, "copy", String.valueOf(read));
            tx.increment(counters, "commits", 1);
        });

        assertThat(runs).hasValue(2);
        assertThat(cache.get("copy")).hasValue(prefix + 2);
        assertThat(counters.get("commits")).hasValue(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitsAlthoughAnotherWriterInterferesWithEveryRun(boolean isWriting) {
        List<CompletableFuture<Long>> increments = new ArrayList<>();

        long seen = client.transactionResult(tx -> {
            long value = tx.getAll(counters, List.of("busy")).getOrDefault("busy", 0L);
            increments.add(CompletableFuture.supplyAsync(() -> counters.increment("busy", 1)));
            if (runs.incrementAndGet() < 4) {
                increments.getLast().join();
            } else {
                assertThat(increments.getLast().copy()).as("waits for the lock").failsWithin(Duration.ofMillis(200));
            }
            if (isWriting) {
                tx.put(counters, "busy", 10 * value);
                tx.view(map).put("run " + runs, "");
            }
            return value;
        });

        assertThat(seen).isEqualTo(3);
        assertThat(increments.getLast().join()).isEqualTo(isWriting ? 31 : 4);
    }

    @Test
    void readOnlyTransactionSeesOneState() {
        counters.putAll(Map.of("a", 1L, "b", 1L));

        long sum = client.transactionResult(tx -> {
            long a = tx.get(counters, "a").orElseThrow();
            inFirstRun(() -> counters.putAll(Map.of("a", 0L, "b", 2L)));
            return a + tx.get(counters, "b").orElseThrow();
        });

        assertThat(sum).isEqualTo(2);
    }

    @Test
    void otherFieldsAndBlindWritesDoNotConflict() {
        client.transaction(tx -> {
            tx.view(map).increment("mine", 1);
            tx.increment(counters, "counter", 1);
            inFirstRun(() -> {
                map.put("other", "1");
                counters.increment("counter", 10);
            });
        });

        assertThat(runs).hasValue(1);
        assertThat(map.getAll(List.of("mine", "other"))).hasSize(2);
        assertThat(counters.get("counter")).hasValue(11L);
    }

    @Test
    void rethrowsOnlyTheExceptionOfAConsistentRun() {
        counters.put("balance", 1L);

        assertThatIllegalStateException()
                .isThrownBy(() -> client.transaction(tx -> {
                    long balance = tx.get(counters, "balance").orElseThrow();
                    tx.put(counters, "balance", -1L);
                    inFirstRun(() -> counters.put("balance", 2L));
                    throw new IllegalStateException("only " + balance);
                }))
                .withMessage("only 2");

        assertThat(counters.get("balance")).hasValue(2L);
    }

    @Test
    void rejectedBlindWriteCancelsTheWholeTransaction() {
        cache.put("text", "abc");

        assertThatThrownBy(() -> client.transaction(tx -> {
                    tx.put(cache, "other", "1");
                    tx.increment(cache, "text", 1);
                }))
                .isInstanceOfSatisfying(
                        InvalidRequestException.class,
                        e -> assertThat(e.effect()).isEqualTo(MurmurException.Effect.NONE))
                .hasMessageContainingAll("'text'", "not an integer");
        assertThatThrownBy(() -> client.transaction(tx -> {
                    tx.put(cache, "other", "1");
                    tx.put(client.cache("missing", TEXT, TEXT), "key", "1");
                }))
                .hasMessageContaining("missing");

        assertThat(cache.get("other")).isEmpty();
    }

    @Test
    void caughtRejectionIsCheckedLikeAnyResult() {
        cache.put("map", "a string");

        client.transaction(tx -> {
            try {
                tx.view(map).put("a", "1");
            } catch (InvalidRequestException wrongType) {
                tx.put(cache, "fallback", "1");
            }
            inFirstRun(() -> cache.delete("map"));
        });

        assertThat(map.get("a")).hasValue("1");
        assertThat(cache.get("fallback")).isEmpty();
    }

    @Test
    void undecodableResultHasNoEffect() {
        ListView<String> list = cache.listView("list", TEXT);
        list.addLast("text");
        map.put("a", "text");
        cache.queueView("queue", TEXT).send("text");
        List<Consumer<TransactionContext>> functions = List.of(
                tx -> tx.view(cache.listView("list", Codec.decimal())).pollFirst(),
                tx -> tx.get(cache, "map"),
                tx -> tx.getAll(cache, List.of("queue")));

        assertThat(functions)
                .isNotEmpty()
                .allSatisfy(function -> assertThatThrownBy(() -> client.transaction(function))
                        .isInstanceOfSatisfying(
                                InvalidRequestException.class,
                                e -> assertThat(e.effect()).isEqualTo(MurmurException.Effect.NONE)));
        assertThat(list.size()).isEqualTo(1);
    }

    @Test
    void invalidatedTagIsAConflict() {
        cache.put("tagged", "1", RequestOptions.defaults().tags("tag"));

        client.transaction(tx -> {
            tx.put(cache, "copy", tx.get(cache, "tagged").orElse("absent"));
            inFirstRun(() -> cache.invalidateTag("tag"));
        });

        assertThat(cache.get("copy")).hasValue("absent");
    }

    @Test
    void setsTtlsAndTagsAsSingleOperationsDo() {
        client.createCache("expiring", CacheOptions.defaults().ttl(HOUR).replicas(2));
        Cache<String, String> expiring = client.cache("expiring", TEXT, TEXT);
        RequestOptions tagged = RequestOptions.defaults().tags("tag").ttl(HOUR);
        cache.putAll(Map.of("replaced", "1", "computed", "1", "persisted", "1"), tagged);

        client.transaction(tx -> {
            tx.put(cache, "replaced", "2");
            tx.compute(cache, "computed", (key, value) -> value + "2");
            tx.persist(cache, "persisted");
            tx.put(cache, "tagged", "1", tagged);
            tx.view(map).put("a", "1");
            tx.expire(cache, "map", HOUR);
            tx.put(expiring, "value", "1");
            tx.view(expiring.setView("set", TEXT)).add("a");
            tx.send(expiring.queueView("queue", TEXT, HOUR), "a");
        });

        assertThat(List.of("replaced", "computed", "persisted", "tagged", "map"))
                .filteredOn(key -> cache.ttl(key).remaining().isPresent())
                .containsExactly("computed", "tagged", "map");
        assertThat(List.of("value", "set", "queue"))
                .filteredOn(key -> expiring.ttl(key).remaining().isPresent())
                .containsExactly("value", "set");
        assertThat(cache.get("computed")).hasValue("12");
        assertThat(cache.get("tagged")).hasValue("1");
        cache.invalidateTag("tag");
        assertThat(cache.getAll(List.of("replaced", "computed", "persisted", "tagged"))
                        .succeeded())
                .containsOnlyKeys("replaced");
    }

    @Test
    void processesAMessageExactlyOnce() throws Exception {
        QueueView<String> input = cache.queueView("input", TEXT, HOUR);
        QueueView<String> output = cache.queueView("output", TEXT, HOUR);
        input.send("job");
        QueueMessage<String> first = input.receive(HOUR).orElseThrow();
        Function<QueueMessage<String>, Boolean> process = message -> client.transactionResult(tx -> {
            boolean isCurrent = tx.acknowledge(input, message);
            inFirstRun(() -> input.release(message));
            if (isCurrent) {
                tx.send(output, message.body() + " " + message.deliveryCount());
            }
            return isCurrent;
        });

        assertThat(process.apply(first)).isFalse();
        assertThat(process.apply(input.receive(HOUR).orElseThrow())).isTrue();

        assertThat(input.size()).isZero();
        assertThat(output.receive(10, HOUR)).map(QueueMessage::body).containsExactly("job 2");
    }

    @Test
    void notifiesAndWakesRedisClients() throws Exception {
        try (RespClient subscriber = redis();
                RespClient blocked = redis()) {
            blocked.run("CONFIG SET notify-keyspace-events EA");
            subscriber.run("PSUBSCRIBE __keyevent@0__:*");
            blocked.send("BZPOPMIN", "sorted", "0");

            client.transaction(tx -> {
                tx.put(cache, "a", "1");
                tx.view(map).remove("absent");
                tx.increment(counters, "a", 1);
                tx.view(cache.sortedSetView("sorted", TEXT)).add("member", 1);
            });

            assertThat(blocked.receive()).contains("member");
            List<String> events = new ArrayList<>();
            while (events.stream().noneMatch(event -> event.contains(":zadd"))) {
                events.add(subscriber.receive());
            }
            assertThat(String.join(" ", events))
                    .containsSubsequence(":set", ":incrby", ":zadd")
                    .doesNotContain("hdel");
            assertThat(blocked.execute("CONFIG", "SET", "notify-keyspace-events", ""))
                    .isEqualTo("OK");
        }
    }

    @Test
    void readsAndChecksAPagedString() throws Exception {
        try (RespClient redis = redis()) {
            redis.run("SETRANGE large 2000000 a");
            redis.run("COPY large copy");

            client.transaction(tx -> {
                String value = tx.get(cache, "large").orElseThrow();
                assertThat(tx.getAll(cache, List.of("copy")).get("copy")).hasSameSizeAs(value);
                inFirstRun(() -> cache.expire("large", HOUR));
                tx.put(cache, "last", value.substring(2_000_000));
            });
        }

        assertThat(runs).hasValue(1);
        assertThat(cache.get("last")).hasValue("a");
    }

    @Test
    void copiesTheArraysOfTheApplication() {
        Cache<String, byte[]> arrays = client.cache("default", TEXT, Codec.bytes());
        byte[] buffer = {1};

        client.transaction(tx -> {
            tx.put(arrays, "a", buffer);
            buffer[0] = 2;
            tx.get(arrays, "a").orElseThrow()[0] = 3;
        });

        assertThat(arrays.get("a").orElseThrow()).containsExactly(1);
    }

    @Test
    void rejectsWritesThatBypassTheContext() {
        List<Runnable> writes = List.of(
                () -> counters.increment("a", 1),
                () -> cache.putIfAbsent("a", "1"),
                () -> cache.loading(key -> Optional.empty()).put("a", "1"),
                () -> map.merge("a", "1", String::concat),
                () -> cache.queueView("a", TEXT).send("1"),
                () -> client.topic("a", TEXT).publish("1"));

        assertThat(writes)
                .isNotEmpty()
                .allSatisfy(write -> assertThatIllegalStateException()
                        .isThrownBy(() -> client.transaction(tx -> write.run()))
                        .withMessageContaining("use the TransactionContext"));

        assertThat(map.size()).isZero();
        client.transaction(tx ->
                assertThat(cache.loading(key -> Optional.of("loaded")).get("a")).hasValue("loaded"));
    }

    @Test
    void rejectsMisuse() throws Exception {
        TransactionContext ended = client.transactionResult(tx -> tx);
        MapView<String, String> endedView = client.transactionResult(tx -> tx.view(map));

        assertThatIllegalStateException().isThrownBy(() -> ended.put(cache, "a", "1"));
        assertThatIllegalStateException().isThrownBy(endedView::size).withMessageContaining("has ended");
        assertThatIllegalStateException()
                .isThrownBy(() -> client.transaction(tx -> client.transaction(inner -> {})))
                .withMessageContaining("nested");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> client.transaction(tx -> tx.view(cache.queueView("queue", TEXT, HOUR))));
        try (MurmurClient other = CLUSTER.get().client()) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> other.transaction(tx -> tx.get(cache, "a")))
                    .withMessageContaining("another client");
            assertThatIllegalArgumentException().isThrownBy(() -> other.transaction(tx -> tx.view(map)));
        }
        String large = "x".repeat(6 << 20);
        assertThatThrownBy(() ->
                        client.transaction(tx -> List.of("a", "b", "c").forEach(key -> tx.put(cache, key, large))))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("split it");
        assertThat(cache.get("a")).isEmpty();
    }

    @Test
    void changesALargeCollectionManyTimes() {
        moveMembers(2000, 150);
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void changesAVeryLargeCollectionManyTimes() {
        moveMembers(Scale.of(100_000), Scale.of(10_000));
    }

    /** Moves the first members of a paged sorted set to a map, one by one. */
    private void moveMembers(int size, int moves) {
        SortedSetView<String> sorted = cache.sortedSetView("sorted", TEXT);
        for (int first = 0; first < size; first += 1000) {
            sorted.addAll(IntStream.range(first, first + 1000)
                    .boxed()
                    .collect(Collectors.toMap(number -> "member " + number, Integer::doubleValue)));
        }

        client.transaction(tx -> {
            runs.incrementAndGet();
            for (int i = 0; i < moves; i++) {
                String member = tx.view(sorted).pollFirst().orElseThrow().member();
                assertThat(member).isEqualTo("member " + i);
                tx.view(map).put(member, "v".repeat(100));
            }
            assertThat(tx.view(map)).hasSize(moves);
        });

        assertThat(runs).hasValue(1);
        assertThat(sorted.size()).isEqualTo(size - moves);
        assertThat(map).hasSize(moves);
    }

    @Test
    @Tag("soak")
    @Tag("scale")
    void readsAndWritesVeryManyKeys() {
        List<String> keys =
                IntStream.range(0, Scale.of(100_000)).mapToObj(i -> "key " + i).toList();

        client.transaction(tx -> {
            assertThat(tx.getAll(counters, keys)).isEmpty();
            keys.forEach(key -> tx.put(counters, key, 1L));
        });

        int stored = client.transactionResult(tx -> tx.getAll(counters, keys).size());
        assertThat(stored).isEqualTo(keys.size());
    }

    @Test
    void transfersFromOneAccountTakeTurns() throws Exception {
        int threads = 16;
        int transfers = 5;
        try (MurmurClient other = CLUSTER.get().client();
                ExecutorService pool = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<?>> tasks = new ArrayList<>();
            for (int thread = 0; thread < threads; thread++) {
                MurmurClient own = thread % 2 == 0 ? client : other;
                String target = "account " + thread;
                tasks.add(pool.submit(() -> IntStream.range(0, transfers).forEach(i -> transferFromHot(own, target))));
            }
            for (Future<?> task : tasks) {
                task.get();
            }
        }

        assertThat(counters.get("hot")).hasValue((long) -threads * transfers);
        assertThat(counters.get("account 0")).hasValue((long) transfers);
    }

    @ParameterizedTest
    @ValueSource(strings = {"transaction", "view", "compute", "field"})
    void buyersOfOneKeyGetEachUnitOnce(String way) throws Exception {
        int units = 270;
        counters.put("stock", (long) units);
        counters.mapView("shelf", TEXT, Codec.decimal()).put("stock", (long) units);
        try (MurmurClient other = CLUSTER.get().client();
                ExecutorService pool = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Long>> buyers = IntStream.range(0, 300)
                    .mapToObj(buyer -> pool.submit(() -> buy(buyer % 2 == 0 ? client : other, way)))
                    .toList();

            assertThat(buyers)
                    .map(Future::get)
                    .filteredOn(left -> left >= 0)
                    .containsExactlyInAnyOrderElementsOf(
                            LongStream.range(0, units).boxed().toList());
        }
    }

    /** Takes one unit, and returns how many are left, or -1 if there was none. */
    private static long buy(MurmurClient own, String way) {
        Cache<String, Long> stock = own.cache("default", TEXT, Codec.decimal());
        MapView<String, Long> shelf = stock.mapView("shelf", TEXT, Codec.decimal());
        BiFunction<String, @Nullable Long, Long> take = (_, left) ->
                Optional.ofNullable(left).filter(units -> units > 0).orElseThrow() - 1;
        try {
            Optional<Long> left = switch (way) {
                case "transaction" -> own.transactionResult(tx -> tx.compute(stock, "stock", take));
                case "view" -> own.transactionResult(tx -> tx.view(shelf).compute("stock", take));
                case "compute" -> stock.compute("stock", take);
                default -> shelf.compute("stock", take);
            };
            return left.orElse(-2L);
        } catch (NoSuchElementException soldOut) {
            return -1;
        }
    }

    private static void transferFromHot(MurmurClient own, String target) {
        Cache<String, Long> accounts = own.cache("default", TEXT, Codec.decimal());
        own.transaction(tx -> {
            Optional<Long> balance = tx.get(accounts, "hot");
            tx.put(accounts, "hot", balance.orElse(0L) - 1);
            tx.increment(accounts, target, 1);
        });
    }
}
