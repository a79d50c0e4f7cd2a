package io.murmur.cli.admin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Strings;
import com.google.common.base.Throwables;
import com.google.common.net.InetAddresses;
import com.google.common.net.UrlEscapers;
import io.murmur.cli.common.LoginOptions;
import io.murmur.client.MurmurClient;
import io.murmur.migration.cluster.MurmurTarget;
import io.murmur.migration.redis.RedisLogin;
import io.murmur.migration.redis.Sockets;
import io.murmur.node.http.api.ApiJson;
import io.murmur.node.http.api.CacheStatus;
import io.murmur.node.http.api.ChangeStatus;
import io.murmur.node.http.api.ClusterStatus;
import io.murmur.node.http.api.EffectiveConfig;
import io.murmur.node.http.api.NodeStatus;
import io.murmur.node.http.api.RepairStatus;
import io.murmur.node.http.api.RingStatus;
import io.murmur.node.http.api.SnapshotFiles;
import io.murmur.protocol.WireCredentials;
import io.murmur.transport.Addresses;
import io.murmur.transport.TlsFailure;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Client of the nodes' HTTP API, and the picocli mixin with its address and credential options. */
final class AdminHttpClient {

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;
    private static final int MISDIRECTED_REQUEST = 421;
    private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(2);

    /** Includes the TLS handshake. The first one takes seconds in a JVM that has little CPU. */
    private static final Duration TLS_CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** Exceeds the time for which a member waits for the answers of its peers. */
    private static final Duration MEMBER_VIEW_TIMEOUT = Duration.ofSeconds(3);

    static final ObjectMapper JSON = new ObjectMapper();

    /** The clients, by the name that certificates must have, or by the empty string for the host in the URI. */
    private final Map<String, HttpClient> clients = new ConcurrentHashMap<>();

    /** The IP address that has accepted a connection, for each node address whose name has several. */
    private final Map<String, String> reachable = new ConcurrentHashMap<>();

    /** Authorization headers built from the token files of local nodes, keyed by node address. */
    private final Map<String, String> localTokens = new ConcurrentHashMap<>();

    /** The addresses of nodes that are known to have no TLS yet. */
    private final Set<String> plaintextNodes = ConcurrentHashMap.newKeySet();

    @Option(
            names = "--http",
            paramLabel = "HOST:PORT",
            description = "HTTP address of any node (default: ${DEFAULT-VALUE})")
    private String address = "127.0.0.1:8101";

    @Mixin
    private TokenOptions token = new TokenOptions();

    @Mixin
    private LoginOptions login = new LoginOptions();

    /** Sets whether to contact a node without TLS, despite {@code --tls-trust}. It is then sent no password. */
    void setPlaintext(String nodeAddress, boolean isPlaintext) {
        if (isPlaintext) {
            plaintextNodes.add(nodeAddress);
        } else {
            plaintextNodes.remove(nodeAddress);
        }
    }

    private boolean usesTls(String nodeAddress) {
        return login.trust() != null && !plaintextNodes.contains(nodeAddress);
    }

    ClusterStatus cluster() throws IOException, InterruptedException {
        return cluster(address);
    }

    ClusterStatus cluster(String nodeAddress) throws IOException, InterruptedException {
        JsonNode json = get(nodeAddress, "/cluster", REQUEST_TIMEOUT);
        if (!json.has("nodes")) {
            throw new IOException("unexpected response from /cluster: the field 'nodes' is missing");
        }
        ClusterStatus status = ApiJson.read(json, ClusterStatus.class);
        return status.withNodes(status.nodes().stream()
                .sorted(Comparator.comparing(NodeStatus::name).thenComparing(NodeStatus::id))
                .toList());
    }

    /** Returns the epoch of a member's ring, or 0 if it is unreachable or another cluster has its address. */
    long epochOf(NodeStatus member) throws InterruptedException {
        try {
            ClusterStatus view = ApiJson.read(get(member.http(), "/cluster", MEMBER_VIEW_TIMEOUT), ClusterStatus.class);
            return view.nodes().stream().anyMatch(known -> known.id().equals(member.id())) ? view.epoch() : 0;
        } catch (IOException e) {
            return 0;
        }
    }

    /** Returns why a node considers it unsafe to be stopped, or null if it is safe. Needs no credentials. */
    @Nullable
    String stopProblem(String nodeAddress) throws IOException, InterruptedException {
        return healthProblem(nodeAddress, "/health/safe-to-stop");
    }

    /** Returns why the contacted node cannot serve every key, or null if it can. Needs no credentials. */
    @Nullable
    String clusterProblem() throws IOException, InterruptedException {
        return healthProblem(address, "/health/cluster");
    }

    private @Nullable String healthProblem(String nodeAddress, String path) throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri(nodeAddress, path)).timeout(REQUEST_TIMEOUT);
        HttpResponse<String> response = send(nodeAddress, request, HttpResponse.BodyHandlers.ofString());
        return response.statusCode() == 200
                ? null
                : JSON.readTree(response.body()).path("reason").asText(response.body());
    }

    /**
     * Returns the cluster status with exact transfer progress. Also queries each node that is receiving data, since
     * only that node knows its progress.
     */
    ClusterStatus clusterWithProgress() throws IOException, InterruptedException {
        ClusterStatus status = cluster();
        List<NodeStatus> nodes = new ArrayList<>();
        for (NodeStatus nodeInfo : status.nodes()) {
            boolean isReceiving = nodeInfo.done() < nodeInfo.total() && nodeInfo.isAlive();
            nodes.add(isReceiving && !nodeInfo.http().isEmpty() ? fetchProgress(nodeInfo) : nodeInfo);
        }
        return status.withNodes(nodes);
    }

    /** Returns whether a member presents a certificate that has expired. Returns false if it cannot be reached. */
    boolean hasExpiredCertificate(NodeStatus member) throws InterruptedException {
        try {
            if (usesTls(member.http())) {
                get(member.http(), "/health/live", MEMBER_VIEW_TIMEOUT);
            }
            return false;
        } catch (IOException e) {
            return Throwables.getCausalChain(e).stream().anyMatch(CertificateExpiredException.class::isInstance);
        }
    }

    private NodeStatus fetchProgress(NodeStatus nodeInfo) throws InterruptedException {
        try {
            ClusterStatus view = ApiJson.read(get(nodeInfo.http(), "/cluster", PROGRESS_TIMEOUT), ClusterStatus.class);
            return view.nodes().stream()
                    .filter(reported -> reported.id().equals(nodeInfo.id()) && reported.total() > 0)
                    .findAny()
                    .orElse(nodeInfo);
        } catch (IOException e) {
            // The node's HTTP port is unreachable. Keep the status reported by the first node.
            return nodeInfo;
        }
    }

    RingStatus ring() throws IOException, InterruptedException {
        return get("/ring", RingStatus.class);
    }

    CacheStatus.All caches() throws IOException, InterruptedException {
        return get("/caches", CacheStatus.All.class);
    }

    JsonNode cache(String name) throws IOException, InterruptedException {
        return get(cachePath(name));
    }

    /** Returns the percent-encoded path of a cache. */
    static String cachePath(String name) {
        return "/caches/" + UrlEscapers.urlPathSegmentEscaper().escape(name);
    }

    /** Returns the start of a request that changes the ring or a cache. */
    static ObjectNode changeRequest(String kind) {
        return JSON.createObjectNode().put("change", kind);
    }

    /** Creates, updates, clears or drops a cache, and returns the node's response. */
    JsonNode changeCache(JsonNode change) throws IOException, InterruptedException {
        return post(address, "/caches/changes", change);
    }

    /** Posts a change of the users to a path, and returns the node's response. Never sends a hash without TLS. */
    JsonNode changeUsers(String path, JsonNode change) throws IOException, InterruptedException {
        if (!usesTls(address)) {
            throw new IOException("changing users needs TLS; pass --tls-trust, and set 'security: on' on the nodes");
        }
        return post(address, path, change);
    }

    /** Creates a snapshot of a node's SSTables, and returns its id and files. */
    SnapshotFiles createSnapshot(String nodeAddress) throws IOException, InterruptedException {
        return ApiJson.read(post(nodeAddress, "/snapshots", JSON.createObjectNode()), SnapshotFiles.class);
    }

    /** Runs one snapshot step (pause, renew, resume or end). Only renew returns files. */
    SnapshotFiles runSnapshotStep(String nodeAddress, String id, String step) throws IOException, InterruptedException {
        return ApiJson.read(
                post(nodeAddress, "/snapshots/" + id + "/" + step, JSON.createObjectNode()), SnapshotFiles.class);
    }

    /**
     * Downloads a chunk of a snapshot file, starting at byte {@code from}. Returns an empty array at the end of the
     * file.
     */
    byte[] readSnapshotChunk(String nodeAddress, String id, String file, long from)
            throws IOException, InterruptedException {
        URI uri = URI.create(uri(nodeAddress, "/snapshots/" + id + "/files/" + file) + "?from=" + from);
        HttpRequest.Builder request = postRequest(nodeAddress, uri, "");
        HttpResponse<byte[]> response = send(nodeAddress, request, HttpResponse.BodyHandlers.ofByteArray());
        if (response.statusCode() >= 300) {
            throw new IOException(nodeAddress + " failed to send " + file + ": "
                    + JSON.readTree(response.body()).path("error").asText());
        }
        return response.body();
    }

    /** Creates a Java client for the cluster with the same credentials. */
    MurmurClient client() throws IOException, InterruptedException {
        MurmurClient.Builder builder = MurmurClient.builder().clientName("murmur-cli");
        cluster().nodes().stream().filter(NodeStatus::isAlive).forEach(nodeInfo -> builder.seed(nodeInfo.address()));
        SSLContext tls = login.tls();
        if (tls != null) {
            builder.tls(tls);
            WireCredentials.Password user = login.login();
            String given = token.configured();
            if (user != null) {
                builder.credentials(user.user(), user.password());
            } else if (given != null) {
                builder.token(given);
            }
        }
        return builder.build();
    }

    /** Returns a cache as the target of a migration or an import. */
    MurmurTarget target(MurmurClient client, String cache) throws IOException, InterruptedException {
        return new MurmurTarget(client, cache, MigrationTargets.redisAddresses(cluster()), redisLogin());
    }

    /** Returns the same credentials for the nodes' Redis ports, where a token is a password without a user. */
    private RedisLogin redisLogin() throws IOException {
        SSLContext tls = login.tls();
        if (tls == null) {
            return RedisLogin.NONE;
        }
        WireCredentials.Password user = login.login();
        return user == null
                ? new RedisLogin(tls, null, token.configured())
                : new RedisLogin(tls, user.user(), user.password());
    }

    /** Returns the contacted node's settings. */
    EffectiveConfig config() throws IOException, InterruptedException {
        return get("/config", EffectiveConfig.class);
    }

    /** Returns a node's metrics in Prometheus' text format, or its error response. */
    String metrics(String nodeAddress) throws IOException, InterruptedException {
        HttpRequest.Builder request = getRequest(nodeAddress, "/metrics", MEMBER_VIEW_TIMEOUT);
        return send(nodeAddress, request, HttpResponse.BodyHandlers.ofString()).body();
    }

    /** Returns the contacted node's response for a percent-encoded path. */
    JsonNode get(String path) throws IOException, InterruptedException {
        return get(address, path, REQUEST_TIMEOUT);
    }

    <T> T get(String path, Class<T> type) throws IOException, InterruptedException {
        return ApiJson.read(get(path), type);
    }

    private JsonNode get(String from, String path, Duration timeout) throws IOException, InterruptedException {
        return sendForJson(from, getRequest(from, path, timeout));
    }

    private HttpRequest.Builder getRequest(String from, String path, Duration timeout) throws IOException {
        if (login.trust() == null && login.login() != null) {
            throw new Refused(400, LoginOptions.REQUIRES_TLS);
        }
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri(from, path)).GET().timeout(timeout);
        // Without TLS, reads need no authentication.
        String authorization = usesTls(from) ? authorization(from) : null;
        if (authorization != null) {
            request.header("Authorization", authorization);
        }
        return request;
    }

    /**
     * Returns the Authorization header for the configured token or, failing that, user; null if neither is set. Never
     * sends a password without TLS.
     */
    private @Nullable String authorization(String nodeAddress) throws IOException {
        String given = token.configured();
        if (given != null) {
            return "Bearer " + given;
        }
        WireCredentials.Password user = usesTls(nodeAddress) ? login.login() : null;
        if (user == null) {
            return null;
        }
        byte[] credentials = (user.user() + ":" + user.password()).getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(credentials);
    }

    /**
     * Submits a ring change and returns the node's response.
     *
     * @throws IOException with the node's error message if it rejects the change
     */
    ChangeStatus.Started change(JsonNode change) throws IOException, InterruptedException {
        return change(address, change);
    }

    ChangeStatus.Started change(String nodeAddress, JsonNode change) throws IOException, InterruptedException {
        return ApiJson.read(post(nodeAddress, "/ring/changes", change), ChangeStatus.Started.class);
    }

    /** Asks the contacted node to create a cluster. Returns why it has no ring yet, or null if it has one. */
    @Nullable
    String createCluster() throws IOException, InterruptedException {
        return createCluster(address);
    }

    @Nullable
    String createCluster(String nodeAddress) throws IOException, InterruptedException {
        JsonNode response = post(nodeAddress, "/ring/create", JSON.createObjectNode());
        return Strings.emptyToNull(
                ApiJson.read(response, RingStatus.Creation.class).waiting());
    }

    /** Posts a request to the contacted node, and returns its response. */
    JsonNode post(String path, JsonNode body) throws IOException, InterruptedException {
        return post(address, path, body);
    }

    private JsonNode post(String nodeAddress, String path, JsonNode body) throws IOException, InterruptedException {
        return sendForJson(nodeAddress, postRequest(nodeAddress, uri(nodeAddress, path), body.toString()));
    }

    private HttpRequest.Builder postRequest(String to, URI uri, String body) throws IOException, InterruptedException {
        return HttpRequest.newBuilder(uri)
                .timeout(REQUEST_TIMEOUT)
                .header("Content-Type", "application/json")
                .header("Authorization", authorizationOf(to))
                .POST(HttpRequest.BodyPublishers.ofString(body));
    }

    /**
     * Returns the Authorization header for a node. Falls back to the token in its data directory if it runs on this
     * machine.
     */
    private String authorizationOf(String nodeAddress) throws IOException, InterruptedException {
        String given = authorization(nodeAddress);
        if (given != null) {
            return given;
        }
        String known = localTokens.get(nodeAddress);
        if (known == null) {
            EffectiveConfig config = ApiJson.read(get(nodeAddress, "/config", REQUEST_TIMEOUT), EffectiveConfig.class);
            known = "Bearer "
                    + TokenOptions.readLocalToken(uri(nodeAddress, "/config").getHost(), config);
            localTokens.put(nodeAddress, known);
        }
        return known;
    }

    /**
     * Returns a member's HTTP address: {@code --http} for the contacted node, and the gossiped address for the others.
     */
    String addressOf(ClusterStatus status, NodeStatus member) {
        return member.name().equals(status.node()) ? address : member.http();
    }

    /**
     * Starts a repair on a node.
     *
     * @return the repair's status, including its {@code id}
     * @throws Refused if the node rejects the request
     */
    RepairStatus repair(String nodeAddress, JsonNode request) throws IOException, InterruptedException {
        return ApiJson.read(post(nodeAddress, "/repairs", request), RepairStatus.class);
    }

    /** Returns the status of a repair that the node coordinates. */
    RepairStatus repair(String nodeAddress, long id) throws IOException, InterruptedException {
        return ApiJson.read(get(nodeAddress, "/repairs/" + id, REQUEST_TIMEOUT), RepairStatus.class);
    }

    /** Thrown when a node responds with an error status and message, or the request must not be sent. */
    static final class Refused extends IOException {

        private final int status;

        Refused(int status, String message) {
            super(message);
            this.status = status;
        }

        /** Returns whether the request lacked a valid token or a right. */
        boolean isDenied() {
            return status == 401 || status == 403;
        }

        /** Returns whether the request is invalid, so that retrying on another node would fail too. */
        boolean isPermanent() {
            return status == 400;
        }
    }

    private String scheme(String nodeAddress) {
        return usesTls(nodeAddress) ? "https://" : "http://";
    }

    private URI uri(String nodeAddress, String path) throws IOException {
        String error = "--http must be HOST:PORT, such as 127.0.0.1:8101, not '" + nodeAddress + "'";
        try {
            URI uri = new URI(scheme(nodeAddress) + nodeAddress + path);
            if (uri.getHost() == null
                    || uri.getPort() <= 0
                    || uri.getPort() > 65_535
                    || !uri.getRawPath().equals(path)) {
                throw new IOException(error);
            }
            return uri;
        } catch (URISyntaxException e) {
            throw new IOException(error, e);
        }
    }

    private static String reason(IOException e) {
        TlsFailure tls = TlsFailure.of(e);
        return tls != null ? tls.reason() : reasonWithoutTls(e);
    }

    private static String reasonWithoutTls(IOException e) {
        return switch (e) {
            case HttpConnectTimeoutException ignored -> "connection timed out";
            case SocketTimeoutException ignored -> "connection timed out";
            case HttpTimeoutException ignored -> "request timed out";
            case ConnectException unresolved
            when unresolved.getCause() != null
                    && unresolved.getCause().getCause() instanceof UnresolvedAddressException -> "unknown host";
            case ConnectException ignored -> "connection refused";
            default -> "invalid HTTP response";
        };
    }

    private HttpClient http(String serverName) throws IOException {
        HttpClient client = clients.get(serverName);
        if (client == null) {
            HttpClient.Builder builder =
                    HttpClient.newBuilder().connectTimeout(Duration.ofMillis(CONNECT_TIMEOUT_MILLIS));
            SSLContext tls = login.tls();
            if (tls != null) {
                SSLParameters parameters = tls.getDefaultSSLParameters();
                parameters.setServerNames(serverName.isEmpty() ? null : List.of(new SNIHostName(serverName)));
                builder.sslContext(tls).sslParameters(parameters).connectTimeout(TLS_CONNECT_TIMEOUT);
            }
            client = builder.build();
            clients.put(serverName, client);
        }
        return client;
    }

    private <T> HttpResponse<T> send(String from, HttpRequest.Builder request, HttpResponse.BodyHandler<T> body)
            throws IOException, InterruptedException {
        try {
            URI uri = request.build().uri();
            if (Addresses.resolve(uri.getHost()).size() < 2) {
                HttpResponse<T> response = http("").send(request.build(), body);
                if (response.statusCode() != MISDIRECTED_REQUEST) {
                    return response;
                }
            }
            // Uses an IP address: HttpClient would try only the first of several, or the node does not know this name.
            URI direct = URI.create(scheme(from)
                    + reachableAddress(from, uri)
                    + uri.getRawPath()
                    + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery()));
            return http(uri.getHost()).send(request.copy().uri(direct).build(), body);
        } catch (IOException e) {
            reachable.remove(from);
            throw new IOException(
                    "no response from " + scheme(from) + from + ": " + reason(e)
                            + "; specify a node's HTTP port with --http",
                    e);
        }
    }

    private String reachableAddress(String from, URI uri) throws IOException {
        String known = reachable.get(from);
        if (known == null) {
            try (Socket probe = Sockets.connect(uri.getHost(), uri.getPort(), CONNECT_TIMEOUT_MILLIS)) {
                known = InetAddresses.toUriString(probe.getInetAddress()) + ":" + uri.getPort();
            }
            reachable.put(from, known);
        }
        return known;
    }

    private JsonNode sendForJson(String from, HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = send(from, request, HttpResponse.BodyHandlers.ofString());
        JsonNode body;
        try {
            body = JSON.readTree(response.body());
        } catch (JsonProcessingException e) {
            throw new IOException(scheme(from) + from + " is not a Murmur node: the response is not JSON", e);
        }
        if (response.statusCode() >= 300) {
            throw new Refused(
                    response.statusCode(),
                    body.path("error").asText("request rejected with HTTP status " + response.statusCode()));
        }
        return body;
    }
}
