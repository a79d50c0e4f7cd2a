package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.base.Strings;
import io.murmur.client.Cache;
import io.murmur.client.ChangeFeed;
import io.murmur.client.Codec;
import io.murmur.client.FencedLock;
import io.murmur.client.MurmurClient;
import io.murmur.client.QueueView;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.model.ring.Ring;
import io.murmur.node.inspect.ClusterQuery;
import io.murmur.node.inspect.KeyNames;
import io.murmur.node.inspect.QueuesQuery;
import io.murmur.node.inspect.SpaceQuery;
import io.murmur.security.Permission;
import io.murmur.security.SecretHash;
import io.murmur.security.User;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code /inspect/space}, {@code /inspect/queues} and their metrics on three nodes with two shards each. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DataSurveyTest {

    @TempDir
    static Path folder;

    private static TestCluster cluster;
    private static MurmurClient client;
    private static RespClient redis;

    @BeforeAll
    static void start() throws Exception {
        cluster = TestCluster.started(
                folder,
                Map.of("caches", "default,users:max-bytes=1GiB:write=ALL,single:replicas=1,cleared,fed"),
                "a",
                "b",
                "c");
        cluster.configureClients(builder -> builder.clientName("billing"));
        client = cluster.client();
        redis = new RespClient(cluster.node("a").respPort());
    }

    @AfterAll
    static void stop() throws Exception {
        redis.close();
        client.close();
        cluster.close();
    }

    @Test
    @Order(1)
    void listsTheLargestKeysWithTheirPagesAndNoDeadKeys() throws Exception {
        redis.call(command(2_000, "RPUSH", "report:rows"));
        redis.call(command(300, "SADD", "report:ids"));
        redis.call("SETRANGE", "report:image", "100000", "x".repeat(50_000));
        redis.call(command(3_000, "RPUSH", "deleted"));
        redis.call("DEL", "deleted");
        redis.call("SET", "expired", "x".repeat(500_000), "PX", "1");
        cache("cleared").put("cleared", "x".repeat(500_000));
        cache("cleared").clear();
        long listBytes = 48 + Long.parseLong(redis.run("MEMORY USAGE report:rows"));

        JsonNode space = await(
                DataSurveyTest::space,
                json -> cacheRow(json, "default").path("keys").asInt() == 64 + 3
                        && cacheRow(json, "cleared").path("keys").asInt() == 0
                        && json.at("/largest/0/bytes").asLong() == listBytes
                        && json.path("coverage").asDouble() == 1);

        assertThat(listBytes).isGreaterThan(200_000);
        assertThat(fields(space.at("/largest/0"), "key", "type", "elements")).isEqualTo("report:rows list 2000");
        assertThat(fields(row(space.path("largest"), "key", "report:ids"), "type", "elements"))
                .isEqualTo("set 300");
        assertThat(fields(row(space.path("largest"), "key", "report:image"), "type", "elements"))
                .isEqualTo("string -");
        assertThat(fields(space.at("/prefixes/0"), "cache", "prefix", "keys")).isEqualTo("default report: 3");
        assertThat(space(monitorOnly()).toString()).doesNotContain("report").contains("\"hidden\":true");
    }

    @Test
    @Order(2)
    void showsTheBacklogOfStreamsQueuesAndLists() throws Exception {
        long firstMillis = System.currentTimeMillis() - 600_000;
        redis.call("XGROUP", "CREATE", "orders", "slow-group", "0", "MKSTREAM");
        redis.pipeline(IntStream.range(0, 500)
                .mapToObj(index -> List.of("XADD", "orders", firstMillis + "-" + index, "body", "x".repeat(100)))
                .toList());
        redis.call("XGROUP", "CREATE", "orders", "current", "$");
        redis.call("XREADGROUP", "GROUP", "slow-group", "worker", "COUNT", "200", "STREAMS", "orders", ">");
        QueueView<String> mails = cache("default").queueView("mails", Codec.string());
        mails.send("now");
        mails.send("later", Duration.ofHours(1));
        redis.call(command(500, "RPUSH", "backlog"));

        JsonNode json = await(
                DataSurveyTest::queues,
                all -> all.at("/queues/0/pending").asInt() == 200
                        && row(all.path("queues"), "key", "mails")
                                        .path("length")
                                        .asInt()
                                == 2
                        && row(all.path("queues"), "key", "backlog").has("length"));

        JsonNode queues = json.path("queues");
        assertThat(fields(queues.get(0), "kind", "key", "group", "length", "lag"))
                .isEqualTo("stream orders slow-group 500 300");
        assertThat(queues.get(0).path("oldestAgeMillis").asLong()).isBetween(590_000L, 800_000L);
        assertThat(fields(row(queues, "group", "current"), "lag", "pending", "oldestAgeMillis"))
                .isEqualTo("0 0 0");
        assertThat(fields(row(queues, "key", "mails"), "group", "lag")).isEqualTo("workers 1");
        assertThat(fields(row(queues, "key", "backlog"), "kind", "length", "lag"))
                .isEqualTo("list 500 -");
        assertThat(queues(monitorOnly()).toString()).doesNotContain("orders", "slow-group", "mails", "backlog");
        assertThat(metric("murmur_queue_lag{cache=\"default\",kind=\"stream\"}").max())
                .hasValue(300);
        assertThat(metric("murmur_queue_oldest_age_seconds{cache=\"default\",kind=\"stream\"}")
                        .max()
                        .orElseThrow())
                .isGreaterThan(590);
        assertThat(cluster.nodes())
                .noneMatch(node -> Http.get(node, "/metrics").body().contains("orders"));
    }

    @Test
    @Order(3)
    void showsTheLagOfAFeedGroup() {
        Cache<String, String> fed = cache("fed");
        fed.put("first", "value");
        try (ChangeFeed<String, String> feed = fed.changes("indexer")) {
            Await.until("the group has caught up", () -> {
                feed.poll(Duration.ofMillis(20));
                return row(queues().path("queues"), "group", "indexer")
                                .path("lag")
                                .asInt(-1)
                        == 0;
            });
        }
        fed.putAll(entries("key", 160));

        JsonNode json = await(
                DataSurveyTest::queues,
                all -> row(all.path("queues"), "group", "indexer").path("lag").asInt() >= 160);

        JsonNode group = row(json.path("queues"), "group", "indexer");
        assertThat(fields(group, "kind", "cache", "key", "length")).isEqualTo("feed fed - -");
        assertThat(group.path("oldestAgeMillis").asLong()).isBetween(1L, 120_000L);
        assertThat(queues(monitorOnly()).toString()).doesNotContain("indexer");
    }

    @Test
    @Order(4)
    void showsHeldLocksWithTheirHoldersAndWaiters() throws Exception {
        String redissonHolder = "0f8fad5b-d9cb-469f-a165-70867728950e:42";
        redis.call("HINCRBY", "export", redissonHolder, "1");
        redis.call("PEXPIRE", "export", "600000");
        client.rateLimiter("api", 10, Duration.ofDays(300)).acquire(10);
        client.semaphore("uploads", 4).acquire();
        client.semaphore("uploads", 4).acquire();
        client.readWriteLock("catalog").writeLock().lock();
        FencedLock lock = client.lock("invoice");
        lock.lock();
        try (MurmurClient other = cluster.client()) {
            CompletableFuture<Void> waiter =
                    other.lock("invoice").async().withLock(lease -> CompletableFuture.completedFuture(null));

            JsonNode locks = await(
                            () -> Http.getJson(cluster.node("b"), "/inspect/queues"),
                            json -> json.at("/locks/0/waiters").asInt() == 1
                                    && json.path("locks").size() == 4
                                    && row(json.path("locks"), "kind", "semaphore")
                                                    .path("holders")
                                                    .size()
                                            == 2)
                    .path("locks");

            assertThat(fields(locks.get(0), "key", "kind", "href"))
                    .isEqualTo("lock:invoice lock /keys/murmur.locks/lock%3Ainvoice");
            assertThat(locks.at("/0/holders/0").asText())
                    .matches("billing at 127.0.0.1:\\d+, token " + lock.fencingToken());
            assertThat(fields(row(locks, "kind", "write-lock"), "key", "waiters"))
                    .isEqualTo("read-write-lock:catalog 0");
            assertThat(row(locks, "key", "export").at("/holders/0").asText()).isEqualTo(redissonHolder);
            assertThat(queues(monitorOnly()).toString()).doesNotContain("invoice", "billing", "token", redissonHolder);
            lock.unlock();
            waiter.join();
        }
        await(DataSurveyTest::queues, json -> !json.toString().contains("invoice"));
    }

    @Test
    @Order(5)
    void countsEachFlushedKeyOnceAlsoWhileANodeIsDown() throws Exception {
        Map<String, String> users = entries("app:user:", userCount());
        cache("users").putAll(users);
        cache("single").putAll(entries("key", 100));
        redis.call(command(900, "RPUSH", "longest"));
        for (Node node : cluster.nodes()) {
            node.store().snapshot(Files.createTempDirectory(folder, "flushed")).join();
        }
        long bytes =
                users.keySet().stream().mapToLong(key -> 48 + key.length() + 5).sum();
        Predicate<JsonNode> hasAllUsers = json ->
                fields(cacheRow(json, "users"), "keys", "bytes", "coverage").equals(userCount() + " " + bytes + " 1.0");

        JsonNode space = await(
                DataSurveyTest::space,
                hasAllUsers.and(json -> cacheRow(json, "single").path("keys").asInt() == 100));

        assertThat(cacheRow(space, "users").path("clusterMaxBytes").asLong()).isEqualTo(1L << 30);
        assertThat(fields(row(space.path("prefixes"), "cache", "users"), "prefix", "keys"))
                .isEqualTo("app:user: " + userCount());
        assertThat(metric("murmur_data_keys{cache=\"users\"}").sum()).isEqualTo(userCount());

        Ring ring = cluster.node("a").requireRing();
        NodeId reporter = ring.owners(
                        ring.partitionOf(Key.of("default", "longest").slot()))
                .getFirst();
        cluster.stop(Ring.nameOf(ring, reporter));

        space = await(() -> Http.getJson(cluster.nodes().getFirst(), "/inspect/space"), hasAllUsers);
        assertThat(space.path("missing")).hasSize(1);
        assertThat(cacheRow(space, "single").path("coverage").asDouble()).isBetween(0.6, 0.7);
        await(
                DataSurveyTest::queues,
                json -> row(json.path("queues"), "key", "longest")
                                .path("length")
                                .asInt()
                        == 900);
    }

    int userCount() {
        return 1_000;
    }

    private static Cache<String, String> cache(String name) {
        return client.cache(name, Codec.string(), Codec.string());
    }

    private static Map<String, String> entries(String prefix, int count) {
        return IntStream.range(0, count).boxed().collect(Collectors.toMap(index -> prefix + index, index -> "value"));
    }

    /** Returns a command with distinct elements of 100 bytes. */
    private static String[] command(int elements, String name, String key) {
        return Stream.concat(
                        Stream.of(name, key),
                        IntStream.range(0, elements).mapToObj(index -> Strings.padStart("" + index, 100, '0')))
                .toArray(String[]::new);
    }

    private static KeyNames monitorOnly() {
        return KeyNames.visibleTo(new User(
                "prometheus", SecretHash.OfToken.of("token"), Map.of(User.ANY_CACHE, Set.of(Permission.MONITOR))));
    }

    private static JsonNode space() {
        return space(KeyNames.ALL);
    }

    private static JsonNode space(KeyNames keys) {
        return ask(node -> new SpaceQuery(node.engine(), node.caches()), keys);
    }

    private static JsonNode queues() {
        return queues(KeyNames.ALL);
    }

    private static JsonNode queues(KeyNames keys) {
        return ask(node -> new QueuesQuery(node.engine(), node.server().leaseClients()::claimsByClient), keys);
    }

    /** Asks all nodes directly, because the HTTP endpoint repeats its answer for a second. */
    private static <R> JsonNode ask(Function<Node, ClusterQuery<R>> queries, KeyNames keys) {
        Map<String, R> answers = cluster.nodes().stream()
                .collect(Collectors.toMap(
                        node -> node.configuration().name(),
                        node -> queries.apply(node).answerLocally().join()));
        return queries.apply(cluster.nodes().getFirst()).merge(answers, keys);
    }

    private static JsonNode await(Supplier<JsonNode> source, Predicate<JsonNode> condition) {
        AtomicReference<JsonNode> last = new AtomicReference<>(MissingNode.getInstance());
        try {
            Await.until("the expected answer", () -> condition.test(last.updateAndGet(previous -> source.get())));
        } catch (AssertionError e) {
            throw new AssertionError("last answer: " + last, e);
        }
        return Objects.requireNonNull(last.get());
    }

    private static DoubleStream metric(String series) {
        return cluster.nodes().stream()
                .mapToDouble(node -> Objects.requireNonNull(
                        PrometheusReader.read(Http.get(node, "/metrics").body()).get(series), series));
    }

    private static JsonNode cacheRow(JsonNode space, String cache) {
        return row(space.path("caches"), "cache", cache);
    }

    private static JsonNode row(JsonNode rows, String field, String value) {
        return StreamSupport.stream(rows.spliterator(), false)
                .filter(row -> row.path(field).asText().equals(value))
                .findFirst()
                .orElse(MissingNode.getInstance());
    }

    /** Joins some fields with spaces, and writes a hyphen for an absent one. */
    private static String fields(JsonNode row, String... names) {
        return Arrays.stream(names).map(name -> row.path(name).asText("-")).collect(Collectors.joining(" "));
    }
}
