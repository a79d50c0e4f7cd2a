package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.murmur.client.AuthenticationException;
import io.murmur.client.CacheOptions;
import io.murmur.client.Codec;
import io.murmur.client.MurmurClient;
import io.murmur.client.UnauthorizedException;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.http.Route;
import io.murmur.redis.session.Command;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which requests a node with security records in its audit log. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AuditTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String ROOT = "root:rootroot";

    private SecurityFiles files;
    private SSLContext tls;
    private TestCluster cluster;
    private Node node;

    @SuppressWarnings("NullAway.Init")
    AuditTest() {}

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.writeUsers(
                SecurityFiles.user("root", "{ \"*\": [admin] }"),
                SecurityFiles.user("rita", "{ default: [read] }"),
                SecurityFiles.user("shop", "{ default: ['~shop:*'] }") + "  channels: ['&shop:*']\n",
                SecurityFiles.user("walter", "{ default: [read, write] }"));
        tls = files.clientTls();
        cluster = new TestCluster(folder, List.of("a"), files.settings());
        node = cluster.start("a", files.certificate("a"));
        cluster.configureClients(builder -> builder.tls(tls).credentials("root", "rootroot"));
        cluster.awaitConnected();
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();

        assertThat(events()).contains("admin||local|start|||success", "admin||local|stop|||success");
        assertThat(lines("admin.log")).allMatch(line -> line.contains("\"type\":\"admin\""));
        assertThat(lines("admin.log") + " " + lines("access.log"))
                .doesNotContain("secret", "rootroot", "ritarita", TestCluster.token(node));
    }

    /** Returns the complete lines of a file. */
    private List<String> lines(String file) {
        try {
            String text = Files.readString(
                    node.configuration().data().resolve("audit").resolve(file));
            return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<String> events() {
        return Stream.concat(lines("admin.log").stream(), lines("access.log").stream())
                .map(AuditTest::summary)
                .toList();
    }

    private static String summary(String line) {
        try {
            JsonNode event = JSON.readTree(line);
            assertThat(event.path("node").asText()).isEqualTo("a");
            assertThat(event.path("client").asText())
                    .isEqualTo(event.path("protocol").asText().equals("local") ? "" : "127.0.0.1");
            return Stream.of("type", "user", "protocol", "action", "cache", "target", "outcome")
                    .map(field -> event.path(field).asText())
                    .collect(Collectors.joining("|"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until each text is part of a {@link #summary}. */
    private void awaitEvents(String... expected) {
        for (String part : expected) {
            try {
                Await.until(part, () -> events().stream().anyMatch(event -> event.contains(part)));
            } catch (AssertionError e) {
                throw new AssertionError(part + " is not in " + String.join("\n", events()), e);
            }
        }
    }

    private RespClient redis(String user) throws IOException {
        RespClient client = new RespClient(tls.getSocketFactory().createSocket("127.0.0.1", node.respPort()));
        assertThat(client.execute("AUTH", user, SecurityFiles.password(user))).isEqualTo("OK");
        return client;
    }

    /** Sends a request, and waits for the start of its response. */
    private void http(String request, String authorization, String body) throws IOException {
        try (Socket socket = tls.getSocketFactory().createSocket("127.0.0.1", node.httpPort())) {
            String login = authorization.contains(":")
                    ? "Basic " + Base64.getEncoder().encodeToString(authorization.getBytes(StandardCharsets.UTF_8))
                    : "Bearer " + authorization;
            socket.getOutputStream()
                    .write((request + " HTTP/1.1\r\nContent-Type: application/json\r\n"
                                    + (authorization.isEmpty() ? "" : "Authorization: " + login + "\r\n")
                                    + "Content-Length: " + body.length() + "\r\n\r\n" + body)
                            .getBytes(StandardCharsets.UTF_8));
            assertThat(socket.getInputStream().read()).isEqualTo('H');
        }
    }

    private MurmurClient java(String user, String password) {
        cluster.configureClients(builder -> builder.tls(tls).credentials(user, password));
        return cluster.client();
    }

    @Test
    void recordsEveryRouteThatChangesStateOrExposesValues() throws IOException {
        List<Route> routes = node.routes().all().stream()
                .filter(route ->
                        !route.method().equals(HttpMethod.GET) || route.accessLevel() == Route.AccessLevel.VALUES)
                .toList();
        assertThat(routes).hasSizeGreaterThan(12);

        for (Route route : routes) {
            http(route.method() + " " + route.path().replaceAll("\\{\\w+}", "x"), ROOT, "{}");
            awaitEvents("admin|root|http|" + route.method() + " " + route.path() + "|");
        }
    }

    @Test
    void recordsHttpLoginsDenialsAndTargets() throws IOException {
        String drop = "{\"change\":\"drop\",\"cache\":\"absent\"}";
        http("GET /metrics", "rita:wrong-secret", "");
        http("GET /metrics", "swapped-secret:rita", "");
        http("GET /ring", "", "");
        http("GET /threads", ROOT, "");
        http("POST /caches/changes", "rita:ritarita", drop);
        http("POST /caches/changes", ROOT, drop);
        http("POST /caches/changes", ROOT, "{\"password\":\"secret\"}");
        http(
                "POST /caches/changes",
                TestCluster.token(node),
                "{\"change\":\"create\",\"cache\":\"web\",\"ttl\":\"1h\"}");

        awaitEvents(
                "login|rita|http|login|||denied",
                "login||http|login|||denied",
                "permission||http|GET /ring|||denied",
                "inspection|root|http|GET /threads|||success",
                "login|rita|http|login|||success",
                "permission|rita|http|POST /caches/changes|||denied",
                "admin|root|http|POST /caches/changes|absent|change=drop|failure",
                "admin|murmur:http-token|http|POST /caches/changes|web|change=create ttl=1h|success");
    }

    @Test
    void recordsEveryAdminCommandAndEveryWriteWithoutKeys() throws IOException {
        List<Command> commands = Objects.requireNonNull(node.resp()).commands().allWithSubcommands().stream()
                .filter(command -> command.flags().contains(Command.Flag.ADMIN)
                        || (!command.isReadOnly() && !command.keys().hasKeys()))
                .filter(command -> !List.of("exec", "script|load").contains(command.name()))
                .sorted(Comparator.comparing(command -> command.name().equals("monitor")))
                .toList();
        assertThat(commands).hasSizeGreaterThan(30);

        try (RespClient root = redis("root")) {
            for (Command command : commands) {
                List<String> words = new ArrayList<>(List.of(command.name().split("\\|")));
                while (words.size() < Math.abs(command.arity())) {
                    words.add("x");
                }
                root.execute(words.toArray(String[]::new));
            }
        }
        awaitEvents(commands.stream()
                .map(command -> "|root|redis|" + command.name() + "|")
                .toArray(String[]::new));
    }

    @Test
    void recordsRedisTargetsWithoutSecretsAlsoInTransactionsAndScripts() throws IOException {
        try (RespClient root = redis("root");
                RespClient walter = redis("walter")) {
            root.run("CONFIG SET slowlog-max-len 7");
            root.run("CONFIG SET requirepass secret");
            root.run("CONFIG SET unknown secret");
            root.run("ACL SETUSER bob >secret");
            root.run("ACL DRYRUN rita SET key secret");
            root.execute(
                    "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 'secret' end)");
            root.execute("FUNCTION", "LOAD", "secret");
            root.run("ACL LOG RESET");
            walter.run("MULTI");
            walter.run("FLUSHDB SYNC");
            walter.run("EXEC");
            assertThat(root.run("EVAL return{redis.call('slowlog','get','3')} 0"))
                    .doesNotContain("(error)");
            walter.run("SELECT orders");
            walter.run("SET key secret");
            walter.run("AUTH walter wrong-secret");
            walter.run("AUTH swapped-secret walter");
        }

        awaitEvents(
                "login|root|redis|login|||success",
                "admin|root|redis|config|set|default|slowlog-max-len 7|success",
                "admin|root|redis|config|set|default|unknown|failure",
                "inspection|root|redis|acl|dryrun|default|rita|success",
                "admin|root|redis|function|load|default|lib|success",
                "admin|root|redis|acl|log|default|RESET|success",
                "admin|walter|redis|flushdb|default|SYNC|success",
                "inspection|root|redis|slowlog|get|default|3|success",
                "permission|walter|redis|set|orders|",
                "login|walter|redis|login|||denied",
                "login||redis|login|||denied");
    }

    @Test
    void recordsJavaClientsAndListsTheirDenialsInAclLog() throws IOException {
        assertThatThrownBy(() -> java("rita", "wrong-secret")).isInstanceOf(AuthenticationException.class);
        try (MurmurClient rita = java("rita", "ritarita");
                MurmurClient root = java("root", "rootroot");
                RespClient redis = redis("root")) {
            assertThatThrownBy(() -> TestCluster.strings(rita).put("line\nbreak", "secret"))
                    .isInstanceOf(UnauthorizedException.class);
            assertThatThrownBy(() -> TestCluster.strings(rita).putAll(Map.of("batch", "secret")))
                    .hasCauseInstanceOf(UnauthorizedException.class);
            root.createCache("java", CacheOptions.defaults());
            root.cache("java", Codec.bytes(), Codec.bytes()).clear();
            root.dropCache("java");

            assertThat(redis.run("ACL LOG 2")).contains("\"rita\"", "addr=127.0.0.1 protocol=cluster");
        }

        awaitEvents(
                "login|rita|cluster|login|||denied",
                "login|rita|cluster|login|||success",
                "permission|rita|cluster|put|default|line\nbreak|denied",
                "|default|batch|denied",
                "admin|root|cluster|create-cache|java||success",
                "admin|root|cluster|clear-cache|java||success",
                "admin|root|cluster|drop-cache|java||success");
    }

    @Test
    void recordsDenialsByKeyAndChannelRules() throws IOException {
        try (RespClient redis = redis("shop");
                MurmurClient java = java("shop", "shopshop")) {
            redis.run("GET other");
            redis.run("EVAL return{redis.pcall('get','scripted')} 0");
            redis.run("PUBLISH news secret");
            assertThatThrownBy(() -> java.topic("news", Codec.string()).publish("secret"))
                    .isInstanceOf(UnauthorizedException.class);
        }
        http("GET /keys/default/other", "shop:shopshop", "");

        awaitEvents(
                "permission|shop|redis|get|default|other|denied",
                "permission|shop|redis|get|default|scripted|denied",
                "permission|shop|redis|publish||news|denied",
                "permission|shop|cluster|publish|",
                "permission|shop|http|GET /keys/{cache}/{key}|default|other|denied");
    }

    @Test
    void recordsPlaintextConnectionsAndReloads() throws Exception {
        for (int port : List.of(cluster.port("a"), node.respPort(), node.httpPort())) {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
                socket.getInputStream().readNBytes(1);
            }
        }
        String users = Files.readString(files.file("users.yaml"));
        files.writeUsers("- secret");
        cluster.reloadSecurityFiles();
        files.writeUsers(users);
        files.ca().issue("a");
        cluster.reloadSecurityFiles();

        awaitEvents(
                "connection||cluster|connect|||denied",
                "connection||redis|connect|||denied",
                "connection||http|connect|||denied",
                "admin||local|reload||users|failure",
                "admin||local|reload||users|success",
                "admin||local|reload||certificates|success");
    }
}
