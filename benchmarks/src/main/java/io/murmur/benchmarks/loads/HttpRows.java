package io.murmur.benchmarks.loads;

import static io.murmur.benchmarks.loads.Replies.is;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Verify;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The rows of the HTTP API, which no peer has. */
final class HttpRows {
    private static final int CONNECTIONS = 4;
    private static final ObjectMapper JSON = new ObjectMapper();

    static final List<Row> ROWS = List.of(
            Row.of("http-key", "`GET /keys/CACHE/KEY`", HttpRows::describeKey),
            Row.of(
                    "http-changes",
                    "`GET /changes/CACHE`, until the snapshot of a database is complete",
                    HttpRows::follow),
            Row.unsized("http-cache", "`POST /caches/changes` creates a cache, then drops it", HttpRows::createAndDrop),
            page("http-health", "/health/cluster", ""),
            page("http-metrics", "/metrics", "murmur_reads_total"),
            page("http-cluster", "/cluster", "\"alive\""),
            page("http-hot-keys", "/inspect/hot-keys", "\"requestsPerSecond\""),
            page("http-space", "/inspect/space", "\"largest\""),
            page("http-queues", "/inspect/queues", "\"locks\""));

    private HttpRows() {}

    /** The HTTP port of the first node. */
    private static final class Api implements Closeable {
        private final HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        private final Endpoints endpoints;

        private Api(Endpoints endpoints) {
            this.endpoints = endpoints;
        }

        static Api of(Clients clients) throws Exception {
            clients.requireMurmur();
            return clients.shared(Api.class, "", () -> new Api(clients.endpoints()));
        }

        String get(String path) throws IOException, InterruptedException {
            return send(request(path), HttpResponse.BodyHandlers.ofString());
        }

        Stream<String> stream(String path) throws IOException, InterruptedException {
            return send(request(path), HttpResponse.BodyHandlers.ofLines());
        }

        void post(String path, Map<String, String> body) throws IOException, InterruptedException {
            HttpRequest.Builder request = request(path)
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(body)));
            send(request, HttpResponse.BodyHandlers.ofString());
        }

        private HttpRequest.Builder request(String path) {
            return HttpRequest.newBuilder(URI.create("http://" + endpoints.http() + path))
                    .header("Authorization", "Bearer " + endpoints.httpToken())
                    .timeout(Turn.TIMEOUT);
        }

        private <T> T send(HttpRequest.Builder request, HttpResponse.BodyHandler<T> body)
                throws IOException, InterruptedException {
            HttpResponse<T> response = http.send(request.build(), body);
            Verify.verify(response.statusCode() / 100 == 2, "%s: %s", response, response.body());
            return response.body();
        }

        @Override
        public void close() {
            http.shutdownNow();
        }
    }

    /** Returns a row that requests a page, which must contain some text. */
    private static Row page(String name, String path, String expected) {
        return Row.unsized(name, "`GET " + path + "`", (clients, _) -> {
            Api api = Api.of(clients);
            return Turn.onThreads(1, _ -> Verify.verify(api.get(path).contains(expected), "%s is missing", expected));
        });
    }

    private static Load describeKey(Clients clients, Data data) throws Exception {
        Api api = Api.of(clients);
        StringRows.fill(clients, data);
        return Turn.onThreads(CONNECTIONS, _ -> {
            String key = URLEncoder.encode(data.key(data.nextKey()), UTF_8);
            is("string")
                    .accept(JSON.readTree(api.get("/keys/default/" + key))
                            .path("type")
                            .asText());
        });
    }

    private static Load follow(Clients clients, Data data) throws Exception {
        Api api = Api.of(clients);
        KeyspaceRows.fill(clients, data);
        long keys = data.size().elements();
        return Turn.onThreads(1, _ -> {
            try (Stream<String> lines =
                    api.stream("/changes/default.db" + data.size().database() + "?after=start")) {
                is(keys).accept(lines.filter(line -> line.contains("\"put\""))
                        .distinct()
                        .limit(keys)
                        .count());
            }
        });
    }

    private static Load createAndDrop(Clients clients, Data data) throws Exception {
        Api api = Api.of(clients);
        String cache = data.name("temporary");
        return Turn.onThreads(1, _ -> {
                    api.post("/caches/changes", Map.of("change", "create", "cache", cache));
                    api.post("/caches/changes", Map.of("change", "drop", "cache", cache));
                })
                .checkedBy(() -> Verify.verify(!api.get("/caches").contains(cache), "a dropped cache is listed"));
    }
}
