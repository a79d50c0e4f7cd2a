package io.murmur.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.ChangeFeed;
import io.murmur.client.MurmurClient;
import io.murmur.client.UnauthorizedException;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.http.Route;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks every HTTP route with a user who has only the monitor permission. Each name and value that this user must not
 * see contains {@link #SECRET}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class MonitorPermissionTest {

    private static final String SECRET = "s3cret";

    /** The routes that the monitor permission allows. Before you add one, check what it shows. */
    private static final Set<String> ALLOWED = routes("""
            /health/live /health/ready /health/cluster /health/safe-to-stop
            / /events /static/style.css /static/icon.svg
            /static/common.js /static/key.js /static/picture.js /static/data.js /static/history.js
            /cluster /cluster/safe-to-stop /gossip /ring /ring/{key} /partitions /partitions/{p}
            /caches /caches/{cache} /caches/removals/{id} /hints /anti-entropy /anti-entropy/digests /repairs/{id}
            /requests /requests/slow /inspect/hot-keys /inspect/space /inspect/queues /inspect/security /inspect/damage
            /caches/{cache}/counts/{p} /inspect/hints
            /metrics /config /version /connections /log-levels /cluster/problems /inspect/history /inspect/reads
            """);

    /** The other GET routes. No route with another method is allowed. */
    private static final Set<String> FORBIDDEN =
            routes("/keys/{cache}/{key} /caches/{cache}/keys /changes/{cache} /threads /users /users/all");

    /** The routes whose responses list keys. */
    private static final List<String> KEY_LISTS =
            List.of("/requests/slow", "/inspect/hot-keys", "/inspect/space", "/inspect/queues");

    private TestCluster cluster;
    private MurmurClient client;
    private HttpClient https;

    private static Set<String> routes(String paths) {
        return Stream.of(paths.strip().split("\\s+")).map(path -> "GET " + path).collect(Collectors.toSet());
    }

    @BeforeAll
    void startNode(@TempDir Path folder) throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.writeUsers(
                SecurityFiles.user("root", "{ \"*\": [admin] }"),
                SecurityFiles.user("prometheus", "{ \"*\": [monitor] }"),
                SecurityFiles.user("olga", "{ \"*\": [monitor], default: [read] }"),
                SecurityFiles.user("kim", "{ default: ['%R~s3cret:h*'] }"));
        Map<String, String> settings = new HashMap<>(files.settings());
        settings.put("slow-request-threshold", "0ms");
        settings.put("http.token", "the-" + SECRET + "-token");
        cluster = new TestCluster(folder, List.of("a"), settings);
        cluster.configureClients(builder -> builder.tls(files.file("ca.pem")).credentials("root", "rootroot"));
        cluster.start("a", files.certificate("a"));
        cluster.awaitConnected();
        https = HttpClient.newBuilder().sslContext(files.clientTls()).build();
        client = cluster.client();
        client.lock(SECRET + "-lock").lock();
        try (ChangeFeed<String, String> feed = TestCluster.strings(client).changes(SECRET + "-feed")) {
            Await.until("the consumer group exists", () -> {
                feed.poll(Duration.ZERO);
                return get("olga", "/caches/default").body().contains(SECRET + "-feed");
            });
        }
        try (RespClient redis = new RespClient(files.clientTls()
                .getSocketFactory()
                .createSocket("127.0.0.1", cluster.node("a").respPort()))) {
            for (String command : List.of(
                    "AUTH root rootroot",
                    "HSET s3cret:hash s3cret-field s3cret-value",
                    "SET s3cret:large " + SECRET.repeat(20_000),
                    "RPUSH s3cret:list s3cret-element",
                    "XADD s3cret:stream * s3cret-field s3cret-value",
                    "XGROUP CREATE s3cret:stream s3cret-group 0",
                    "XREADGROUP GROUP s3cret-group s3cret-consumer STREAMS s3cret:stream >",
                    "EVAL return'" + SECRET + "' 0",
                    "PUBLISH s3cret-channel s3cret-message")) {
                assertThat(redis.call(command.split(" ", -1))).as(command).isNotInstanceOf(RespClient.Failure.class);
            }
        }
    }

    @AfterAll
    void stopNode() throws IOException {
        client.close();
        cluster.close();
    }

    private HttpRequest.Builder request(String user, String path) {
        byte[] login = (user + ":" + SecurityFiles.password(user)).getBytes(UTF_8);
        return HttpRequest.newBuilder(
                        URI.create("https://127.0.0.1:" + cluster.node("a").httpPort() + path))
                .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
                .header("Content-Type", "application/json");
    }

    private record Answer(int status, String body) {}

    /** Sends a request. Reads an event stream only up to its first state. */
    private Answer send(HttpRequest.Builder request) {
        HttpResponse<Stream<String>> response = https.sendAsync(request.build(), HttpResponse.BodyHandlers.ofLines())
                .join();
        StringBuilder body = new StringBuilder();
        try (Stream<String> lines = response.body()) {
            for (String line : (Iterable<String>) lines::iterator) {
                body.append(line);
                if (line.contains("\"full\":true")) {
                    break;
                }
            }
        }
        return new Answer(response.statusCode(), body.toString());
    }

    private Answer get(String user, String path) {
        return send(request(user, path));
    }

    /** Starts requests for a key, which make it hot, and appear in the traces. */
    private CompletableFuture<Void> useKey() {
        Cache<String, String> cache = TestCluster.strings(client);
        return CompletableFuture.allOf(IntStream.range(0, 50)
                .mapToObj(i -> cache.async().getAndPut(SECRET + ":hot", SECRET))
                .toArray(CompletableFuture<?>[]::new));
    }

    @Test
    void everyRouteIsClassifiedAndShowsNoNamesOrValues() {
        for (String path : KEY_LISTS) {
            Await.until(path + " shows names to a user who may read them", () -> {
                useKey().join();
                return get("olga", path).body().contains(SECRET + ":");
            });
        }
        Await.until(
                "the lock is listed",
                () -> get("root", "/inspect/queues").body().contains(SECRET + "-lock"));
        assertThat(get("olga", "/inspect/queues").body()).doesNotContain(SECRET + "-lock");

        for (Route route : cluster.node("a").routes().all()) {
            String name = route.method() + " " + route.path();
            String path = route.path().replace("{cache}", "default").replaceAll("\\{[a-z]+}", "1");

            Answer answer = send(
                    request("prometheus", path).method(route.method().name(), HttpRequest.BodyPublishers.noBody()));

            assertThat(answer.body()).as(name).doesNotContain(SECRET);
            if (ALLOWED.contains(name)) {
                assertThat(answer.status()).as(name).isNotIn(401, 403, 500);
            } else {
                assertThat(name.startsWith("GET ") && !FORBIDDEN.contains(name))
                        .as("%s is neither in ALLOWED nor in FORBIDDEN", name)
                        .isFalse();
                assertThat(answer.status()).as(name).isEqualTo(403);
            }
        }
        KEY_LISTS.forEach(
                path -> assertThat(get("prometheus", path).body()).as(path).contains("\"hidden\" : true"));
    }

    @Test
    void hidesTheKeysOfRequestsInFlight() {
        Await.until("a request is in flight", () -> {
            CompletableFuture<Void> requests = useKey();
            String body = get("prometheus", "/requests").body();
            requests.join();
            assertThat(body).doesNotContain(SECRET, "\"slot\"");
            return body.contains("\"hidden\" : true");
        });
    }

    @Test
    void keyDetailsNeedOnlyThePermissionToReadThatKey() {
        assertThat(get("kim", "/keys/default/s3cret:hash").body())
                .contains("\"type\" : \"hash\"")
                .doesNotContain("s3cret-field", "s3cret-value");
        assertThat(get("kim", "/keys/default/s3cret:list").status()).isEqualTo(403);
        assertThat(get("kim", "/metrics").status()).isEqualTo(403);
        assertThat(get("olga", "/keys/default/s3cret:list").status()).isEqualTo(200);
        assertThat(get("olga", "/keys/orders/s3cret:list").status()).isEqualTo(403);
        assertThat(get("olga", "/keys/murmur.locks/lock:s3cret-lock").status()).isEqualTo(403);
        assertThat(get("root", "/keys/murmur.locks/lock:s3cret-lock").body()).contains("\"type\" : \"permits\"");
    }

    @Test
    void monitorPermissionGivesNoAccessToData() {
        try (MurmurClient monitor = MurmurClient.builder()
                .seed("127.0.0.1:" + cluster.port("a"))
                .tls(https.sslContext())
                .credentials("prometheus", SecurityFiles.password("prometheus"))
                .requestTimeout(Duration.ofSeconds(20))
                .build()) {
            Cache<String, String> cache = TestCluster.strings(monitor);

            assertThatThrownBy(() -> cache.get("s3cret:large")).isInstanceOf(UnauthorizedException.class);
            assertThatThrownBy(() -> cache.put("key", "value")).isInstanceOf(UnauthorizedException.class);
        }
    }
}
