package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.InvalidRequestException;
import io.murmur.client.MapView;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueMessage;
import io.murmur.client.QueueView;
import io.murmur.client.RequestOptions;
import io.murmur.client.ScoredMember;
import io.murmur.client.SetView;
import io.murmur.client.SortedSetView;
import io.murmur.fixtures.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the Java client's collection views together with a Redis client. */
@Timeout(60)
class CollectionViewsTest {
    private static final Codec<String> TEXT = Codec.string();
    private static final Duration HOUR = Duration.ofHours(1);
    private static final RequestOptions PATIENT = RequestOptions.defaults().timeout(Duration.ofMinutes(1));

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private MurmurClient client;
    private Cache<String, String> cache;
    private RespClient redis;
    private MapView<String, String> map;
    private SetView<String> set;
    private SortedSetView<String> sorted;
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
        assertThat(sorted.range(2, 5)).map(ScoredMember::member).containsExactly("c", "d");
        assertThat(sorted.reverseRange(1, 2)).map(ScoredMember::member).containsExactly("c", "b");
        assertThat(sorted.range(Long.MAX_VALUE, 1)).isEmpty();
        assertThat(sorted.rangeByScore(2, 3)).map(ScoredMember::score).containsExactly(2.0, 3.0);
        assertThat(sorted.count(2, 3)).isEqualTo(2);
        assertThat(sorted.count(9, 0)).isZero();
        assertThat(sorted.pollFirst()).map(ScoredMember::member).contains("a");
        assertThat(sorted.pollLast()).map(ScoredMember::member).contains("d");
        assertThat(sorted.removeAll(List.of("a", "b", "c"))).isEqualTo(2);
        assertThat(sorted.pollFirst()).isEmpty();
    }

    @Test
    void iteratesOverLargeCollectionsWhileElementsAreRemoved() throws Exception {
        List<String> names =
                IntStream.range(10_000, 13_000).mapToObj(i -> "element-" + i).toList();
        map.putAll(names.stream().collect(Collectors.toMap(name -> name, name -> name)));
        set.addAll(names);
        sorted.addAll(names.stream().collect(Collectors.toMap(name -> name, name -> 1.0)));
        assertThat(List.of(map.size(), set.size(), sorted.size())).containsOnly(3_000L);
        assertThat(text("HGET map element-12345")).isEqualTo("element-12345");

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
    }

    /** Skips duplicates of earlier notifications, which retries can cause. */
    private void assertNotified(Runnable change, String event) throws IOException {
        change.run();
        String message;
        do {
            message = redis.receive();
            assertThat(message).contains("pmessage");
        } while (!message.contains(event));
    }
}
