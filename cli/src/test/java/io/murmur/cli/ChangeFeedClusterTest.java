package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Iterators;
import io.murmur.client.Cache;
import io.murmur.client.ChangeEvent;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.node.Http;
import io.murmur.node.Node;
import io.murmur.node.SharedCluster;
import io.murmur.node.TestCluster;
import io.murmur.protocol.ChangePosition;
import io.murmur.protocol.ClientReply;
import io.murmur.protocol.feed.ConsumerStateEntry;
import io.murmur.spi.AccessCounters;
import io.murmur.spi.Storage;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests change-feed consumers on three nodes. The simulator covers delivery during node failures. */
@Timeout(120)
class ChangeFeedClusterTest {

    private static final RequestOptions QUORUM = RequestOptions.defaults().consistency(ConsistencyLevel.QUORUM);
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    @RegisterExtension
    static final SharedCluster CLUSTER = new SharedCluster("a", "b", "c");

    private final AtomicReference<TestCluster> started = new AtomicReference<>();
    private final AtomicReference<MurmurClient> connected = new AtomicReference<>();
    private String cacheName = "";

    @BeforeEach
    void start() throws Exception {
        started.set(CLUSTER.get());
        connected.set(cluster().client());
        cacheName = CLUSTER.newCache();
    }

    @AfterEach
    void stop() throws Exception {
        connected.get().close();
    }

    private TestCluster cluster() {
        return started.get();
    }

    private Cache<String, String> cache() {
        return connected.get().cache(cacheName, Codec.string(), Codec.string());
    }

    private void put(String key, String value) {
        cache().put(key, value, QUORUM);
    }

    /** Applies changes from the feed to {@code copy} until it equals {@code expected}. */
    private static void consumeUntil(
            ChangeFeed<String, String> feed, Map<String, String> copy, Map<String, String> expected) {
        Await.until("the copy has " + expected.keySet(), () -> {
            for (ChangeEvent<String, String> change : feed.poll(POLL_TIMEOUT)) {
                switch (change) {
                    case ChangeEvent.Put<String, String> put -> copy.put(put.key(), put.value());
                    case ChangeEvent.Delete<String, String> removed -> copy.remove(removed.key());
                    case ChangeEvent.SnapshotStart<String, String> ignored -> copy.clear();
                    case ChangeEvent.CollectionChange<String, String> collection ->
                        copy.put(collection.key(), collection.type().name());
                    case ChangeEvent.Unreadable<String, String> unreadable -> copy.put(unreadable.key(), "unreadable");
                }
            }
            return copy.equals(expected);
        });
    }

    @Test
    void deliversPutsDeletesExpirationsAndClears() throws Exception {
        put("before", "1");
        Map<String, String> copy = new HashMap<>();
        try (ChangeFeed<String, String> feed = cache().changes("copy")) {
            consumeUntil(feed, copy, Map.of("before", "1"));

            put("a", "1");
            put("a", "2");
            put("short", "1");
            consumeUntil(feed, copy, Map.of("before", "1", "a", "2", "short", "1"));

            cache().put("short", "1", QUORUM.ttl(Duration.ofMillis(700)));
            cache().delete("before", QUORUM);
            consumeUntil(feed, copy, Map.of("a", "2"));

            cache().clear();
            put("b", "3");
            consumeUntil(feed, copy, Map.of("b", "3"));

            try (RespClient redis = new RespClient(cluster().node("a").respPort())) {
                assertThat(redis.execute("SELECT", cacheName)).isEqualTo("OK");
                assertThat(redis.execute("HSET", "hash", "field", "value")).isEqualTo("1");
            }
            consumeUntil(feed, copy, Map.of("b", "3", "hash", "HASH"));
        }
    }

    @Test
    void reportsWhyFeedRestartsFromSnapshot() throws Exception {
        try (ChangeFeed<String, String> feed = cache().changes("group")) {
            assertThat(nextReason(feed)).isEqualTo(ChangeEvent.Reason.NEW);
            cache().clear();
            // The consumer finds its group deleted before the journal reports the clear.
            feed.commit();
            assertThat(nextReason(feed)).isEqualTo(ChangeEvent.Reason.CLEARED);
        }
        String longAgo = new ChangePosition(1, 1, 1, ClientReply.Keys.NO_SLOT, null, 0).toString();
        try (ChangeFeed<String, String> feed = cache().changesAfter(longAgo);
                Stream<String> body = events("a", longAgo).body()) {
            assertThat(nextReason(feed)).isEqualTo(ChangeEvent.Reason.FELL_BEHIND);
            assertThat(next(body.iterator(), "data: ")).contains("\"reason\":\"fell-behind\"");
        }
    }

    private static ChangeEvent.Reason nextReason(ChangeFeed<String, String> feed) {
        return ((ChangeEvent.SnapshotStart<String, String>)
                        feed.poll(Duration.ofMinutes(1)).getFirst())
                .reason();
    }

    @Test
    void secondConsumerResumesFromGroupPosition() {
        put("a", "1");
        Map<String, String> first = new HashMap<>();
        // A snapshot would remove the marker. The feed may repeat "a", which it does after a pause of the nodes.
        Map<String, String> second = new HashMap<>(Map.of("marker", "", "a", "1"));
        try (ChangeFeed<String, String> other = cache().changes("group")) {
            try (ChangeFeed<String, String> feed = cache().changes("group")) {
                consumeUntil(feed, first, Map.of("a", "1"));
                feed.commit();
            }
            put("b", "2");

            consumeUntil(other, second, Map.of("marker", "", "a", "1", "b", "2"));
        }
    }

    @Test
    void redeliversUnacknowledgedChanges() {
        try (ChangeFeed<String, String> feed = cache().changes("group")) {
            consumeUntil(feed, new HashMap<>(), Map.of());
            feed.commit();
            put("a", "1");
            Await.until(
                    "the change is delivered", () -> !feed.poll(POLL_TIMEOUT).isEmpty());
        }

        try (ChangeFeed<String, String> feed = cache().changes("group")) {
            consumeUntil(feed, new HashMap<>(), Map.of("a", "1"));
        }
    }

    @Test
    @Tag("slow")
    void missesNoChangesDuringRollingRestart() throws Exception {
        Map<String, String> copy = new HashMap<>();
        Map<String, String> expected = new HashMap<>();
        try (ChangeFeed<String, String> feed = cache().changes()) {
            Await.until("the consumer is running", () -> {
                put("first", "1");
                return !feed.poll(POLL_TIMEOUT).isEmpty();
            });
            for (String node : List.of("a", "b", "c")) {
                cluster().stop(node);
                for (int i = 0; i < 50; i++) {
                    put("key-" + i, node);
                    expected.put("key-" + i, node);
                }
                cluster().start(node);
                cluster().awaitConnected();
                consumeUntil(feed, copy, expected);
            }
        }
    }

    /** In a burst of this size, most changes are delivered together with their values. */
    @Test
    void deliversBurstOfChangesToJavaAndHttpConsumers() throws Exception {
        Map<String, String> all =
                IntStream.range(0, 1500).boxed().collect(Collectors.toMap(i -> "key-" + i, i -> "value-" + i));
        Map<String, String> copy = new HashMap<>();
        put("first", "1");
        try (ChangeFeed<String, String> feed = cache().changes("copy");
                Stream<String> body = events("a", "start").body()) {
            Iterator<String> lines = body.iterator();
            next(lines, "data: {\"change\":\"put\",\"key\":\"first\"");
            consumeUntil(feed, copy, Map.of("first", "1"));

            cache().delete("first", QUORUM);
            assertThat(cache().putAll(all, QUORUM).failed()).isEmpty();

            Map<String, String> missing = new HashMap<>(all);
            ObjectMapper json = new ObjectMapper();
            while (!missing.isEmpty()) {
                JsonNode change = json.readTree(next(lines, "data: "));
                missing.remove(change.path("key").asText(), change.path("value").asText());
            }
            consumeUntil(feed, copy, all);
        }
    }

    /** The values do not fit into one response. */
    @Test
    @Tag("slow")
    void deliversLargeValuesInSeveralResponses() {
        Map<String, String> expected = new HashMap<>();
        for (int i = 0; i < 12; i++) {
            expected.put("key-" + i, i + "x".repeat(3 << 20));
        }
        expected.forEach(this::put);

        try (ChangeFeed<String, String> feed = cache().changes("large")) {
            consumeUntil(feed, new HashMap<>(), expected);
        }
    }

    @Test
    void respectsSubscriberDemand() {
        List<ChangeEvent<String, String>> received = new CopyOnWriteArrayList<>();
        AtomicReference<Flow.Subscription> subscription = new AtomicReference<>();
        List<String> terminalSignals = new CopyOnWriteArrayList<>();
        // The keys share a slot, so they are read in one batch.
        put("{t}a", "1");
        put("{t}b", "1");
        ChangeFeed<String, String> feed = cache().changes("subscriber");
        feed.subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription newSubscription) {
                subscription.set(newSubscription);
                newSubscription.request(2);
            }

            @Override
            public void onNext(ChangeEvent<String, String> change) {
                received.add(change);
            }

            @Override
            public void onError(Throwable error) {
                terminalSignals.add(error.toString());
            }

            @Override
            public void onComplete() {
                terminalSignals.add("complete");
            }
        });
        Await.until("two changes arrive", () -> received.size() == 2);
        assertThat(received.get(0)).isInstanceOf(ChangeEvent.SnapshotStart.class);

        Cache<Key, byte[]> stored = connected
                .get()
                .cache(cacheName, Codec.of(Key::bytes, bytes -> new Key(cacheName, bytes)), Codec.bytes());
        Key group = ConsumerStateEntry.group(cacheName, "subscriber").key();
        byte[] before = stored.get(group).orElseThrow();
        Await.until(
                "the consumer sends a heartbeat while a change is pending",
                () -> !Arrays.equals(stored.get(group).orElseThrow(), before));
        assertThat(received).hasSize(2);

        subscription.get().request(1);
        Await.until("the third change arrives", () -> received.size() == 3);
        feed.close();
        Await.until("the subscription ends", () -> !terminalSignals.isEmpty());
        assertThat(terminalSignals).containsExactly("complete");
    }

    @Test
    void redeliversChangesAfterSubscriberCancels() {
        // The keys share a slot, so they are delivered in one batch after the SnapshotStart event.
        put("{t}a", "1");
        put("{t}b", "1");
        try (ChangeFeed<String, String> feed = cache().changes("subscriber")) {
            assertThat(receiveAndCancel(feed, 2)).hasSize(2);

            assertThat(receiveAndCancel(feed, 2))
                    .extracting(change -> ((ChangeEvent.Put<String, String>) change).key())
                    .containsExactlyInAnyOrder("{t}a", "{t}b");
        }
    }

    /** Subscribes, cancels after the given number of changes and returns the changes received. */
    private static List<ChangeEvent<String, String>> receiveAndCancel(ChangeFeed<String, String> feed, int count) {
        List<ChangeEvent<String, String>> received = new CopyOnWriteArrayList<>();
        AtomicReference<Flow.Subscription> subscription = new AtomicReference<>();
        feed.subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription newSubscription) {
                subscription.set(newSubscription);
                newSubscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(ChangeEvent<String, String> change) {
                received.add(change);
                if (received.size() == count) {
                    subscription.get().cancel();
                }
            }

            @Override
            public void onError(Throwable error) {
                throw new AssertionError(error);
            }

            @Override
            public void onComplete() {}
        });
        Await.until(count + " changes arrive", () -> received.size() == count);
        return received;
    }

    @Test
    @Tag("slow")
    void changesCommandPrintsJsonLines() {
        put("a", "\"1\"");
        StringWriter out = new StringWriter();

        int code = Main.commandLine("changes")
                .setOut(new PrintWriter(out))
                .execute(
                        "changes",
                        cacheName,
                        "--group",
                        "lines",
                        "--most",
                        "2",
                        "--node",
                        "127.0.0.1:" + cluster().port("a"));

        assertThat(code).isZero();
        assertThat(out.toString().lines())
                .satisfiesExactly(
                        first -> assertThat(first).isEqualTo("{\"change\":\"started-over\",\"reason\":\"new\"}"),
                        second -> assertThat(second)
                                .startsWith("{\"change\":\"put\",\"key\":\"a\","
                                        + "\"value\":\"\\\"1\\\"\",\"writtenAt\":\"20"));
    }

    @Test
    @Tag("slow")
    void groupMembersSplitKeysAndCliShowsGroup() {
        Map<String, String> expected = new HashMap<>();
        try (ChangeFeed<String, String> first = cache().changes("pair")) {
            try (ChangeFeed<String, String> second = cache().changes("pair")) {
                first.poll(POLL_TIMEOUT);
                Await.until("the second consumer receives a change", () -> {
                    put("probe-" + System.nanoTime(), "1");
                    first.poll(POLL_TIMEOUT);
                    return !keysIn(second.poll(POLL_TIMEOUT), "probe").isEmpty();
                });
                IntStream.range(0, 100).forEach(i -> put("key-" + i, "1"));
                Set<String> ofFirst = new HashSet<>();
                Set<String> ofSecond = new HashSet<>();
                Await.until("all changes arrive", () -> {
                    ofFirst.addAll(keysIn(first.poll(POLL_TIMEOUT), "key"));
                    ofSecond.addAll(keysIn(second.poll(POLL_TIMEOUT), "key"));
                    return ofFirst.size() + ofSecond.size() >= 100
                            && showCache().matches("(?s).*group pair +\\d m?s behind, members: 2.*");
                });
                assertThat(ofFirst).hasSizeBetween(30, 70).doesNotContainAnyElementsOf(ofSecond);
                assertThatThrownBy(() -> cache().changes("pair").deleteGroup()).hasMessageContaining("has members");

                // The first consumer advances past changes that the second never processes.
                IntStream.range(0, 100).forEach(i -> put("key-" + i, "2"));
                ofFirst.forEach(key -> expected.put(key, "2"));
                awaitPuts(first, expected);
                ofSecond.forEach(key -> expected.put(key, "2"));
            }
            awaitPuts(first, expected);
            first.deleteGroup();
        }
        assertThat(showCache()).contains("replicas").doesNotContain("pair");
    }

    private static List<String> keysIn(List<ChangeEvent<String, String>> changes, String prefix) {
        return changes.stream()
                .map(change -> change instanceof ChangeEvent.Put<String, String> put ? put.key() : "")
                .filter(key -> key.startsWith(prefix))
                .toList();
    }

    /** Consumes the feed, removing each delivered entry from {@code missing} until that map is empty. */
    private static void awaitPuts(ChangeFeed<String, String> feed, Map<String, String> missing) {
        for (ChangeEvent<String, String> change : feed) {
            if (change instanceof ChangeEvent.Put<String, String> put
                    && missing.remove(put.key(), put.value())
                    && missing.isEmpty()) {
                return;
            }
        }
        throw new AssertionError("the feed has ended without " + missing);
    }

    private String showCache() {
        StringWriter out = new StringWriter();
        Main.commandLine("cache")
                .setOut(new PrintWriter(out))
                .execute(
                        "cache",
                        "show",
                        cacheName,
                        "--http",
                        "127.0.0.1:" + cluster().node("b").httpPort());
        return out.toString();
    }

    @Test
    void httpStreamResumesFromLastEventIdOnAnotherNode() throws Exception {
        put("long", "x".repeat(3 << 20));
        assertThat(Http.get(cluster().node("a"), "/changes/" + cacheName).statusCode())
                .isEqualTo(401);
        assertThat(events("a", "1.1.1.99999.0.-").statusCode()).isEqualTo(400);
        String id;
        try (Stream<String> body = events("a", "start").body()) {
            Iterator<String> lines = body.iterator();
            assertThat(next(lines, "data: ")).isEqualTo("{\"change\":\"started-over\",\"reason\":\"new\"}");
            assertThat(next(lines, "data: ").length()).isGreaterThan(3 << 20);
            connected.get().cache(cacheName, Codec.string(), Codec.bytes()).put("bytes", new byte[] {-1});
            assertThat(next(lines, "data: ")).contains("\"key\":\"bytes\",\"valueBase64\":\"/w==\"");
            id = next(lines, "id: ");
        }
        cluster().stop("a");
        cache().delete("long", QUORUM);

        try (Stream<String> body = events("b", id).body()) {
            assertThat(next(body.iterator(), "data: {\"change\":\"removed\",")).isEqualTo("\"key\":\"long\"}");
        }
    }

    private HttpResponse<Stream<String>> events(String name, String lastId) throws Exception {
        Node node = cluster().node(name);
        return HttpClient.newHttpClient()
                .send(
                        Http.request(node, "/changes/" + cacheName)
                                .header("Authorization", "Bearer " + TestCluster.token(node))
                                .header("Last-Event-ID", lastId)
                                .build(),
                        HttpResponse.BodyHandlers.ofLines());
    }

    /** Returns the remainder of the next line that has the given prefix. */
    private static String next(Iterator<String> lines, String prefix) {
        return Iterators.find(lines, line -> line.startsWith(prefix)).substring(prefix.length());
    }

    /** If feed reads counted as accesses, eviction would restamp each value, which would trigger another feed read. */
    @Test
    void feedReadsDoNotCountAsAccesses() {
        Map<String, String> all = IntStream.range(0, 200).boxed().collect(Collectors.toMap(i -> "key-" + i, i -> "1"));
        assertThat(cache().putAll(all, RequestOptions.defaults().consistency(ConsistencyLevel.ALL))
                        .failed())
                .isEmpty();
        // A write that was repeated has counted as an access.
        List<AccessCounters.AccessCount> before = accessedEntries();
        try (ChangeFeed<String, String> feed = cache().changes("group")) {
            consumeUntil(feed, new HashMap<>(), all);
            assertThat(showCache()).containsPattern("local reads +0");
        }
        assertThat(accessedEntries()).containsExactlyInAnyOrderElementsOf(before);
    }

    private List<AccessCounters.AccessCount> accessedEntries() {
        List<AccessCounters.AccessCount> accessed = new ArrayList<>();
        Node node = cluster().node("b");
        for (int shard = 0; shard < node.shards().size(); shard++) {
            Storage storage = node.store().shard(shard);
            CompletableFuture<List<AccessCounters.AccessCount>> used = new CompletableFuture<>();
            node.shards()
                    .get(shard)
                    .loop()
                    .run(() -> storage.uses().find(cacheName, Long.MAX_VALUE, 1000, used::complete));
            used.join().stream().filter(access -> access.key().isEntry()).forEach(accessed::add);
        }
        return accessed;
    }
}
