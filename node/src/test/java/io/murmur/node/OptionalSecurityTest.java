package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;

import com.fasterxml.jackson.databind.JsonNode;
import io.murmur.client.AuthenticationException;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.UnauthorizedException;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.security.InsecureClients;
import io.murmur.security.InsecureClients.Client;
import io.murmur.security.InsecureClients.Protocol;
import io.murmur.security.Security;
import java.io.File;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests node {@code a} with {@code security: optional}, next to node {@code b}, which starts with security off. */
@Timeout(120)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings("NullAway.Init")
class OptionalSecurityTest {

    private static final String LOOPBACK = "127.0.0.1";

    @TempDir
    private static Path folder = Path.of(".");

    private static SecurityFiles files;
    private static TestCluster cluster;

    @BeforeAll
    static void startCluster() throws Exception {
        files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.ca().issue("b");
        cluster = new TestCluster(folder, List.of("a", "b"), files.settings());
        start("a", "optional");
        start("b", "off");
        cluster.awaitConnected();
    }

    @AfterAll
    static void stopCluster() throws IOException {
        cluster.close();
    }

    private static void start(String name, String mode) throws IOException {
        cluster.start(
                name,
                Stream.concat(Stream.of("security", mode), Stream.of(files.certificate(name)))
                        .toArray(String[]::new));
    }

    private static MurmurClient.Builder java(String name) {
        return MurmurClient.builder()
                .seed(LOOPBACK + ":" + cluster.port("a"))
                .clientName(name)
                .startTimeout(Duration.ofSeconds(20))
                .requestTimeout(Duration.ofSeconds(20));
    }

    private static RespClient redisOverTls() throws Exception {
        return redisOverTls(cluster.node("a").respPort());
    }

    private static RespClient redisOverTls(int port) throws Exception {
        return new RespClient(files.clientTls().getSocketFactory().createSocket(LOOPBACK, port));
    }

    private static Security security(String node) {
        return Objects.requireNonNull(cluster.node(node).security());
    }

    private static List<Client> listed(String name) {
        return security("a").insecureClients().list().stream()
                .map(InsecureClients.Entry::client)
                .filter(client -> client.name().equals(name))
                .toList();
    }

    private static int plaintextPeerConnections(String node) {
        return security(node).insecureClients().list().stream()
                .filter(entry -> entry.client().protocol() == Protocol.NODE)
                .mapToInt(InsecureClients.Entry::connections)
                .sum();
    }

    @Test
    void auditsNodeWithoutCertificate() {
        File log = cluster.node("a")
                .configuration()
                .data()
                .resolve("audit/access.log")
                .toFile();

        Await.until("the login of b is recorded", () -> contentOf(log).contains("without a certificate"));
    }

    @Test
    void servesJavaClientsWithAndWithoutTlsAndLogin() {
        Path ca = files.file("ca.pem");
        try (MurmurClient plain = java("plain").build();
                MurmurClient anonymous = java("anonymous").tls(ca).build();
                MurmurClient reader =
                        java("reader").tls(ca).credentials("rita", "ritarita").build()) {
            TestCluster.strings(plain).put("first", "1", ConsistencyLevel.ALL);
            TestCluster.strings(anonymous).put("second", "2", ConsistencyLevel.ALL);

            assertThat(TestCluster.strings(reader).get("second", ConsistencyLevel.ALL))
                    .contains("2");
            assertThatThrownBy(() -> TestCluster.strings(reader).delete("first"))
                    .isInstanceOf(UnauthorizedException.class);
            assertThatThrownBy(java("guesser").tls(ca).credentials("rita", "wrong")::build)
                    .isInstanceOf(AuthenticationException.class);
            Await.until("the plaintext client has connected to both nodes", () -> plain.connectedNodeCount() == 2);
            assertThat(reader.connectedNodeCount()).as("no fallback to b").isEqualTo(1);
        }
        assertThat(listed("plain")).containsExactly(new Client(Protocol.JAVA, LOOPBACK, "plain", true, true));
        assertThat(listed("anonymous")).containsExactly(new Client(Protocol.JAVA, LOOPBACK, "anonymous", false, true));
        assertThat(listed("reader")).isEmpty();
    }

    @Test
    void acceptsTlsOnClusterModeAndSentinelPorts() throws Exception {
        Node node = cluster.node("a");
        try (RespClient plain = new RespClient(node.clusterModePort());
                RespClient secure = redisOverTls(node.clusterModePort());
                RespClient combined = redisOverTls();
                RespClient sentinel = redisOverTls(node.sentinelPort())) {
            assertThat(plain.run("CLUSTER SHARDS")).contains("\"port\"").doesNotContain("tls-port");
            assertThat(secure.run("CLUSTER SHARDS")).contains("tls-port");
            assertThat(secure.run("PING")).isEqualTo("PONG");
            assertThat(combined.run("PING")).isEqualTo("PONG");
            assertThat(sentinel.run("PING")).as("makes Redisson log in").contains("NOAUTH");
            assertThat(sentinel.run("AUTH default anything")).isEqualTo("OK");
            assertThat(sentinel.run("PING")).isEqualTo("PONG");
            assertThat(sentinel.run("HELLO 3 AUTH rita ritarita")).contains("sentinel");
            assertThat(sentinel.run("PING")).isEqualTo("PONG");
        }
    }

    @Test
    void servesRedisClientsWithAndWithoutTlsAndLogin() throws Exception {
        try (RespClient plain = new RespClient(cluster.node("a").respPort());
                RespClient reader = redisOverTls()) {
            assertThat(plain.run("HELLO 3 AUTH default?level=all anything SETNAME old"))
                    .contains("proto");
            assertThat(plain.execute("SET", "large", "x".repeat(100_000))).isEqualTo("OK");

            assertThat(plain.run("ACL LIST")).contains("user default on nopass", "user rita on");
            assertThat(plain.run("AUTH rita wrong")).contains("WRONGPASS");
            assertThat(plain.run("AUTH wrong-token")).contains("WRONGPASS");

            assertThat(reader.run("HELLO 2 SETNAME new")).contains("proto");
            assertThat(reader.run("AUTH rita ritarita")).isEqualTo("OK");
            assertThat(reader.run("STRLEN large")).isEqualTo("100000");
            assertThat(reader.run("DEL large")).contains("NOPERM");

            assertThat(listed("new")).isEmpty();

            reader.run("RESET");
            reader.run("CLIENT SETNAME reset");
            assertThat(reader.run("DEL large")).isEqualTo("1");
        }
        assertThat(listed("old")).containsExactly(new Client(Protocol.REDIS, LOOPBACK, "old", true, true));
        assertThat(listed("reset")).containsExactly(new Client(Protocol.REDIS, LOOPBACK, "reset", false, true));
    }

    private static HttpResponse<String> http(String path, String agent, String... headers) {
        var request = Http.request(cluster.node("a"), path).header("User-Agent", agent);
        return Http.send((headers.length == 0 ? request : request.headers(headers)).build());
    }

    @Test
    void servesHttpAsWithSecurityOffButChecksCredentials() {
        assertThat(http("/health/live", "probe").statusCode()).isEqualTo(200);
        assertThat(http("/metrics", "scraper").body()).contains("murmur_security_optional 1");
        assertThat(http("/metrics", "guesser", "Authorization", "Bearer wrong").statusCode())
                .isEqualTo(401);
        HttpResponse<String> values = http("/changes/default", "browser");
        assertThat(values.statusCode()).isEqualTo(401);
        assertThat(values.headers().firstValue("WWW-Authenticate").orElseThrow())
                .as("a browser must not be asked for a password")
                .startsWith("Bearer");

        assertThat(listed("scraper")).containsExactly(new Client(Protocol.HTTP, LOOPBACK, "scraper", true, true));
        assertThat(listed("probe")).isEmpty();
    }

    @Test
    void reportsModesAndPlaintextPeersOfAllNodes() {
        JsonNode report = Http.getJson(cluster.node("b"), "/inspect/security");

        assertThat(report.path("members").findValuesAsText("security")).containsExactly("optional", "off");
        assertThat(report.at("/members/0/issuedBy/0").asText()).matches("CN=ca \\([0-9a-f]{8}\\)");
        assertThat(report.path("insecureClients")).anySatisfy(client -> {
            assertThat(client.path("protocol").asText()).isEqualTo("node");
            assertThat(client.path("name").asText()).isEqualTo("b");
            assertThat(client.path("lacks").toString()).isEqualTo("[\"TLS\"]");
        });
    }

    @Test
    @Order(Order.DEFAULT + 1)
    void peersUseTlsOnceBothCanAndSecurityOnNeverFallsBack() throws Exception {
        cluster.stop("b");
        start("b", "on");
        cluster.configureClients(builder -> builder.tls(files.file("ca.pem")).token(SecurityFiles.TOKEN));
        cluster.awaitConnected();
        assertThat(plaintextPeerConnections("a")).isZero();

        cluster.stop("a");
        try (LogLines log = new LogLines("io.murmur")) {
            start("a", "off");
            log.await("cannot reach " + LOOPBACK + ":" + cluster.port("b"), "this port requires TLS");
            log.await("cannot reach " + LOOPBACK + ":" + cluster.port("a"), "during the TLS handshake");
        }
        assertThat(cluster.node("a").server().snapshot().join())
                .noneMatch(connection -> connection.name().equals("b"));
    }

    @Test
    @Tag("soak")
    void peersFallBackFromWrongCertificateAndReturnToTls(@TempDir Path own) throws Exception {
        SecurityFiles pki = new SecurityFiles(own);
        pki.ca().issue("a");
        pki.ca().issueFor("b", "127.0.0.2");
        try (LogLines log = new LogLines("io.murmur");
                TestCluster nodes = new TestCluster(own, List.of("a", "b"), pki.settings())) {
            for (String name : List.of("a", "b")) {
                String[] identity = pki.certificate(name);
                nodes.start(name, "security", "optional", identity[0], identity[1], identity[2], identity[3]);
            }
            nodes.awaitConnected();
            log.await("connected to b", "without TLS: its certificate is for another host");

            pki.ca().issue("b");
            nodes.reloadSecurityFiles();

            InsecureClients ofB =
                    Objects.requireNonNull(nodes.node("b").security()).insecureClients();
            Await.until(
                    "no plaintext connection is left",
                    Duration.ofMinutes(1),
                    () -> ofB.list().stream().allMatch(entry -> entry.connections() == 0));
            assertThat(log.has("lost connection")).isFalse();
        }
    }
}
