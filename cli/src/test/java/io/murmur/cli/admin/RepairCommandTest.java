package io.murmur.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Tests the choice of repair coordinators against fake HTTP servers. Nodes b and a own partition 0; only b owns
 * partition 1.
 */
class RepairCommandTest {

    private static final String FINISHED = "{\"id\": 1, \"partitions\": %d, \"partitionsDone\": %d, \"finished\": true,"
            + " \"partitionsCompleted\": %d, \"keysRepairedHere\": 2}";

    @TempDir
    private Path folder = Path.of(".");

    private final List<HttpServer> servers = new ArrayList<>();
    private final List<String> postedToA = Collections.synchronizedList(new ArrayList<>());
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @AfterEach
    void stop() {
        servers.forEach(server -> server.stop(0));
    }

    private HttpServer server() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        servers.add(server);
        server.start();
        Path data = Files.createDirectory(folder.resolve("data-" + servers.size()));
        Files.writeString(data.resolve("http-token"), token(server));
        stub(server, "/config", 200, "{\"node\": \"it\", \"data\": \"" + data + "\"}");
        return server;
    }

    /** Returns a token that is unique to the server. */
    private static String token(HttpServer server) {
        return "token-" + server.getAddress().getPort();
    }

    private static void stub(HttpServer server, String path, int status, String page) {
        server.createContext(path, exchange -> respond(server, exchange, status, page));
    }

    private static void respond(HttpServer server, HttpExchange exchange, int status, String page) throws IOException {
        boolean isAuthorized = exchange.getRequestMethod().equals("GET")
                || ("Bearer " + token(server))
                        .equals(exchange.getRequestHeaders().getFirst("Authorization"));
        byte[] bytes = (isAuthorized ? page : "{\"error\": \"invalid token\"}").getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(isAuthorized ? status : 401, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private static String member(String name, String state, String http) {
        return "{\"name\": \"" + name + "\", \"id\": \"" + name + "\", \"role\": \"member\", \"state\": \"" + state
                + "\", \"http\": \"" + http + "\"}";
    }

    private static String address(HttpServer server) {
        return "127.0.0.1:" + server.getAddress().getPort();
    }

    /** Repairs both partitions through node a, which reports node b with the given JSON. */
    private int repair(HttpServer a, String b) {
        stub(a, "/cluster", 200, "{\"node\": \"a\", \"nodes\": [" + member("a", "alive", "") + ", " + b + "]}");
        stub(a, "/ring", 200, "{\"partitions\": 2, \"owners\": [[\"b\", \"a\"], [\"b\"]]}");
        a.createContext("/repairs", exchange -> {
            postedToA.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            respond(a, exchange, 202, FINISHED.formatted(1, 1, 1));
        });
        return new CommandLine(new RepairCommand())
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute("--http", address(a));
    }

    @Test
    void firstOwnerCoordinatesRepair() throws IOException {
        HttpServer b = server();
        stub(b, "/repairs", 202, FINISHED.formatted(2, 2, 2));

        assertThat(repair(server(), member("b", "alive", address(b)))).isZero();

        assertThat(postedToA).isEmpty();
        assertThat(out.toString())
                .contains("2 of 2 partitions compared across all replicas")
                .contains("2 pulled");
    }

    @Test
    void usesNextOwnerWhenFirstIsUnreachable() throws IOException {
        HttpServer gone = server();
        gone.stop(0);

        assertThat(repair(server(), member("b", "alive", address(gone)))).isEqualTo(1);

        assertThat(postedToA).containsExactly("{\"partitions\":[0]}");
        assertThat(out.toString())
                .contains("1 of 2 partitions compared")
                .contains("incomplete: 1 partitions (1): no replica is available: 'b' failed: no response from http://")
                .contains("connection refused");
    }

    @Test
    void skipsDeadNode() throws IOException {
        HttpServer b = server();

        assertThat(repair(server(), member("b", "dead", address(b)))).isEqualTo(1);

        assertThat(out.toString()).contains("incomplete: 1 partitions (1): no replica is available: 'b' is dead");
    }

    @Test
    void usesNextOwnerWhenFirstIsBusy() throws IOException {
        HttpServer b = server();
        stub(b, "/repairs", 429, "{\"error\": \"4 repairs are in progress\"}");

        assertThat(repair(server(), member("b", "alive", address(b)))).isEqualTo(1);

        assertThat(postedToA).containsExactly("{\"partitions\":[0]}");
        assertThat(out.toString()).contains("'b' rejected the repair: 4 repairs are in progress");
    }

    @Test
    void reportsCoordinatorThatNoLongerKnowsRepairId() throws IOException {
        HttpServer b = server();
        stub(
                b,
                "/repairs",
                202,
                "{\"id\": 1, \"partitions\": 2, \"partitionsDone\": 1, \"finished\": false, \"partitionsCompleted\": 1}");
        stub(b, "/repairs/1", 404, "{\"error\": \"no repair '1' is known\"}");

        assertThat(repair(server(), member("b", "alive", address(b)))).isEqualTo(1);

        assertThat(out.toString())
                .contains("incomplete: 1 partitions: 'b' became unreachable while"
                        + " coordinating the repair: no repair '1' is known");
    }

    @Test
    void rejectsDuplicateMemberNames() throws IOException {
        HttpServer a = server();
        String b = member("b", "alive", "127.0.0.1:1");

        assertThat(repair(a, b + ", " + b)).isEqualTo(1);

        assertThat(err.toString()).contains("more than one member is called 'b'");
    }
}
