package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.CollectionType;
import io.murmur.client.IndexRange;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.ListView;
import io.murmur.client.LoadingOptions;
import io.murmur.client.MapView;
import io.murmur.client.MurmurClient;
import io.murmur.client.MurmurException;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.client.ScoredMember;
import io.murmur.client.SetView;
import io.murmur.client.SortedSetView;
import io.murmur.client.TtlResult;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.ListIterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the Java client's collection views together with a Redis client. */
@Timeout(60)
class CollectionViewsTest {
    private static final Codec<String> TEXT = Codec.string();
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);
    private static final RequestOptions PATIENT = RequestOptions.defaults().timeout(Duration.ofMinutes(1));

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b");

    private MurmurClient client;
    private Cache<String, String> cache;
    private RespClient redis;
    private MapView<String, String> map;
    private SetView<String> set;
    private SortedSetView<String> sorted;
    private ListView<String> list;
    private QueueView<String> queue;

    @SuppressWarnings("NullAway.Init")
    CollectionViewsTest() {}

    @BeforeEach
    void connect() throws Exception {
        client = CLUSTER.get().client();
        cache = client.cache(CLUSTER.newCache(), TEXT, TEXT);
        redis = new RespClient(CLUSTER.get().node("b").respPort());
        redis.run("MURMUR CACHE " + cache.name());
        map = cache.mapView("map", TEXT, TEXT).withOptions(PATIENT);
        set = cache.setView("set", TEXT).withOptions(PATIENT);
        sorted = cache.sortedSetView("sorted", TEXT).withOptions(PATIENT);
        list = cache.listView("list", TEXT).withOptions(PATIENT);
        queue = cache.queueView("queue", TEXT, HOUR).withOptions(PATIENT);
    }

    @AfterEach
    void close() throws Exception {
        redis.close();
        client.close();
    }

    @Test
    void mapIsARedisHash() throws Exception {
        assertThat(map.isEmpty()).isTrue();
        redis.run("HSET map a 1");
        assertThat(map.put("b", "x")).isTrue();
        assertThat(map.put("b", "y")).isFalse();
        assertThat(map.putIfAbsent("b", "z")).isFalse();
        assertThat(map.putIfAbsent("c", "")).isTrue();
        assertThat(map.compareAndSet("b", "x", "z")).isFalse();
        assertThat(map.compareAndSet("b", "y", "z")).isTrue();
        assertThat(map.increment("a", -3)).isEqualTo(-2);

        assertThat(text("HGET map b")).isEqualTo("z");
        assertThat(map.getAll(List.of("a", "c", "d"))).isEqualTo(Map.of("a", "-2", "c", ""));
        assertThat(map.contains("c")).isTrue();
        assertThat(map.remove("c")).isTrue();
        assertThat(map.get("c")).isEmpty();
        assertThat(map.removeAll(List.of("a", "b", "c"))).isEqualTo(2);
        assertThat(redis.run("TYPE map")).contains("none");
    }

    @Test
    void setIsARedisSet() throws Exception {
        redis.run("SADD set a b");
        assertThat(set.add("a")).isFalse();
        assertThat(set.addAll(List.of("b", "c", "c"))).isEqualTo(1);
        assertThat(set.contains("b")).isTrue();
        assertThat(set.remove("b")).isTrue();
        assertThat(set).containsExactlyInAnyOrder("a", "c");
        assertThat(set.removeAll(List.of("a", "b"))).isEqualTo(1);
        assertThat(text("SPOP set")).isEqualTo("c");
    }

    @Test
    void sortedSetIsARedisSortedSet() throws Exception {
        redis.run("ZADD sorted 1 a 2 b");
        assertThat(sorted.addAll(Map.of("b", 2.0, "c", 3.0, "d", Double.POSITIVE_INFINITY)))
                .isEqualTo(2);
        assertThat(sorted.increment("a", 0.5)).isEqualTo(1.5);
        assertThat(text("ZSCORE sorted a")).isEqualTo("1.5");
        assertThat(sorted.score("b")).hasValue(2);
        assertThat(sorted.score("x")).isEmpty();
        assertThat(sorted.rank("b")).hasValue(1);
        assertThat(sorted.reverseRank("b")).hasValue(2);
        assertThat(sorted.reverseRank("x")).isEmpty();
        assertThat(sorted.range(IndexRange.closed(2, 6)))
                .map(ScoredMember::member)
                .containsExactly("c", "d");
        assertThat(sorted.reverseRange(IndexRange.closedOpen(1, 3)))
                .map(ScoredMember::member)
                .containsExactly("c", "b");
        assertThat(sorted.range(IndexRange.from(Long.MAX_VALUE))).isEmpty();
        assertThat(sorted.rangeByScore(2, 3)).map(ScoredMember::score).containsExactly(2.0, 3.0);
        assertThat(sorted.count(2, 3)).isEqualTo(2);
        assertThat(sorted.count(9, 0)).isZero();
        assertThat(sorted.pollFirst()).map(ScoredMember::member).contains("a");
        assertThat(sorted.pollLast()).map(ScoredMember::member).contains("d");
        assertThat(sorted.removeAll(List.of("a", "b", "c"))).isEqualTo(2);
        assertThat(sorted.pollFirst()).isEmpty();
    }

    @Test
    void removesSortedSetMembersByScoreAndRank() throws Exception {
        List<String> names = names(3_000);
        sorted.addAll(IntStream.range(0, 3_000).boxed().collect(Collectors.toMap(names::get, Integer::doubleValue)));

        assertThat(sorted.removeRangeByScore(Math.nextUp(9.0), 2_000)).isEqualTo(1_991);
        assertThat(sorted.removeRangeByScore(5, 4)).isZero();
        assertThat(sorted.removeRange(IndexRange.last(997))).isEqualTo(997);
        assertThat(sorted.removeRange(IndexRange.closed(1, 8))).isEqualTo(8);

        assertThat(sorted).map(ScoredMember::score).containsExactly(0.0, 9.0, 2_001.0, 2_002.0);
        assertThat(sorted.range(IndexRange.last(2))).map(ScoredMember::score).containsExactly(2_001.0, 2_002.0);
        assertThat(sorted.reverseRange(IndexRange.last(2)))
                .map(ScoredMember::score)
                .containsExactly(9.0, 0.0);
        assertThat(text("ZCARD sorted")).isEqualTo("4");
        assertThatThrownBy(() -> IndexRange.closed(0, -1)).hasMessageContaining("IndexRange.from");
        assertThatThrownBy(() -> IndexRange.closed(-2, -1)).hasMessageContaining("IndexRange.last");
    }

    @Test
    void listIsARedisList() throws Exception {
        redis.run("RPUSH list b c");
        assertThat(list.addFirst("a")).isEqualTo(3);
        assertThat(list.addAll(List.of("b", "d", "b"))).isEqualTo(6);
        assertThat(list.add(6, "e")).isEqualTo(7);
        assertThat(list.set(2, "C")).isEqualTo("c");
        assertThat(text("LRANGE list 0 -1")).isEqualTo("[a, b, C, b, d, b, e]");

        assertThat(list.range(IndexRange.closed(1, 3))).containsExactly("b", "C", "b");
        assertThat(list.range(IndexRange.last(2))).containsExactly("b", "e");
        assertThat(List.of(list.get(-1), list.get(7))).containsOnly(Optional.empty());
        assertThat(list.indexOf("b")).hasValue(1);
        assertThat(list.lastIndexOf("b")).hasValue(5);
        assertThat(list.indexOf("x")).isEmpty();
        assertThatThrownBy(() -> list.set(7, "x")).isInstanceOf(IndexOutOfBoundsException.class);
        assertThatThrownBy(() -> list.add(8, "x")).hasMessageContaining("index 8 is outside the list at key 'list'");

        assertThat(list.removeLastOccurrence("b")).isTrue();
        assertThat(list.removeAt(0)).isEqualTo("a");
        assertThat(list).containsExactly("b", "C", "b", "d", "e");
        assertThat(list.removeAllOccurrences("b")).isEqualTo(2);
        assertThat(list.pollLast()).contains("e");
        assertThat(list.pollFirst(5)).containsExactly("C", "d");
        assertThat(list.pollFirst(Duration.ofMillis(1))).isEmpty();
        assertThat(redis.run("TYPE list")).contains("none");
    }

    @Test
    void readsAndChangesListThatExceedsOneRequest() throws Exception {
        List<String> expected = new ArrayList<>(names(12_000));
        list.asList().addAll(expected);
        assertThat(list.range(IndexRange.from(0))).isEqualTo(expected);
        assertThat(list.range(IndexRange.last(11_000))).isEqualTo(expected.subList(1_000, 12_000));
        assertThat(list.indexOf(expected.get(11_111))).hasValue(11_111);

        assertThat(list.trim(IndexRange.last(1_000))).isEqualTo(11_000);
        expected.subList(0, 11_000).clear();
        for (List<String> each : List.of(expected, list.asList())) {
            each.subList(10, 400).clear();
            // The changes are at the ends of the iterator's batches.
            ListIterator<String> cursor = each.listIterator();
            IntStream.range(0, 256).forEach(i -> cursor.next());
            assertThat(cursor.hasNext()).isTrue();
            cursor.remove();
            cursor.add("added");
            IntStream.range(0, 3).forEach(i -> cursor.previous());
            cursor.set("replaced");
        }
        assertThat(text("LRANGE list 0 -1")).isEqualTo(expected.toString());
        assertThat(ImmutableList.copyOf(list.asDeque().descendingIterator())).isEqualTo(expected.reversed());

        List<String> drained = new ArrayList<>();
        assertThat(list.asDeque().drainTo(drained)).isEqualTo(expected.size());
        assertThat(drained).isEqualTo(expected);
    }

    @Test
    void listIteratorNeverRemovesAnotherElementThanItReturned() throws Exception {
        list.addAll(List.of("a", "b"));
        Iterator<String> elements = list.asDeque().iterator();
        elements.next();
        redis.run("LPOP list");

        assertThatThrownBy(elements::remove).isInstanceOf(ConcurrentModificationException.class);
        assertThat(list).containsExactly("b");
    }

    @Test
    void sortKeepsAllElementsAndTheTtlWhenTheListChangesMeanwhile() throws Exception {
        List<String> names = names(1_000);
        list.addAll(names.reversed());
        list.expire(HOUR);
        AtomicBoolean hasChanged = new AtomicBoolean();

        list.asList().sort((first, second) -> {
            if (!hasChanged.getAndSet(true)) {
                CompletableFuture.runAsync(() -> list.addFirst("last")).join();
            }
            return first.compareTo(second);
        });

        assertThat(list.pollLast()).contains("last");
        assertThat(list.range(IndexRange.from(0))).isEqualTo(names);
        assertAbout(HOUR, list.ttl(), "PTTL list");
    }

    @Test
    void listTakesItsEndsWithOneRequestEach() throws Exception {
        list.addAll(List.of("a", "b", "c"));
        List<String> operations = new CopyOnWriteArrayList<>();
        try (MurmurClient observed = MurmurClient.builder()
                .seed("127.0.0.1:" + CLUSTER.get().port("a"))
                .observer((operation, name) -> {
                    operations.add(operation);
                    return failure -> {};
                })
                .build()) {
            List<String> adapter = observed.cache(cache.name(), TEXT, TEXT)
                    .listView("list", TEXT)
                    .withOptions(PATIENT)
                    .asList();
            assertThat(List.of(adapter.getFirst(), adapter.getLast(), adapter.removeLast(), adapter.removeFirst()))
                    .containsExactly("a", "c", "c", "a");
        }
        assertThat(operations).containsExactly("list_range", "list_reverse_range", "list_pop_last", "list_pop_first");
    }

    @Test
    void undecodableElementLosesNoOtherElementOfItsBatch() {
        List<String> elements = List.of("1", "2", "text", "3");
        list.addAll(elements);
        set.addAll(elements);
        ListView<Long> numberList = cache.listView("list", Codec.decimal()).withOptions(PATIENT);
        SetView<Long> numberSet = cache.setView("set", Codec.decimal()).withOptions(PATIENT);
        List<Long> drained = new ArrayList<>();

        assertRejected(() -> numberList.asDeque().drainTo(drained), "the change itself was applied");
        assertRejected(() -> numberSet.pollRandom(4), "the change itself was applied");

        numberList.asDeque().drainTo(drained);
        assertThat(drained).containsExactly(1L, 2L, 3L);
        assertThat(numberSet.pollRandom(4)).containsExactlyInAnyOrder(1L, 2L, 3L);
    }

    @Test
    void keySetRemovesThousandsOfFields() {
        List<String> names = names(3_000);
        map.putAll(Maps.toMap(names, name -> "1"));
        Set<String> fields = map.asMap().keySet();

        assertThat(fields.removeAll(names.subList(0, 1_000))).isTrue();
        assertThat(fields.retainAll(Set.of(names.getFirst(), names.getLast()))).isTrue();
        assertThat(fields.remove("absent")).isFalse();
        assertThat(fields).containsExactly(names.getLast());
    }

    @Test
    void rejectsTaggedStringAsCollection() {
        cache.put("set", "text", PATIENT.tags("tag"));

        for (ThrowingCallable request : List.<ThrowingCallable>of(
                set::size,
                set::ttl,
                set::clear,
                () -> set.add("a"),
                () -> set.union(List.of()),
                () -> set.storeUnion(List.of(cache.setView("other", TEXT))))) {
            assertRejected(request, "holds a string, not a set");
        }
    }

    @Test
    @Tag("soak")
    @Timeout(600)
    void pollsMoreThanReplicasCanRepeatForARetry() {
        list.asList().addAll(Collections.nCopies(12, "x".repeat(1 << 20)));

        assertThat(list.pollFirst(12).size()).isEqualTo(12);
    }

    @Test
    void waitingConsumersTakeEachListElementOnceUntilInterrupted() throws Exception {
        BlockingQueue<String> processed = new LinkedBlockingQueue<>();
        Callable<Void> consumer = () -> {
            while (true) {
                processed.add(list.asDeque().take());
            }
        };
        List<String> seen = new ArrayList<>();
        List<Future<Void>> consumers;
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            consumers = Stream.generate(() -> threads.submit(consumer)).limit(4).toList();
            try {
                for (List<String> batch : Lists.partition(names(30), 3)) {
                    redis.run("RPUSH list " + String.join(" ", batch));
                    for (int i = 0; i < batch.size(); i++) {
                        seen.add(processed.take());
                    }
                }
            } finally {
                threads.shutdownNow();
            }
        }
        consumers.forEach(stopped -> assertThatThrownBy(stopped::get).hasCauseInstanceOf(InterruptedException.class));
        assertThat(seen).containsExactlyInAnyOrderElementsOf(names(30));
    }

    @Test
    void choosesRandomMembers() {
        List<String> names = names(1_000);
        set.addAll(names);
        assertThat(set.random(20)).hasSize(20).isSubsetOf(names).isNotEqualTo(set.random(20));

        Set<String> polled = set.pollRandom(600);
        assertThat(polled).hasSize(600);
        assertThat(set.pollRandom(600)).hasSize(400).doesNotContainAnyElementsOf(polled);
        assertThat(set.random(1)).isEmpty();
    }

    @ParameterizedTest(name = "{0} members, other cache: {1}")
    @CsvSource({"6, false", "9000, false", "600, true"})
    void combinesSets(int size, boolean usesOtherCache) throws Exception {
        List<String> names = names(size);
        Set<String> first = new HashSet<>(names.subList(0, size * 2 / 3));
        Set<String> second = new HashSet<>(names.subList(size / 2, size));
        SetView<String> other = (usesOtherCache ? TestCluster.strings(client) : cache).setView("other", TEXT);
        SetView<String> absent = cache.setView("absent", TEXT);
        SetView<String> target = cache.setView("target", TEXT).withOptions(PATIENT.ttl(HOUR));
        set.addAll(first);
        other.withOptions(PATIENT).addAll(second);

        assertThat(set.union(List.of(other, absent, set))).isEqualTo(Sets.union(first, second));
        assertThat(set.intersection(List.of(other))).isEqualTo(Sets.intersection(first, second));
        assertThat(set.intersection(List.of(other, absent))).isEmpty();
        assertThat(set.difference(List.of(absent, other))).isEqualTo(Sets.difference(first, second));

        target.storeUnion(List.of(set, other));
        assertThat(text("SCARD target")).isEqualTo(Integer.toString(size));
        assertAbout(HOUR, target.ttl(), "PTTL target");
        target.storeDifference(List.of(target, other));
        assertThat(ImmutableSet.copyOf(target)).isEqualTo(Sets.difference(first, second));
        target.storeIntersection(List.of(target, other));
        assertThat(text("EXISTS target")).isEqualTo("0");
    }

    @Test
    void storedCombinationKeepsTtlsOfMembersAndRejectsOtherTypes() throws Exception {
        SetView<String> other = cache.setView("other", TEXT);
        set.addAll(List.of("a", "b"));
        other.add("a");
        redis.run("SEXPIRE other 3600 MEMBERS 1 a");
        set.storeUnion(List.of(set, other));
        assertThat(text("STTL set MEMBERS 2 a b")).matches("\\[3[56]\\d\\d, -1]");

        map.put("a", "1");
        SetView<String> wrong = cache.setView("map", TEXT).withOptions(PATIENT);
        String reason = "key 'map' of cache '" + cache.name() + "', the key holds a hash, not a set";
        assertRejected(() -> set.union(List.of(wrong)), reason);
        assertRejected(() -> set.storeUnion(List.of(other, wrong)), reason);
        assertRejected(() -> wrong.storeUnion(List.of(set)), reason);
        assertThatThrownBy(() -> set.storeUnion(List.of())).isInstanceOf(IllegalArgumentException.class);
        assertThat(List.of(set.size(), map.size())).containsExactly(2L, 1L);
    }

    @Test
    void unionIsAtomicWhileAnotherClientMovesMembers() throws Exception {
        List<String> names = names(3_000);
        set.addAll(names);
        List<SetView<String>> others = List.of(cache.setView("other", TEXT));
        AtomicBoolean isDone = new AtomicBoolean();
        AtomicInteger moves = new AtomicInteger();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<?> mover = threads.submit(() -> {
                while (!isDone.get()) {
                    redis.run("SMOVE set other " + names.get(moves.getAndIncrement() % names.size()));
                }
                return null;
            });
            try {
                for (int unions = 0; unions < 5 || (moves.get() < 10 && !mover.isDone()); unions++) {
                    assertThat(set.union(others).size()).isEqualTo(names.size());
                }
            } finally {
                isDone.set(true);
            }
            mover.get();
        }
    }

    @Test
    @Tag("soak")
    @Timeout(600)
    void combinesSetsThatExceedOneReply() {
        Set<String> names = new HashSet<>();
        SetView<String> other = cache.setView("other", TEXT).withOptions(PATIENT);
        for (List<String> part : Lists.partition(names(200_000), 10_000)) {
            List<String> padded =
                    part.stream().map(name -> name + "x".repeat(60)).toList();
            (names.size() < 100_000 ? set : other).addAll(padded);
            names.addAll(padded);
        }
        assertThat(set.union(List.of(other)).equals(names)).isTrue();
        set.storeUnion(List.of(set, other));
        assertThat(set.size()).isEqualTo(names.size());
        assertThat(set.difference(List.of(other)).size()).isEqualTo(100_000);
    }

    @Test
    void listsTtlsAndSetOperationsWorkInATransaction() {
        SetView<String> other = cache.setView("other", TEXT);
        list.addAll(names(1_000));
        map.put("taken", "0", HOUR);
        other.addAll(List.of("x", "y"));
        sorted.addAll(Map.of("a", 1.0, "b", 2.0));
        AtomicInteger runs = new AtomicInteger();

        client.transaction(PATIENT, tx -> {
            String element = tx.view(list).pollFirst().orElseThrow();
            tx.view(map).merge("taken", element, String::concat);
            tx.view(set).asSet().add(element);
            tx.view(set).storeUnion(List.of(set, other));
            tx.view(set).expire(DAY);
            tx.view(sorted).removeRangeByScore(0, 1);
            assertThat(tx.view(other).pollRandom(1)).hasSize(1);
            assertThat(tx.view(set).intersection(List.of(other))).hasSize(1);
            assertThat(tx.view(map).ttl("taken").remaining()).isPresent();
            assertThat(tx.view(set).ttl().remaining()).isPresent();
            assertThatThrownBy(() -> tx.view(list).pollFirst(HOUR)).hasMessageContaining("cannot wait");
            assertThat(set.isEmpty()).isTrue();
            if (runs.incrementAndGet() == 1) {
                CompletableFuture.runAsync(() -> list.addFirst("first")).join();
            }
        });

        assertThat(runs).hasValue(2);
        assertThat(set).containsExactlyInAnyOrder("first", "x", "y");
        assertThat(map.get("taken")).contains("0first");
        assertThat(List.of(list.size(), sorted.size(), other.size())).containsExactly(1_000L, 1L, 1L);
        assertThat(set.ttl().remaining()).isPresent();
    }

    @Test
    void scanDoesNotRepeatMembersWhenSetBecomesPaged() {
        List<String> small = IntStream.range(0, 600).mapToObj(Integer::toString).toList();
        set.addAll(small);
        Iterator<String> members = set.iterator();
        List<String> seen = Lists.newArrayList(members.next());
        set.addAll(names(1_000));
        members.forEachRemaining(seen::add);

        assertThat(seen).doesNotHaveDuplicates().containsAll(small);
    }

    @Test
    void everyViewExpiresAndClearsItsKey() throws Exception {
        map.put("a", "1");
        set.addAll(names(1_000));
        sorted.add("a", 1);
        list.addLast("a");
        queue.send("a");
        assertRejected(() -> cache.setView("map", TEXT).clear(), "holds a hash, not a set");

        for (var view : Map.of("map", map, "set", set, "sorted", sorted, "list", list, "queue", queue)
                .entrySet()) {
            String key = view.getKey();
            assertThat(view.getValue().expire(HOUR)).isTrue();
            assertAbout(HOUR, view.getValue().ttl(), "PTTL " + key);
            assertThat(view.getValue().persist()).isTrue();
            assertThat(view.getValue().ttl())
                    .matches(ttl -> ttl.exists() && ttl.remaining().isEmpty());
            assertThat(text("PTTL " + key)).isEqualTo("-1");

            view.getValue().clear();
            assertThat(text("EXISTS " + key)).isEqualTo("0");
            assertThat(List.of(view.getValue().ttl().exists(), view.getValue().expire(HOUR)))
                    .containsOnly(false);
        }
    }

    @ParameterizedTest(name = "{0} fields")
    @ValueSource(ints = {1, 1_000})
    void keyAndFieldsHaveIndependentTtls(int size) throws Exception {
        List<String> fields = names(size);
        String field = fields.getFirst();
        assertThat(map.putAll(Maps.toMap(fields, name -> "1"), HOUR)).isEqualTo(size);
        assertAbout(HOUR, map.ttl(field), "HPTTL map FIELDS 1 " + field);
        assertThat(List.of(map.ttl().remaining(), cache.ttl("map").remaining())).containsOnly(Optional.empty());

        assertThat(cache.expire("map", DAY)).isTrue();
        assertAbout(DAY, cache.ttl("map"), "PTTL map");
        assertThat(map.persist(field)).isTrue();
        assertThat(text("HPTTL map FIELDS 1 " + field)).isEqualTo("[-1]");
        assertAbout(DAY, map.ttl(), "PTTL map");

        // The key ends with its last field, whatever its own TTL.
        map.putAll(Maps.toMap(fields, name -> "2"), HOUR);
        assertThat(cache.persist("map")).isTrue();
        assertThat(text("PTTL map")).isEqualTo("-1");
        map.putAll(Maps.toMap(fields, name -> "3"), Duration.ofMillis(50));
        cache.persist("map");
        Await.until("the key has expired", () -> !cache.ttl("map").exists());
    }

    @Test
    void changesOfAFieldKeepOrRemoveItsTtl() throws Exception {
        assertThat(map.putIfAbsent("a", "1", HOUR)).isTrue();
        assertThat(map.putIfAbsent("a", "2", DAY)).isFalse();
        assertThat(map.merge("a", "+", String::concat)).contains("1+");
        assertAbout(HOUR, map.ttl("a"), "HPTTL map FIELDS 1 a");
        assertThat(map.expire("a", DAY)).isTrue();
        assertAbout(DAY, map.ttl("a"), "HPTTL map FIELDS 1 a");
        assertThat(map.getAndPut("a", "3")).contains("1+");
        assertThat(map.ttl("a")).matches(ttl -> ttl.exists() && ttl.remaining().isEmpty());

        assertThat(List.of(map.expire("b", HOUR), map.persist("b"), map.ttl("b").exists()))
                .containsOnly(false);
        assertThat(map.replace("b", "1")).isEmpty();
        assertThat(map.put("b", "1", Duration.ofMillis(1))).isTrue();
        Await.until("the field has expired", () -> map.size() == 1);
        assertThat(map.compareAndRemove("a", "2")).isFalse();
        assertThat(map.compute("a", (field, value) -> null)).isEmpty();
        assertThat(map.isEmpty()).isTrue();
    }

    /** Checks a TTL that was set during this test, as Java and a Redis command report it. */
    private void assertAbout(Duration expected, TtlResult actual, String command) throws IOException {
        Duration redisTtl = Duration.ofMillis(Long.parseLong(text(command).replaceAll("[\\[\\]]", "")));
        assertThat(List.of(actual.remaining().orElseThrow(), redisTtl))
                .allSatisfy(ttl -> assertThat(ttl).isCloseTo(expected, Duration.ofMinutes(5)));
    }

    @Test
    void threadsOfOneClientComputeWithoutConflicts() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        inParallel(
                48,
                thread -> client.cache(cache.name(), TEXT, TEXT)
                        .mapView("map", TEXT, Codec.decimal())
                        .withOptions(PATIENT)
                        .compute("field-" + thread % 2, (field, count) -> {
                            runs.incrementAndGet();
                            return count == null ? 1 : count + 1;
                        }));

        assertThat(map.asMap()).isEqualTo(Map.of("field-0", "24", "field-1", "24"));
        assertThat(runs).hasValue(48);
    }

    @Test
    @Tag("soak")
    @Timeout(600)
    @OwnCluster
    void changesOfSeveralClientsAreAppliedOnceWhileANodeStops() throws Exception {
        CLUSTER.get().add("c");
        CLUSTER.get().start("c");
        CLUSTER.get().awaitConnected();
        AtomicInteger started = new AtomicInteger();
        CompletableFuture<Void> isBusy = new CompletableFuture<>();
        Set<String> polled = ConcurrentHashMap.newKeySet();
        try (MurmurClient second = CLUSTER.get().client();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<?> stopped = threads.submit(() -> {
                isBusy.get(5, TimeUnit.MINUTES);
                CLUSTER.get().stop("c");
                return null;
            });
            inParallel(32, thread -> {
                Cache<String, String> own = (thread % 2 == 0 ? client : second).cache(cache.name(), TEXT, TEXT);
                MapView<String, Long> counts =
                        own.mapView("map", TEXT, Codec.decimal()).withOptions(PATIENT);
                ListView<String> shared = own.listView("list", TEXT).withOptions(PATIENT);
                for (int i = 0; i < 10; i++) {
                    if (started.incrementAndGet() == 100) {
                        isBusy.complete(null);
                    }
                    shared.addLast(thread + "-" + i);
                    counts.merge("count", 1L, Long::sum);
                    polled.add(shared.pollFirst().orElseThrow());
                }
            });
            stopped.get();
        }
        assertThat(map.get("count")).contains("320");
        assertThat(polled).hasSize(320);
        assertThat(list).isEmpty();
    }

    private static void inParallel(int threadCount, IntConsumer task) throws Exception {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<?> done : IntStream.range(0, threadCount)
                    .mapToObj(i -> threads.submit(() -> task.accept(i)))
                    .toList()) {
                done.get();
            }
        }
    }

    @Test
    void computeRunsAgainAfterAConflictAndRethrowsExceptions() {
        List<String> inputs = new ArrayList<>();
        Optional<String> result = map.compute("a", (field, value) -> {
            inputs.add(String.valueOf(value));
            if (inputs.size() < 3) {
                map.increment(field, 1);
            }
            return value + "!";
        });

        assertThat(inputs).containsExactly("null", "1", "2");
        assertThat(result).contains("2!");
        RuntimeException failure = new IllegalStateException();
        assertThatThrownBy(() -> map.compute("a", (field, value) -> {
                    throw failure;
                }))
                .isSameAs(failure);
        assertThat(map.get("a")).contains("2!");
    }

    @Test
    void errorsNameTheDataWithoutQuotingIt() {
        String secret = "secret".repeat(1_000);
        map.put("count", secret);
        list.addLast(secret);
        cache.put("text", secret);
        Cache<String, Long> numbers = client.cache(cache.name(), TEXT, Codec.decimal());
        String inCache = "' of cache '" + cache.name() + "'";
        String undecodable = inCache + ": not a decimal 64-bit integer";

        assertThatThrownBy(() -> cache.mapView("map", TEXT, Codec.decimal()).get("count"))
                .hasMessageEndingWith("a value of 5.9 KiB in field 'count' at key 'map" + undecodable)
                .satisfies(error ->
                        assertThat(Throwables.getStackTraceAsString(error)).doesNotContain("secret"));
        assertRejected(() -> numbers.get("text"), "a string of 5.9 KiB at key 'text" + undecodable);
        assertThat(numbers.getAll(List.of("text")).failed().get("text")).hasMessageEndingWith("'text" + undecodable);
        assertRejected(() -> cache.get("list"), "'list" + inCache + ": the key holds a list, not a string");
        assertThatThrownBy(() -> cache.increment("map", 1))
                .hasMessageContainingAll("a hash, not a string", "'map" + inCache);
        assertRejected(() -> numbers.near(1 << 20, HOUR).get("text"), "'text" + undecodable);
        assertRejected(
                () -> numbers.loading(key -> Optional.of(1L), LoadingOptions.defaults())
                        .get("map"),
                "'map" + inCache);
        assertThatThrownBy(() -> cache.listView("list", Codec.decimal()).pollFirst())
                .hasMessageEndingWith("the change itself was applied")
                .matches(error -> ((MurmurException) error).effect() == MurmurException.Effect.UNKNOWN);
    }

    @Test
    void changeFeedReportsCollectionsWithTheirTypes() {
        map.put("a", "1");
        set.addAll(names(1_000));
        sorted.add("a", 1);
        list.addLast("a");
        queue.send("a");
        Map<String, CollectionType> types = new HashMap<>();
        try (ChangeFeed<String, String> feed = cache.changesAfter(ChangeFeed.START)) {
            Iterator<ChangeEvent<String, String>> events = feed.iterator();
            assertThat(events.next()).isInstanceOf(ChangeEvent.SnapshotStart.class);
            while (types.size() < 5) {
                var change = (ChangeEvent.CollectionChange<String, String>) events.next();
                types.put(change.key(), change.type());
            }
        }
        assertThat(Stream.of("map", "set", "sorted", "list", "queue").map(types::get))
                .containsExactly(CollectionType.values());
    }

    /** Returns sorted names. A thousand of them are stored in pages. */
    private static List<String> names(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "element-" + (100_000 + i))
                .toList();
    }

    @Test
    void iteratesOverLargeCollectionsWhileElementsAreRemoved() throws Exception {
        List<String> names = names(3_000);
        map.putAll(names.stream().collect(Collectors.toMap(name -> name, name -> name)));
        set.addAll(names);
        sorted.addAll(names.stream().collect(Collectors.toMap(name -> name, name -> 1.0)));
        assertThat(List.of(map.size(), set.size(), sorted.size())).containsOnly(3_000L);
        assertThat(text("HGET map element-102345")).isEqualTo("element-102345");

        assertThat(drain(map, Map.Entry::getValue, map::removeAll).sorted().toList())
                .isEqualTo(names);
        assertThat(drain(set, member -> member, set::removeAll).sorted().toList())
                .isEqualTo(names);
        assertThat(drain(sorted, ScoredMember::member, sorted::removeAll).toList())
                .isEqualTo(names);
    }

    /** Iterates over a view, and removes the visited elements after every other batch. */
    private static <T> Stream<String> drain(Iterable<T> view, Function<T, String> name, Consumer<List<String>> remove) {
        List<String> seen = new ArrayList<>();
        for (T element : view) {
            seen.add(name.apply(element));
            if (seen.size() % 512 == 0) {
                remove.accept(seen.subList(seen.size() - 512, seen.size()));
            }
        }
        return seen.stream();
    }

    @Test
    void splitsBatchesOfLargeElements() throws Exception {
        String value = "x".repeat(1 << 20);
        List<String> fields = IntStream.range(0, 16).mapToObj(Integer::toString).toList();
        map.putAll(fields.stream().skip(2).collect(Collectors.toMap(field -> field, field -> value)));
        map.putAll(Map.of("0", value, "1", value));
        assertRejected(() -> map.getAll(fields), "request fewer");
        assertThat(map).map(Map.Entry::getKey).containsExactlyInAnyOrderElementsOf(fields);

        queue.sendAll(List.of(value, "small"));
        assertThat(queue.receive(10, HOUR))
                .map(message -> message.body().length())
                .containsExactly(1 << 20);
    }

    @Test
    void rejectsInvalidRequestsWithoutChanges() throws Exception {
        cache.put("set", "text");
        redis.run("RPUSH queue a");
        map.putAll(Map.of("text", "01", "max", Long.toString(Long.MAX_VALUE)));

        assertRejected(() -> set.add("a"), "holds a string, not a set");
        assertRejected(() -> set.iterator().hasNext(), "key 'set' of cache '" + cache.name() + "'");
        assertRejected(() -> queue.receive(HOUR), "holds a list, not a stream");
        assertRejected(() -> cache.sortedSetView("map", TEXT).size(), "holds a hash, not a sorted set");
        assertRejected(() -> map.increment("text", 1), "field 'text' is not a decimal");
        assertRejected(() -> map.increment("max", 1), "overflow");
        assertRejected(() -> map.put("big", "x".repeat(8 << 20)), "limits.max-value-bytes");
        assertRejected(() -> map.removeAll(Collections.nCopies(10_001, "text")), "split it");
        assertRejected(() -> sorted.addAll(Map.of("a", 1.0, "b", Double.NaN)), "NaN");
        assertRejected(
                () -> client.cache("unknown", TEXT, TEXT).setView("k", TEXT).add("a"), "unknown");
        assertRejected(
                () -> client.cache("murmur.locks", TEXT, TEXT)
                        .setView("k", TEXT)
                        .add("a"),
                "murmur.locks");

        assertThat(cache.get("set")).contains("text");
        assertThat(map.size()).isEqualTo(2);
        assertThat(sorted).isEmpty();
    }

    /** Runs a Redis command that returns a string. */
    private String text(String command) throws IOException {
        return redis.run(command).replace("\"", "");
    }

    private static void assertRejected(ThrowingCallable request, String reason) {
        assertThatThrownBy(request).isInstanceOf(InvalidRequestException.class).hasMessageContaining(reason);
    }

    @Test
    void ttlAppliesOnlyToNewCollections() throws Exception {
        client.alterCache(cache.name(), CacheOptions.defaults().ttl(HOUR));
        map.put("a", "1");
        set.withOptions(PATIENT.noExpiry()).add("a");
        set.add("b");
        assertThat(redis.run("TTL set")).endsWith("-1");
        String expiry = redis.run("PEXPIRETIME map");
        map.withOptions(PATIENT.noExpiry()).put("b", "2");
        assertThat(redis.run("PEXPIRETIME map")).isEqualTo(expiry).doesNotContain("-");
    }

    @Test
    void queuesAndStreamsDoNotInheritTheDefaultTtl() throws Exception {
        client.alterCache(cache.name(), CacheOptions.defaults().ttl(HOUR));
        queue.send("job");
        cache.queueView("expiring", TEXT, HOUR).withOptions(PATIENT.ttl(HOUR)).send("job");
        redis.run("XADD added * body job");
        redis.run("XGROUP CREATE created workers 0 MKSTREAM");
        redis.send("EVAL", "redis.call('XADD', 'scripted', '*', 'body', 'job')", "0");
        redis.receive();
        redis.send("EVAL", "redis.call('RESTORE', 'restored', 0, redis.call('DUMP', 'expiring'))", "0");
        redis.receive();
        redis.run("RPUSH list element");

        for (String key : List.of("queue", "added", "created", "scripted", "restored")) {
            assertThat(redis.run("TTL " + key)).as(key).endsWith("-1");
        }
        assertThat(List.of(redis.run("TTL expiring"), redis.run("TTL list"))).noneMatch(ttl -> ttl.contains("-"));
    }

    @Test
    void redisAndJavaWorkersShareAQueue() throws Exception {
        assertThat(queue.receive(Duration.ofMillis(1))).isEmpty();
        assertThat(redis.run("TYPE queue")).contains("none");
        String first = text("XADD queue * other field body first");
        String second = queue.send("second");

        QueueMessage<String> message = queue.receive(HOUR).orElseThrow();
        assertThat(List.of(message.id(), message.body())).containsExactly(first, "first");
        assertThat(redis.run("XREADGROUP GROUP workers w STREAMS queue >"))
                .contains(second, "second")
                .doesNotContain("first");
        assertThat(queue.inFlightCount()).isEqualTo(2);
        assertThat(queue.release(message)).isTrue();
        assertThat(redis.run("XAUTOCLAIM queue workers w 3600000 0 JUSTID"))
                .contains(first)
                .doesNotContain(second);
        assertThat(queue.acknowledge(message)).isFalse();

        redis.run("XDEL queue " + first);
        QueueMessage<String> again = cache.queueView("queue", TEXT, Duration.ofMillis(1))
                .receive(2, HOUR)
                .getFirst();
        assertThat(again.id()).isEqualTo(second);
        assertThat(again.deliveryCount()).isEqualTo(2);
        assertThat(queue.extend(again)).isTrue();
        assertThat(queue.acknowledge(again)).isTrue();
        assertThat(List.of(queue.size(), queue.inFlightCount())).containsOnly(0L);
    }

    @Test
    void javaWorkerReceivesMessageThatRedisWorkerReleased() throws Exception {
        queue.send("first");
        String second = queue.send("second");
        assertThat(queue.receive(HOUR)).isPresent();
        for (String mode : List.of("SILENT", "FATAL")) {
            redis.run("XREADGROUP GROUP workers w STREAMS queue >");
            redis.run("XNACK queue workers " + mode + " IDS 1 " + second);

            QueueMessage<String> message = queue.receive(Duration.ZERO).orElseThrow();
            assertThat(message.id()).isEqualTo(second);
            assertThat(message.deliveryCount()).isGreaterThan(1);
        }
    }

    @Test
    void acknowledgesUnreadableMessageButKeepsItForOtherGroups() throws Exception {
        redis.run("XGROUP CREATE queue audit 0 MKSTREAM");
        String id = text("XADD queue * payload body");
        QueueMessage<String> message = queue.receive(HOUR).orElseThrow();

        assertRejected(message::body, "no 'body' field");
        assertThatThrownBy(() -> cache.queueView("other", TEXT, HOUR).acknowledge(message))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(queue.acknowledge(message)).isTrue();
        assertThat(redis.run("XREADGROUP GROUP audit a STREAMS queue >")).contains(id);
    }

    @Test
    void concurrentWorkersReceiveEachMessageOnceUntilInterrupted() throws Exception {
        List<String> bodies =
                IntStream.range(1_000, 2_000).mapToObj(i -> i + "x".repeat(100)).toList();
        BlockingQueue<String> processed = new LinkedBlockingQueue<>();
        Callable<Void> worker = () -> {
            while (true) {
                List<QueueMessage<String>> messages = queue.receive(50, HOUR);
                queue.acknowledgeAll(messages);
                messages.forEach(message -> processed.add(message.body()));
            }
        };
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        List<Future<Void>> workers =
                Stream.generate(() -> threads.submit(worker)).limit(4).toList();
        List<String> seen = new ArrayList<>();
        try {
            queue.sendAll(bodies);
            while (seen.size() < bodies.size()) {
                seen.add(processed.take());
            }
        } finally {
            threads.shutdownNow();
        }
        workers.forEach(stopped -> assertThatThrownBy(stopped::get).hasCauseInstanceOf(InterruptedException.class));
        assertThat(seen.stream().sorted().toList()).isEqualTo(bodies);
        assertThat(queue.size()).isZero();
    }

    @Test
    void changesReachBlockedAndTrackingRedisClients() throws Exception {
        redis.send("BZPOPMIN", "sorted", "0");
        sorted.add("member", 1);
        assertThat(redis.receive()).contains("member");
        redis.send("BLPOP", "list", "0");
        list.addLast("element");
        assertThat(redis.receive()).contains("element");
        redis.send("XREAD", "BLOCK", "0", "STREAMS", "queue", "0");
        String id = queue.send("job");
        assertThat(redis.receive()).contains(id);

        redis.run("HELLO 3");
        redis.run("CLIENT TRACKING ON");
        redis.run("HGET map a");
        map.put("a", "1");
        assertThat(redis.receive()).contains("invalidate");
    }

    @Test
    void publishesKeyspaceNotifications() throws Exception {
        redis.run("CONFIG SET notify-keyspace-events KA");
        redis.run("PSUBSCRIBE __keyspace@0__:*");
        assertNotified(() -> map.put("a", "1"), "hset");
        assertNotified(() -> set.add("a"), "sadd");
        assertNotified(() -> sorted.add("a", 1), "zadd");
        assertNotified(() -> queue.send("a"), "xadd");
        assertNotified(sorted::pollLast, "zpopmax");
        assertNotified(() -> {}, "del");

        assertNotified(() -> map.put("a", "1", HOUR), "hexpire");
        assertNotified(() -> map.persist("a"), "hpersist");
        assertNotified(() -> map.getAndPut("b", "1"), "hset");
        assertNotified(() -> map.getAndRemove("b"), "hdel");
        assertNotified(() -> map.expire(HOUR), "expire");
        assertNotified(map::persist, "persist");
        assertNotified(map::clear, "del");
        assertNotified(() -> set.storeIntersection(List.of(set)), "sinterstore");
        assertNotified(() -> set.pollRandom(1), "spop");
        sorted.addAll(Map.of("a", 1.0, "b", 2.0));
        assertNotified(() -> sorted.removeRangeByScore(1, 1), "zremrangebyscore");
        assertNotified(() -> sorted.removeRange(IndexRange.first(1)), "zremrangebyrank");
        assertNotified(() -> list.addAll(names(5)), "rpush");
        assertNotified(() -> list.addFirst("a"), "lpush");
        assertNotified(() -> list.add(1, "b"), "linsert");
        assertNotified(() -> list.set(1, "c"), "lset");
        assertNotified(() -> list.removeAt(1), "lrem");
        assertNotified(() -> list.trim(IndexRange.first(3)), "ltrim");
        assertNotified(list::pollFirst, "lpop");
        assertNotified(list::pollLast, "rpop");
    }

    /** Skips duplicates of earlier notifications, which retries can cause. */
    private void assertNotified(Runnable change, String event) throws IOException {
        change.run();
        String message;
        do {
            message = redis.receive();
            assertThat(message).contains("pmessage");
        } while (!message.contains("\"" + event + "\""));
    }
}
