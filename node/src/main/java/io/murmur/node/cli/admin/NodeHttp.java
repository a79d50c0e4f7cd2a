package io.murmur.node.cli.admin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.client.MurmurClient;
import io.murmur.node.security.LoginOptions;
import io.murmur.protocol.Credentials;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import io.murmur.transport.TlsFailure;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A node's HTTP port, as the commands ask it; an option that they share. */
final class NodeHttp {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration OTHERS_PATIENCE = Duration.ofSeconds(2);

    static final ObjectMapper JSON = new ObjectMapper();

    /** Made when it is first needed: every command has its own, and whoever runs a node none. */
    private @Nullable HttpClient http;

    /** What nodes on this machine keep, by their addresses. */
    private final Map<String, String> kept = new ConcurrentHashMap<>();

    @Option(
            names = "--http",
            paramLabel = "HOST:PORT",
            defaultValue = "127.0.0.1:8101",
            description = "the HTTP port of a node to ask (default: ${DEFAULT-VALUE})")
    private String address = "127.0.0.1:8101";

    @Mixin
    private TokenOptions token = new TokenOptions();

    @Mixin
    private LoginOptions login = new LoginOptions();

    ClusterPage cluster() throws IOException, InterruptedException {
        return ClusterPage.of(get(address, "/cluster", PATIENCE));
    }

    /** How far a node has caught up it alone knows, so those that are at it are asked as well. */
    ClusterPage clusterInItsOwnWords() throws IOException, InterruptedException {
        ClusterPage page = cluster();
        List<ClusterPage.Line> lines = new ArrayList<>();
        for (ClusterPage.Line line : page.nodes()) {
            boolean isAtIt = line.done() < line.toDo() && line.state().equals("alive");
            lines.add(isAtIt && !line.http().isEmpty() ? ownWords(line) : line);
        }
        return new ClusterPage(
                page.cluster(), page.asked(), page.epoch(), page.change(), page.last(), lines, page.whole());
    }

    private ClusterPage.Line ownWords(ClusterPage.Line line) throws InterruptedException {
        try {
            return ClusterPage.of(get(line.http(), "/cluster", OTHERS_PATIENCE)).nodes().stream()
                    .filter(own -> own.id().equals(line.id()) && own.toDo() > 0)
                    .findAny()
                    .orElse(line);
        } catch (IOException e) {
            // Its HTTP port is not for us, or it is down: we do without.
            return line;
        }
    }

    JsonNode ring() throws IOException, InterruptedException {
        return get(address, "/ring", PATIENCE);
    }

    JsonNode caches() throws IOException, InterruptedException {
        return get(address, "/caches", PATIENCE);
    }

    JsonNode cache(String name) throws IOException, InterruptedException {
        return get(address, "/caches/" + name, PATIENCE);
    }

    /** Has a cache made, changed, cleared or dropped; returns the node's answer. */
    JsonNode changeCache(JsonNode change) throws IOException, InterruptedException {
        return post(address, "/caches/changes", change);
    }

    /** Returns how a removal of keys stands that the node has begun. */
    JsonNode removal(long id) throws IOException, InterruptedException {
        return get(address, "/caches/removals/" + id, PATIENCE);
    }

    /** Has a node make a snapshot of its tables; returns its id and its files. */
    JsonNode makeSnapshot(String at) throws IOException, InterruptedException {
        return post(at, "/snapshots", JSON.createObjectNode());
    }

    /** Has a node take a step with its snapshot: pause, renew, resume or end. Returns the node's answer. */
    JsonNode stepOfSnapshot(String at, String id, String step) throws IOException, InterruptedException {
        return post(at, "/snapshots/" + id + "/" + step, JSON.createObjectNode());
    }

    /** Returns a part of a file of a node's snapshot; empty at its end. */
    byte[] snapshotPart(String at, String id, String file, long from) throws IOException, InterruptedException {
        URI uri = URI.create(uri(at, "/snapshots/" + id + "/files/" + file) + "?from=" + from);
        HttpRequest.Builder request = HttpRequest.newBuilder(uri)
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .header("Authorization", authorizationOf(at))
                .POST(HttpRequest.BodyPublishers.noBody());
        HttpResponse<byte[]> response = send(at, request, HttpResponse.BodyHandlers.ofByteArray());
        if (response.statusCode() >= 300) {
            throw new IOException(at + " does not give " + file + ": "
                    + JSON.readTree(response.body()).path("error").asText());
        }
        return response.body();
    }

    /** Returns a client of the cluster, with the same user. */
    MurmurClient client() throws IOException, InterruptedException {
        MurmurClient.Builder builder = MurmurClient.builder().clientName("murmur-cli");
        cluster().nodes().stream()
                .filter(line -> line.state().equals("alive"))
                .forEach(line -> builder.seed(line.address()));
        if (login.trust() != null) {
            builder.tls(login.trust());
            Credentials.Password user = login.login();
            String given = token.given();
            if (user != null) {
                builder.credentials(user.user(), user.password());
            } else if (given != null) {
                builder.token(given);
            }
        }
        return builder.build();
    }

    private JsonNode get(String from, String path, Duration patience) throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri(from, path)).GET().timeout(patience);
        // A node that speaks plain text lets everybody read.
        String authorization = login.trust() == null ? null : authorization();
        if (authorization != null) {
            request.header("Authorization", authorization);
        }
        return answer(from, request);
    }

    /** What was given to be shown: a token or a user, the token first; null when there is neither. A password goes nowhere without TLS. */
    private @Nullable String authorization() throws IOException {
        String given = token.given();
        if (given != null) {
            return "Bearer " + given;
        }
        Credentials.Password user = login.trust() == null ? null : login.login();
        if (user == null) {
            return null;
        }
        byte[] both = (user.user() + ":" + user.password()).getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(both);
    }

    /**
     * Has the ring changed.
     *
     * @return the node's answer
     * @throws IOException with the node's own words when it refuses
     */
    JsonNode change(JsonNode change) throws IOException, InterruptedException {
        return post(address, "/ring/changes", change);
    }

    private JsonNode post(String at, String path, JsonNode body) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(uri(at, path))
                .timeout(PATIENCE)
                .header("Content-Type", "application/json")
                .header("Authorization", authorizationOf(at));
        return answer(at, request.POST(HttpRequest.BodyPublishers.ofString(body.toString())));
    }

    /** The one that was given, or else the one that the node keeps in its data folder, when that is on this machine. */
    private String authorizationOf(String at) throws IOException, InterruptedException {
        String given = authorization();
        if (given != null) {
            return given;
        }
        String known = kept.get(at);
        if (known == null) {
            known = "Bearer " + TokenOptions.keptAt(uri(at, "/config").getHost(), get(at, "/config", PATIENCE));
            kept.put(at, known);
        }
        return known;
    }

    /** Where a member is asked: the one that was named by the option, as it was; others as rumour tells. */
    String addressOf(ClusterPage page, ClusterPage.Line member) {
        return member.name().equals(page.asked()) ? address : member.http();
    }

    /**
     * Has a node compare partitions.
     *
     * @return how it stands, with its {@code id}
     * @throws Refused when the node does not
     */
    JsonNode repair(String at, JsonNode wanted) throws IOException, InterruptedException {
        return post(at, "/repairs", wanted);
    }

    /** How a repair stands that a node leads. */
    JsonNode repair(String at, long id) throws IOException, InterruptedException {
        return get(at, "/repairs/" + id, PATIENCE);
    }

    /** A node has answered that it does not do it; the message is its own. */
    static final class Refused extends IOException {
        private static final long serialVersionUID = 1L;
        private final int status;

        Refused(int status, String why) {
            super(why);
            this.status = status;
        }

        /** Whether the request was wrong, so that no other node will do it either. */
        boolean isForGood() {
            return status == 400;
        }
    }

    private String scheme() {
        return login.trust() == null ? "http://" : "https://";
    }

    private URI uri(String at, String path) throws IOException {
        String wrong = "--http is HOST:PORT, as 127.0.0.1:8101, not '" + at + "'";
        try {
            URI uri = new URI(scheme() + at + path);
            if (uri.getHost() == null
                    || uri.getPort() <= 0
                    || uri.getPort() > 65_535
                    || !uri.getRawPath().equals(path)) {
                throw new IOException(wrong);
            }
            return uri;
        } catch (URISyntaxException e) {
            throw new IOException(wrong, e);
        }
    }

    private static String reason(IOException e) {
        TlsFailure tls = TlsFailure.of(e);
        return tls != null ? tls.reason() : reasonWithoutTls(e);
    }

    private static String reasonWithoutTls(IOException e) {
        return switch (e) {
            case HttpConnectTimeoutException ignored -> "it cannot be reached";
            case HttpTimeoutException ignored -> "it takes too long";
            case ConnectException unresolved
            when unresolved.getCause() != null
                    && unresolved.getCause().getCause() instanceof UnresolvedAddressException ->
                "there is no such host";
            case ConnectException ignored -> "nothing listens there";
            default -> "it speaks no HTTP";
        };
    }

    private HttpClient http() throws IOException {
        HttpClient made = http;
        if (made == null) {
            HttpClient.Builder builder = HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2));
            if (login.trust() != null) {
                builder.sslContext(Tls.context(Pem.certificates(login.trust())));
            }
            made = builder.build();
            http = made;
        }
        return made;
    }

    private <T> HttpResponse<T> send(String from, HttpRequest.Builder request, HttpResponse.BodyHandler<T> body)
            throws IOException, InterruptedException {
        try {
            return http().send(request.build(), body);
        } catch (IOException e) {
            throw new IOException(
                    "no answer from " + scheme() + from + ": " + reason(e) + "; name a node's HTTP port with --http",
                    e);
        }
    }

    private JsonNode answer(String from, HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = send(from, request, HttpResponse.BodyHandlers.ofString());
        JsonNode body;
        try {
            body = JSON.readTree(response.body());
        } catch (JsonProcessingException e) {
            throw new IOException(scheme() + from + " is no Murmur node: it answers no JSON", e);
        }
        if (response.statusCode() >= 300) {
            throw new Refused(
                    response.statusCode(), body.path("error").asText("refused with status " + response.statusCode()));
        }
        return body;
    }
}
