package io.murmur.node;

import static io.murmur.node.Http.json;
import static io.murmur.node.Http.send;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.Codec;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.node.http.Route;
import io.murmur.node.inspect.KeyNames;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the HTTP endpoints of one node in a three-node cluster, and that all endpoints are documented. */
class HttpEndpointsTest {

    private static final String TOKEN = "very-secret-token";

    @TempDir
    private static Path folder = Path.of(".");

    private static TestCluster cluster = unstarted();

    private static TestCluster unstarted() {
        try {
            return new TestCluster(folder, List.of(), Map.of());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @BeforeAll
    static void start() throws Exception {
        cluster = new TestCluster(
                folder,
                List.of("a", "b", "c"),
                Map.of("http.token", TOKEN, "caches", "default,few:replicas=1:read=ONE:ttl=30m"));
        for (String name : List.of("a", "b", "c")) {
            cluster.start(name);
        }
        cluster.awaitConnected();
        Await.until(
                "the nodes see each other alive",
                () -> states().equals(Map.of("a", "alive", "b", "alive", "c", "alive")));
    }

    @AfterAll
    static void stop() throws Exception {
        cluster.close();
    }

    private static Map<String, String> states() {
        return elements(response("/cluster").path("nodes")).stream()
                .collect(Collectors.toMap(
                        line -> line.path("name").asText(),
                        line -> line.path("state").asText()));
    }

    private static HttpRequest.Builder request(String path) {
        return Http.request(a(), path);
    }

    private static Node a() {
        return cluster.node("a");
    }

    private static HttpResponse<String> get(String path) {
        return send(request(path).build());
    }

    private static JsonNode response(String path) {
        HttpResponse<String> response = get(path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return json(response);
    }

    private static List<JsonNode> elements(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false).toList();
    }

    private static List<String> names(JsonNode array) {
        return elements(array).stream().map(line -> line.path("name").asText()).toList();
    }

    // ---- All endpoints

    private static String example(Route route) {
        return route.path()
                .replace("{key}", "hello")
                .replace("{cache}", "default")
                .replace("{p}", "3")
                .replace("{id}", "1")
                .replace("{file}", "1.mapdb");
    }

    @Test
    void everyEndpointRejectsUnknownParameters() {
        for (Route route : a().routes().all()) {
            HttpRequest.BodyPublisher body =
                    route.method().equals(HttpMethod.GET) ? BodyPublishers.noBody() : BodyPublishers.ofString("{}");
            HttpResponse<String> response = send(request(example(route) + "?nonsense=1")
                    .method(route.method().name(), body)
                    .header("Authorization", "Bearer " + TOKEN)
                    .header("Content-Type", "application/json")
                    .build());

            assertThat(response.statusCode()).as(route.path()).isEqualTo(400);
            assertThat(json(response).path("error").asText()).contains("unknown parameter 'nonsense'");
        }
    }

    @Test
    void everyMutatingEndpointRequiresToken() {
        int changes = 0;
        for (Route route : a().routes().all()) {
            if (!route.method().equals(HttpMethod.GET)) {
                HttpResponse<String> response = send(request(example(route))
                        .method(route.method().name(), BodyPublishers.ofString("{}"))
                        .header("Content-Type", "application/json")
                        .build());
                assertThat(response.statusCode()).as(route.path()).isEqualTo(401);
                assertThat(json(response).path("error").asText())
                        .contains("http.token")
                        .doesNotContain(TOKEN);
                changes++;
            }
        }

        assertThat(changes).isGreaterThanOrEqualTo(4);
    }

    /** Every endpoint except the static files needs a heading and an example in docs/reference/http.md. */
    @Test
    void documentationMatchesEndpoints() throws IOException {
        Path root = Path.of("").toAbsolutePath().getParent();
        String reference = Files.readString(Path.of(String.valueOf(root), "docs", "reference/http.md"));
        Map<String, String> described = new TreeMap<>();
        for (String section : reference.split("\n(?=##+ )")) {
            Pattern.compile("^### `((?:GET|POST|PUT) [^?`]+)[^`]*`")
                    .matcher(section)
                    .results()
                    .map((MatchResult heading) -> heading.group(1))
                    .forEach(heading -> described.put(heading, section));
        }

        List<Route> routes = a().routes().all().stream()
                .filter(route -> !route.path().startsWith("/static/"))
                .toList();
        assertThat(described.keySet())
                .isEqualTo(routes.stream()
                        .map(route -> route.method() + " " + route.path())
                        .collect(Collectors.toCollection(TreeSet::new)));
        for (Route route : routes) {
            String section = described.get(route.method() + " " + route.path());
            assertThat(section).as(route.path()).contains("curl ");
            route.parameters().forEach(parameter -> assertThat(section).contains("`" + parameter));
        }
    }

    // ---- Keys

    @ParameterizedTest
    @CsvSource({
        "fallbackNodes, /ring/user /keys/default/user",
        "state, /cluster /gossip /ring/user /partitions/0",
        "hints, /cluster /gossip /hints",
        "inFlight, /requests /connections /hints",
        "partitionsToRepair, /hints /cluster",
        "needsRepair, /partitions /partitions/0",
        "ageSeconds, /connections /anti-entropy",
        "items, /partitions /threads"
    })
    void endpointsUseTheSameName(String property, String paths) {
        for (String path : paths.split(" ", -1)) {
            // A node reports its load only after the first sample.
            Await.until(path + " has " + property, () -> response(path).findParent(property) != null);
        }
    }

    private static JsonNode details(String key) {
        return response(KeyNames.href("default", KeyNames.parse(key)));
    }

    @Test
    void showsTypeSizeElementsAndExpiryOfAKey() throws IOException {
        try (RespClient redis = new RespClient(cluster.node("b").respPort())) {
            redis.run("SET text hello EX 3600");
            redis.execute("SET", "long", "x".repeat(300_000));
            redis.run("SADD set a b c");
            redis.run("ZADD zset 1 a 2 b");
            redis.run("RPUSH list a");
            redis.run("XADD stream * a b");
            List<String> hset = new ArrayList<>(List.of("HSET", "hash"));
            IntStream.range(0, 5000).forEach(field -> hset.addAll(List.of("field-" + field, "v".repeat(100))));
            redis.execute(hset.toArray(String[]::new));
            redis.run("HPEXPIRE hash 1 FIELDS 1 field-7");
            redis.run("HSET flat a b");
            redis.run("HEXPIRE flat 3600 FIELDS 1 a");
        }

        assertThat(Stream.of("text", "long", "set", "zset", "list", "stream", "flat", "absent")
                        .map(HttpEndpointsTest::details)
                        .map(key ->
                                key.path("type").asText() + key.path("elements").asText()))
                .containsExactly("string", "string", "set3", "zset2", "list1", "stream1", "hash1", "none");
        assertThat(details("text").path("bytes").asInt()).isEqualTo(5);
        assertThat(details("text").path("ttlMillis").asInt()).isBetween(1, 3_601_000);
        assertThat(details("text").toString()).doesNotContain("hello");
        assertThat(details("long").path("bytes").asInt()).isEqualTo(300_000);
        assertThat(details("flat").path("expiresAt").isNull())
                .as("only a field expires")
                .isTrue();
        Await.until(
                "the expired field is not counted",
                () -> details("hash").path("elements").asInt() == 4999);
        assertThat(details("hash").path("bytes").asInt()).isGreaterThan(500_000);
        assertThat(details("hash").path("copies")).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\\xff\\x00", "a/../b?c#d%41+ é", ".", ".."})
    void linksToAnyKeyOfAJavaClient(String name) {
        byte[] key = KeyNames.parse(name);
        try (MurmurClient client = cluster.client()) {
            client.cache("default", Codec.bytes(), Codec.bytes())
                    .put(
                            key,
                            new byte[7],
                            RequestOptions.defaults()
                                    .consistency(ConsistencyLevel.ALL)
                                    .tags("tag"));
        }

        JsonNode details =
                response(URI.create(KeyNames.href("default", key)).normalize().toString());

        assertThat(details.path("key").asText()).isEqualTo(name);
        assertThat(details.findValuesAsText("bytes")).as("without the tags").containsExactly("7", "7", "7", "7");
        assertThat(details.path("allAgree").asBoolean()).isTrue();
    }

    // ---- Ring

    @Test
    void showsReplicasAndFallbackNodesOfKey() {
        JsonNode response = response("/ring/user:%7B7%7D:x?cache=few");

        assertThat(response.path("key").asText()).isEqualTo("user:{7}:x");
        assertThat(response.path("slot").asInt()).isEqualTo(Key.of("few", "7").slot());
        assertThat(response.path("partition").asInt())
                .isEqualTo(response.path("slot").asInt() / 1024);
        assertThat(response.path("replicas").asInt()).isEqualTo(1);
        assertThat(names(response.path("owners"))).hasSize(1);
        assertThat(names(response.path("fallbackNodes"))).hasSize(2);
        List<String> inOrder =
                elements(response("/ring")
                                .path("owners")
                                .path(response.path("partition").asInt()))
                        .stream()
                        .map(JsonNode::asText)
                        .toList();
        assertThat(inOrder).startsWith(names(response.path("owners")).get(0));
        assertThat(inOrder.subList(1, 3))
                .as("partition owners beyond the replica count are the fallback nodes")
                .isEqualTo(names(response.path("fallbackNodes")));
        assertThat(elements(response.path("owners")).get(0).path("state").asText())
                .isEqualTo("alive");
        assertThat(names(response("/ring/user").path("owners"))).hasSize(3);
        assertThat(response("/ring/user").has("nextOwners")).isFalse();
    }

    @Test
    void summarizesPartitions() {
        JsonNode response = response("/partitions");

        assertThat(response.path("partitions").asInt()).isEqualTo(16);
        assertThat(response.path("owned").asInt()).isEqualTo(16);
        assertThat(response.path("moving").asInt()).isZero();
        assertThat(response.path("items"))
                .hasSize(16)
                .allMatch(line -> line.path("owners").size() == 3
                        && line.path("damagedSlots").asInt(-1) == 0
                        && line.has("lastRepairAgeSeconds"));
        assertThat(response("/partitions?only=owned").path("items")).hasSize(16);
        assertThat(response("/partitions?only=moving").path("items")).isEmpty();
        assertThat(response("/partitions?only=damaged").path("items")).isEmpty();
        assertThat(response("/partitions?only=needs-repair").path("items")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "/ring/k?cache=x | 404 | there is no cache 'x'; existing caches: default, few",
                "/partitions?only=all | 400 | parameter 'only' is 'all'; expected one of owned, moving, damaged, needs-repair",
                "/partitions/x | 404 | there is no partition 'x'",
                "/partitions/16 | 404 | numbered 0 to 15",
                "/keys/x/k | 404 | no cache 'x'",
                "/repairs/x | 404 | no repair 'x'",
                "/threads?frames=-1 | 400 | frames is '-1': a whole number from 0 to 200 is needed",
                "/threads?frames=201 | 400 | from 0 to 200",
            })
    void rejectsInvalidRequests(String path, int status, String reason) {
        HttpResponse<String> response = get(path);

        assertThat(response.statusCode()).isEqualTo(status);
        assertThat(json(response).path("error").asText()).contains(reason);
    }

    // ---- Node

    @Test
    void showsConfigurationSourcesAndMasksSecrets() {
        HttpResponse<String> answer = get("/config");

        assertThat(answer.body()).doesNotContain(TOKEN);
        JsonNode page = json(answer);
        assertThat(page.path("data").asText())
                .isEqualTo(folder.resolve("a").toAbsolutePath().toString());
        JsonNode settings = page.path("settings");
        assertThat(settings.path("http.token").path("value").asText()).isEqualTo("********");
        assertThat(settings.path("http.token").path("source").asText()).isEqualTo("the command line");
        assertThat(settings.path("http.port").path("configured").asText()).isEqualTo("0");
        assertThat(settings.path("http.port").path("value").asInt()).isEqualTo(a().httpPort());
        assertThat(settings.path("region").path("source").asText()).isEqualTo("the default");
        assertThat(response("/version").path("release").asText()).isNotEmpty();
    }

    @Test
    void cachesAreShownWithTheirSettings() {
        JsonNode caches = response("/caches").path("caches");

        assertThat(names(caches)).containsExactlyInAnyOrder("default", "few");
        JsonNode few = elements(caches).get(names(caches).indexOf("few"));
        assertThat(few.path("replicas").asInt()).isEqualTo(1);
        assertThat(few.path("read").asText()).isEqualTo("ONE");
        assertThat(few.path("write").asText()).isEqualTo("QUORUM");
        assertThat(few.path("writeSetting").asText()).isEqualTo("default");
        assertThat(few.path("durability").asText()).isEqualTo("fsync");
        assertThat(few.path("ttlSeconds").asInt()).isEqualTo(1800);
        assertThat(elements(caches)
                        .get(names(caches).indexOf("default"))
                        .path("ttlSeconds")
                        .isNull())
                .isTrue();
    }

    @Test
    void showsThreadStatesAndStacks() {
        Thread waiting = new Thread(LockSupport::park, "waits-for-ever");
        waiting.setDaemon(true);
        waiting.start();
        try {
            Await.until("the waiting state is reached", () -> waiting.getState() == Thread.State.WAITING);

            Await.until(
                    "the thread dump is refreshed",
                    () -> names(response("/threads").path("items")).contains("waits-for-ever"));

            JsonNode response = response("/threads?frames=3");

            assertThat(response.path("deadlocked")).isEmpty();
            assertThat(response.path("threads").asInt())
                    .isEqualTo(response.path("items").size());
            JsonNode line = elements(response.path("items"))
                    .get(names(response.path("items")).indexOf("waits-for-ever"));
            assertThat(line.path("state").asText()).isEqualTo("WAITING");
            assertThat(line.path("frames").toString()).contains("LockSupport.park");
            assertThat(line.path("frames").size()).isBetween(1, 3);
            assertThat(names(response.path("items"))).anyMatch(name -> name.startsWith("a-shard"));
        } finally {
            LockSupport.unpark(waiting);
        }
    }

    @Test
    void limitsThreadDumpsToOnePerSecond() {
        long start = System.nanoTime();
        long dumps = Stream.generate(() -> response("/threads").path("at").asText())
                .limit(20)
                .distinct()
                .count();

        assertThat(dumps)
                .isLessThanOrEqualTo(
                        2 + Duration.ofNanos(System.nanoTime() - start).toSeconds());
    }

    @Test
    void reportsDeadlockedThreads() {
        Lock one = new ReentrantLock();
        Lock other = new ReentrantLock();
        CountDownLatch bothHold = new CountDownLatch(2);
        Thread first = startLockingThread(one, other, bothHold, "holds-one");
        startLockingThread(other, one, bothHold, "holds-other");
        try {
            Await.until(
                    "the threads deadlock",
                    () -> response("/threads").path("deadlocked").size() == 2);

            assertThat(elements(response("/threads").path("deadlocked")).stream()
                            .map(JsonNode::asText))
                    .containsExactly("holds-one", "holds-other");
        } finally {
            first.interrupt();
        }
    }

    /**
     * Starts a thread that locks {@code first}, waits for the other thread, then blocks interruptibly on
     * {@code second}.
     */
    private static Thread startLockingThread(Lock first, Lock second, CountDownLatch bothHold, String name) {
        Thread thread = new Thread(
                () -> {
                    first.lock();
                    try {
                        bothHold.countDown();
                        bothHold.await();
                        second.lockInterruptibly();
                        try {
                            bothHold.countDown();
                        } finally {
                            second.unlock();
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    } finally {
                        first.unlock();
                    }
                },
                name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Test
    void listsConnectionsWithPeerDetails() throws Exception {
        try (MurmurClient client = MurmurClient.builder()
                        .seed("127.0.0.1:" + cluster.port("a"))
                        .requestTimeout(Duration.ofSeconds(10))
                        .build();
                Socket unidentified = new Socket(InetAddress.getLoopbackAddress(), cluster.port("a"))) {
            TestCluster.strings(client).put("key", "value");
            Await.until("the raw socket is accepted", () -> kinds().containsKey("unidentified"));

            JsonNode response = response("/connections");

            assertThat(kinds()).containsKeys("client", "from node", "unidentified");
            for (JsonNode line : elements(response.path("accepted"))) {
                assertThat(line.path("address").asText()).contains("127.0.0.1");
                assertThat(line.path("inFlight").asInt(-1)).isGreaterThanOrEqualTo(0);
                assertThat(line.path("waitingBytes").asInt(-1)).isGreaterThanOrEqualTo(0);
                assertThat(line.path("writable").asBoolean()).isTrue();
            }
            assertThat(names(response.path("accepted"))).contains("b", "c");
            assertThat(elements(response.path("opened")).stream()
                            .map(line -> line.path("loop").asText() + " to "
                                    + line.path("name").asText()))
                    .contains("control to b", "shard 0 to b", "shard 0 to c");
            assertThat(response.path("http").path("connections").asInt()).isPositive();
            assertThat(unidentified.isConnected()).isTrue();
        }
    }

    private static Map<String, Long> kinds() {
        return elements(response("/connections").path("accepted")).stream()
                .collect(Collectors.groupingBy(line -> line.path("kind").asText(), Collectors.counting()));
    }

    // ---- Log levels

    private static HttpResponse<String> putLogLevel(String body) {
        return send(request("/log-levels")
                .header("Authorization", "Bearer " + TOKEN)
                .header("Content-Type", "application/json")
                .PUT(BodyPublishers.ofString(body))
                .build());
    }

    @Test
    void changesAndResetsLogLevel() {
        Logger logger = LoggerFactory.getLogger("io.murmur.node.pages.test.One");
        assertThat(logger.isDebugEnabled()).isFalse();

        JsonNode set = json(putLogLevel("{\"logger\": \"io.murmur.node.pages.test\", \"level\": \"debug\"}"));

        assertThat(logger.isDebugEnabled()).isTrue();
        assertThat(set.path("level").asText()).isEqualTo("DEBUG");
        assertThat(set.path("matchingLoggers").asInt()).isEqualTo(1);
        assertThat(response("/log-levels").toString())
                .contains("{\"logger\":\"io.murmur.node.pages.test\",\"level\":\"DEBUG\",\"effective\":\"DEBUG\"}");

        JsonNode reset = json(putLogLevel("{\"logger\": \"io.murmur.node.pages.test\", \"level\": null}"));

        assertThat(logger.isDebugEnabled()).isFalse();
        assertThat(reset.path("previous").asText()).isEqualTo("DEBUG");
        assertThat(reset.path("level").isNull()).isTrue();
    }

    @Test
    void unknownLoggerNameMatchesNoLoggers() {
        JsonNode set = json(putLogLevel("{\"logger\": \"io.murmur.quorom\", \"level\": null}"));

        assertThat(set.path("matchingLoggers").asInt(-1)).isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{ | invalid JSON",
                "[] | expected a JSON object",
                "{\"level\": \"INFO\"} | \"logger\" must be ROOT or a class or package name",
                "{\"logger\": \"a b\", \"level\": \"INFO\"} | \"logger\" must be ROOT or a class or package name",
                "{\"logger\": \"io.murmur\"} | \"level\" is missing; expected OFF, ERROR, WARN, INFO, DEBUG, TRACE",
                "{\"logger\": \"io.murmur\", \"level\": \"LOUD\"} | 'LOUD' is not a log level",
                "{\"logger\": \"ROOT\", \"level\": null} | ROOT needs a level",
                "{\"logger\": \"io.murmur\", \"level\": \"INFO\", \"x\": 1} | unknown field \"x\"",
            })
    void rejectsInvalidLogLevelRequest(String body, String reason) {
        HttpResponse<String> response = putLogLevel(body);

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(json(response).path("error").asText()).contains(reason);
        assertThat(String.valueOf(response("/log-levels")).toUpperCase(Locale.ROOT))
                .doesNotContain("LOUD");
    }
}
