package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.node.LogLines;
import io.murmur.node.SecurityFiles;
import io.murmur.node.SteppedClock;
import io.murmur.node.TestCertificateAuthority;
import io.murmur.node.TestCluster;
import io.murmur.node.http.HttpServer;
import io.murmur.security.SecretHash;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests HTTPS and admin authentication on a node with security enabled. */
@Timeout(60)
class HttpSecurityTest {

    @TempDir
    private Path folder = Path.of(".");

    private final SteppedClock clock = new SteppedClock();
    private SecurityFiles files;
    private TestCluster cluster;
    private LogLines log;
    private HttpClient https;

    @SuppressWarnings("NullAway.Init")
    HttpSecurityTest() {}

    @BeforeEach
    void startNode() throws Exception {
        log = new LogLines("io.murmur");
        files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.writeUsers(
                SecurityFiles.user("root", "{ \"*\": [admin] }"),
                SecurityFiles.user("alice", "{ \"*\": [read, write], default: [admin] }"),
                SecurityFiles.tokenUser().replace("default: [read, write]", "\"*\": [admin]"));
        cluster = new TestCluster(folder, List.of("a"), files.settings());
        assertThat(cluster.start("a", clock, files.certificate("a")).awaitReady(20, TimeUnit.SECONDS))
                .isTrue();
        https = HttpClient.newBuilder()
                .sslContext(Tls.context(Pem.certificates(files.file("ca.pem"))))
                .build();
    }

    @AfterEach
    void stop() throws IOException {
        log.close();
        cluster.close();
    }

    private String address() {
        return "127.0.0.1:" + cluster.node("a").httpPort();
    }

    private HttpRequest.Builder request(String scheme, String path, @Nullable String authorization) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(scheme + "://" + address() + path))
                .timeout(Duration.ofSeconds(20));
        return authorization == null ? request : request.header("Authorization", authorization);
    }

    private HttpResponse<String> get(String path, @Nullable String authorization) throws Exception {
        return https.send(request("https", path, authorization).GET().build(), HttpResponse.BodyHandlers.ofString());
    }

    private static String basic(String user, String password) {
        byte[] both = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(both);
    }

    @Test
    void onlyHealthEndpointsAllowAnonymousAccess() throws Exception {
        assertThat(get("/health/live", null).statusCode()).isEqualTo(200);
        assertThat(get("/health/ready", null).statusCode()).isEqualTo(200);

        for (String page : List.of("/ring", "/metrics", "/config", "/cluster")) {
            HttpResponse<String> rejected = get(page, null);

            assertThat(rejected.statusCode()).as(page).isEqualTo(401);
            assertThat(rejected.body()).contains("authentication required").contains("admin permission on all caches");
            assertThat(rejected.headers().firstValue("WWW-Authenticate"))
                    .hasValueSatisfying(challenge -> assertThat(challenge).startsWith("Basic"));
        }
        log.await("HTTP: /127.0.0.1", "401 to GET /ring");
    }

    @Test
    void expiredCertificateFailsTheHealthChecks() throws Exception {
        clock.setError(Duration.ofDays(366));

        for (String check : List.of("ready", "cluster", "safe-to-stop")) {
            HttpResponse<String> response = get("/health/" + check, basic("root", "rootroot"));
            assertThat(response.statusCode()).as(check).isEqualTo(503);
            assertThat(response.body()).as(check).contains("certificate expired");
        }
    }

    @Test
    void acceptsNodeTokenAndAdminUsers() throws Exception {
        String token = Files.readString(folder.resolve("a/http-token")).strip();

        assertThat(get("/ring", "Bearer " + token).statusCode()).isEqualTo(200);
        assertThat(get("/ring", basic("root", "rootroot")).statusCode()).isEqualTo(200);
        assertThat(get("/ring", "Bearer " + SecurityFiles.TOKEN).statusCode()).isEqualTo(200);
    }

    @Test
    void forbidsUserWithoutAdminPermissionOnAllCaches() throws Exception {
        HttpResponse<String> rejected = get("/ring", basic("alice", "alicealice"));

        assertThat(rejected.statusCode()).isEqualTo(403);
        assertThat(rejected.body()).contains("user 'alice' lacks the monitor permission");
    }

    @Test
    void rejectsWrongPasswordsAndTokens() throws Exception {
        assertThat(get("/ring", basic("root", "wrong")).body()).contains("wrong user or password");
        assertThat(get("/ring", basic("root", "wrong")).statusCode()).isEqualTo(401);
        assertThat(get("/ring", "Bearer wrong").body()).contains("unknown token");
        assertThat(get("/ring", "Basic not-base64!").statusCode()).isEqualTo(401);
        assertThat(log.lines()).noneMatch(line -> line.contains("wrong"));
    }

    @Test
    void postRequiresJsonAndSameOrigin() throws Exception {
        HttpRequest.Builder change =
                request("https", "/repairs", basic("root", "rootroot")).POST(HttpRequest.BodyPublishers.ofString("{}"));

        assertThat(https.send(change.build(), HttpResponse.BodyHandlers.ofString())
                        .statusCode())
                .isEqualTo(415);
        HttpRequest foreign = change.copy()
                .header("Content-Type", "application/json")
                .header("Origin", "https://elsewhere")
                .build();
        assertThat(https.send(foreign, HttpResponse.BodyHandlers.ofString()).statusCode())
                .isEqualTo(403);
    }

    @Test
    @Tag("slow")
    void floodOfWrongPasswordsDoesNotBlockProbes() throws Exception {
        // Checks of unknown users take as long as those of this user.
        files.writeUsers("- name: root\n  password: "
                + SecretHash.OfPassword.create("secret").text() + "\n  rights: { \"*\": [admin] }\n");
        cluster.reloadSecurityFiles();
        List<Socket> guessers = new ArrayList<>();
        try {
            for (int i = 0; i < HttpServer.Bounds.DEFAULT.connections() + 64; i++) {
                Socket socket = files.clientTls()
                        .getSocketFactory()
                        .createSocket("127.0.0.1", cluster.node("a").httpPort());
                guessers.add(socket);
                socket.getOutputStream()
                        .write(("GET /ring HTTP/1.1\r\nAuthorization: " + basic("user" + i, "guess") + "\r\n\r\n")
                                .getBytes(StandardCharsets.UTF_8));
            }

            assertThat(get("/health/live", null).statusCode()).isEqualTo(200);
        } finally {
            for (Socket socket : guessers) {
                socket.close();
            }
        }
    }

    @Test
    void throttledLoginGetsRetryAfterWithoutChallenge() throws Exception {
        for (int i = 0; i < 10; i++) {
            assertThat(get("/ring", basic("root", "guess" + i)).statusCode()).isEqualTo(401);
        }

        HttpResponse<String> throttled = get("/ring", basic("root", "one more guess"));

        assertThat(throttled.statusCode()).isEqualTo(503);
        assertThat(throttled.body()).contains("too many wrong passwords");
        assertThat(throttled.headers().firstValue("Retry-After")).hasValue("10");
        assertThat(throttled.headers().firstValue("WWW-Authenticate")).isEmpty();
    }

    private CompletableFuture<HttpResponse<InputStream>> events(String authorization) {
        return https.sendAsync(
                request("https", "/events", authorization).GET().build(), HttpResponse.BodyHandlers.ofInputStream());
    }

    @Test
    void userReloadClosesUserStreamsButNotNodeTokenStream() throws Exception {
        String token = Files.readString(folder.resolve("a/http-token")).strip();
        try (InputStream ofRoot = events(basic("root", "rootroot")).join().body();
                InputStream ofToken = events("Bearer " + token).join().body()) {
            files.writeUsers(SecurityFiles.user("alice", "{ \"*\": [read] }"));
            cluster.reloadSecurityFiles();

            ofRoot.readAllBytes();

            assertThat(get("/ring", basic("root", "rootroot")).statusCode()).isEqualTo(401);
            assertThat(get("/metrics", "Bearer " + token).body())
                    .containsPattern("(?m)^murmur_http_streams(\\{.*\\})? 1(\\.0)?$");
            assertThat(ofToken.read()).isNotNegative();
        }
    }

    @Test
    void rejectsPlaintextHttpWithExplanation() throws Exception {
        HttpResponse<String> rejected = HttpClient.newHttpClient()
                .send(request("http", "/ring", null).GET().build(), HttpResponse.BodyHandlers.ofString());

        assertThat(rejected.statusCode()).isEqualTo(400);
        assertThat(rejected.body()).contains("this port requires HTTPS");
        log.await("HTTP: /127.0.0.1", "plaintext request on the HTTPS port");
    }

    @Test
    void logsFailedTlsHandshake() {
        HttpClient distrustful = HttpClient.newHttpClient();

        assertThatThrownBy(() -> distrustful.send(
                        request("https", "/ring", null).GET().build(), HttpResponse.BodyHandlers.ofString()))
                .isInstanceOf(SSLHandshakeException.class);
        // The JDK client closes the connection without sending a TLS alert.
        log.await("HTTP: /127.0.0.1", "it closed the connection during the TLS handshake");
    }

    // CLI commands.

    private record CommandResult(int exitCode, String out, String err) {}

    private CommandResult status(String... arguments) throws IOException {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        String[] all = new String[arguments.length + 3];
        all[0] = "status";
        all[1] = "--http";
        all[2] = address();
        System.arraycopy(arguments, 0, all, 3, arguments.length);
        int exitCode = Main.run(new PrintWriter(out, true), new PrintWriter(err, true), all);
        return new CommandResult(exitCode, out.toString(), err.toString());
    }

    @Test
    void cliAuthenticatesOverHttpsWithPasswordOrToken() throws IOException {
        String trust = files.file("ca.pem").toString();
        String password =
                Files.writeString(folder.resolve("password"), "rootroot\n").toString();
        String token = folder.resolve("a/http-token").toString();

        assertThat(status("--tls-trust", trust, "--user", "root", "--password-file", password)
                        .exitCode())
                .isZero();
        CommandResult byToken = status("--tls-trust", trust, "--token-file", token);
        assertThat(byToken.exitCode()).isZero();
        assertThat(byToken.out()).contains("zone-a");
        assertThat(status("--tls-trust", trust).err()).contains("authentication required");
        assertThat(status().err()).contains("this port requires HTTPS").contains("--tls-trust");
    }

    @Test
    void cliExplainsUntrustedCertificate() throws Exception {
        new TestCertificateAuthority(folder, "foreign-ca");

        assertThat(status("--tls-trust", files.file("foreign-ca.pem").toString())
                        .err())
                .contains("its certificate is not signed by a trusted CA");
    }

    @Test
    @Tag("slow")
    void containerHealthCheckUsesHttps() throws Exception {
        for (String check : List.of("live", "cluster", "unknown")) {
            ProcessBuilder script = new ProcessBuilder("../docker/in-container/murmur-health", check);
            script.environment()
                    .put("MURMUR_HTTP_PORT", Integer.toString(cluster.node("a").httpPort()));
            int expected = get("/health/" + check, null).statusCode() == 200 ? 0 : 1;

            assertThat(script.start().waitFor()).as(check).isEqualTo(expected);
        }
    }
}
