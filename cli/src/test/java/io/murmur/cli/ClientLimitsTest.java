package io.murmur.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.Key;
import io.murmur.model.NodeId;
import io.murmur.node.RawConnection;
import io.murmur.protocol.ClientRequest;
import io.murmur.protocol.Handshake;
import io.murmur.protocol.Message;
import io.murmur.transport.SystemClock;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Verifies that greedy clients cannot take down a node process that has 400 file descriptors and a heap of 256 MiB. */
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientLimitsTest {

    private static final int FLOOD = 450;

    private static LocalCluster cluster;

    private final List<AutoCloseable> connections = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        List<String> limit = List.of("sh", "-c", "ulimit -n 400 && exec \"$@\"", "sh");
        cluster = NodeProcesses.builder(folder.resolve("cluster"), 1)
                .settings(
                        "storage.log-segment-bytes=64KiB",
                        "timeouts.write=10s",
                        "timeouts.read=10s",
                        "resp.hold-sockets=false")
                .command((node, command) ->
                        Stream.concat(limit.stream(), command.stream()).toList())
                .start();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @AfterEach
    void disconnect() throws Exception {
        for (AutoCloseable connection : connections) {
            connection.close();
        }
        Await.until(
                "all clients are gone", () -> metric("murmur_resp_connections") + metric("murmur_connections") == 0);
    }

    private <T extends AutoCloseable> T closeAfterTest(T connection) {
        connections.add(connection);
        return connection;
    }

    private RespClient redis() throws IOException {
        return closeAfterTest(new RespClient(cluster.respPort(0)));
    }

    private static double metric(String name) {
        try (InputStream page = URI.create("http://127.0.0.1:" + cluster.httpPort(0) + "/metrics")
                .toURL()
                .openStream()) {
            return new String(page.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(name + " "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                    .findFirst()
                    .orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void idleConnectionsOnAllPortsLeaveDescriptorsForStorageAndPeers() throws IOException {
        RespClient writer = redis();
        int maxClients = Integer.parseInt(writer.run("CONFIG GET maxclients").replaceAll("\\D", ""));
        assertThat(maxClients).isBetween(8, 200);
        for (int client = 1; client < FLOOD; client++) {
            if (client < maxClients) {
                assertThat(redis().run("PING")).isEqualTo("PONG");
            } else {
                assertThat(redis().receive()).isEqualTo("(error) ERR max number of clients reached");
            }
        }
        Message reply;
        do {
            reply = handshake(null);
        } while (reply instanceof Handshake.Welcome);
        assertThat(String.valueOf(reply)).contains("max number of clients reached");
        assertThat(handshake(new NodeId(1, 2))).isInstanceOf(Handshake.Welcome.class);
        for (int idle = 0; idle < FLOOD; idle++) {
            closeAfterTest(new Socket(InetAddress.getLoopbackAddress(), cluster.port(0)));
            closeAfterTest(new Socket(InetAddress.getLoopbackAddress(), cluster.httpPort(0)));
        }

        for (int key = 0; key < 10; key++) {
            assertThat(writer.execute("SET", "key" + key, "v".repeat(40_000))).isEqualTo("OK");
        }
        assertThat(metric("process_open_fds")).isLessThan(360);
    }

    private @Nullable Message handshake(@Nullable NodeId node) throws IOException {
        RawConnection connection = closeAfterTest(new RawConnection(cluster.port(0)));
        connection.send(RawConnection.hello(node, "test"));
        return connection.receive();
    }

    @Test
    void disconnectsStalledSubscribersAndServesActiveOne() throws IOException {
        for (int slow = 0; slow < 50; slow++) {
            assertThat(redis().run("SUBSCRIBE news")).contains("subscribe");
        }
        RespClient reader = redis();
        reader.run("SUBSCRIBE news");
        RespClient publisher = redis();
        double evictedBefore = metric("murmur_evicted_clients_total");

        String message = "m".repeat(10_000);
        for (int i = 0; i < 1_000; i++) {
            publisher.execute("PUBLISH", "news", message);
            assertThat(reader.receive()).contains(message);
        }

        assertThat(metric("murmur_evicted_clients_total")).isGreaterThan(evictedBefore);
    }

    @Test
    void disconnectsJavaClientsThatNeverRead() throws IOException {
        RespClient other = redis();
        assertThat(other.execute("SET", "large", "v".repeat(50_000))).isEqualTo("OK");
        double evictedBefore = metric("murmur_evicted_clients_total");
        byte[][] requests = new byte[600][];
        long deadline = new SystemClock().monotonicNanos() + TimeUnit.SECONDS.toNanos(30);
        Arrays.setAll(
                requests,
                id -> RawConnection.frame(new ClientRequest.Get(id, 0, deadline, Key.of("default", "large"), null)));

        for (int slow = 0; slow < 12; slow++) {
            closeAfterTest(RawConnection.connectAsClient(cluster.port(0))).send(requests);
        }

        Await.until("a client is disconnected", () -> metric("murmur_evicted_clients_total") > evictedBefore);
        assertThat(other.run("STRLEN large")).isEqualTo("50000");
    }

    @ParameterizedTest
    @CsvSource({"120000, 800", "200, 200000"})
    void servesClientThatSendsWholePipelineBeforeReading(int commands, int valueBytes) throws IOException {
        RespClient client = redis();
        String key = "k".repeat(100);
        String value = "v".repeat(valueBytes);
        assertThat(client.execute("SET", key, value)).isEqualTo("OK");

        client.sendRaw(("GET " + key + "\r\n").repeat(commands).getBytes(UTF_8));

        String expected = '"' + value + '"';
        for (int i = 0; i < commands; i++) {
            assertThat(client.receive()).isEqualTo(expected);
        }
    }
}
