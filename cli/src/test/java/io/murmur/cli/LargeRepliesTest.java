package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.cli.demo.LocalCluster;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.node.SecurityFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends very large replies from a node process that has TLS and a heap of 307 MiB, without a full collection. */
@Tag("slow")
@Tag("soak")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LargeRepliesTest {
    private static LocalCluster cluster;
    private static SSLContext tls;
    private static Path gcLog;

    private final List<RespClient> clients = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        files.writeUsers(SecurityFiles.user("root", "{ \"*\": [admin] }"));
        tls = files.clientTls();
        List<String> settings = new ArrayList<>(List.of(
                "timeouts.write=10s",
                "timeouts.read=10s",
                "tls.certificate=" + files.file("a.pem"),
                "tls.key=" + files.file("a.key")));
        files.settings().forEach((name, value) -> settings.add(name + "=" + value));
        gcLog = folder.resolve("gc.log");
        cluster = NodeProcesses.builder(folder.resolve("cluster"), 1)
                .settings(settings.toArray(String[]::new))
                // These override the options of the test JVM. TLS is very slow without the optimizing compiler.
                .jvmOptions(
                        "-Xmx307m",
                        "-XX:-UseSerialGC",
                        "-XX:+UseG1GC",
                        "-XX:TieredStopAtLevel=4",
                        "-Xlog:gc:file=" + gcLog)
                .build();
        cluster.prepareFolder();
        cluster.startFounders();
        Await.until("the node accepts writes", Duration.ofMinutes(2), () -> {
            try (RespClient client = logIn(openSocket())) {
                return client.run("SET ready 1").equals("OK");
            } catch (Exception e) {
                return false;
            }
        });
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @AfterEach
    void hadNoFullCollection() throws IOException {
        for (RespClient client : clients) {
            client.close();
        }
        assertThat(Files.readAllLines(gcLog)).noneMatch(line -> line.contains("Pause Full"));
    }

    private static Socket openSocket() throws IOException {
        return tls.getSocketFactory().createSocket("127.0.0.1", cluster.respPort(0));
    }

    private static RespClient logIn(Socket socket) throws IOException {
        RespClient client = new RespClient(socket);
        // Readers of large elements take turns, so the last one waits for the others.
        socket.setSoTimeout(120_000);
        client.run("AUTH root " + SecurityFiles.password("root"));
        return client;
    }

    private RespClient connect() throws Exception {
        clients.add(logIn(openSocket()));
        return clients.getLast();
    }

    private static double deletedPages() {
        String name = "murmur_pages_deleted_total ";
        try {
            HttpsURLConnection metrics =
                    (HttpsURLConnection) URI.create("https://127.0.0.1:" + cluster.httpPort(0) + "/metrics")
                            .toURL()
                            .openConnection();
            metrics.setSSLSocketFactory(tls.getSocketFactory());
            metrics.setRequestProperty("Authorization", "Bearer " + cluster.httpToken(0));
            try (InputStream page = metrics.getInputStream()) {
                return new String(page.readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.startsWith(name))
                        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                        .sum();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void push(RespClient client, String key, int count, int batch, IntFunction<String> element)
            throws IOException {
        for (int first = 0; first < count; first += batch) {
            Stream<String> elements = IntStream.range(first, first + batch).mapToObj(element);
            assertThat(client.execute(
                            Stream.concat(Stream.of("RPUSH", key), elements).toArray(String[]::new)))
                    .isEqualTo(String.valueOf(first + batch));
        }
    }

    private static void receiveArray(RespClient client, int count, IntFunction<String> element) throws IOException {
        assertThat(client.receiveArrayHeader()).isEqualTo(count);
        for (int index = 0; index < count; index++) {
            if (!client.receive().equals('"' + element.apply(index) + '"')) {
                throw new AssertionError("element " + index + " is wrong");
            }
        }
    }

    private static void runAll(List<Callable<?>> tasks) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<?> task : tasks.stream().map(threads::submit).toList()) {
                task.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private void readConcurrently(int readers, String key, int count, IntFunction<String> element) throws Exception {
        List<Callable<?>> tasks = new ArrayList<>();
        for (int reader = 0; reader < readers; reader++) {
            RespClient client = connect();
            tasks.add(() -> {
                client.send("LRANGE", key, "0", "-1");
                receiveArray(client, count, element);
                return true;
            });
        }
        runAll(tasks);
    }

    @Test
    void manyClientsReadAMillionElements() throws Exception {
        push(connect(), "short", 1_000_000, 5000, Integer::toString);

        readConcurrently(24, "short", 1_000_000, Integer::toString);
    }

    @Test
    void manyClientsReadLargeElements() throws Exception {
        String padding = "x".repeat(4 << 20);
        push(connect(), "long", 2, 1, index -> index + padding);

        readConcurrently(24, "long", 2, index -> index + padding);
    }

    /** These clients exhaust the memory for replies, and take over 10 s to make their sockets writable again. */
    @Test
    void slowReadersStayConnectedWhileOthersWaitForMemory() throws Exception {
        int elementBytes = 7 << 20;
        push(connect(), "slow", 2, 1, index -> "x".repeat(elementBytes));
        List<Callable<?>> tasks = new ArrayList<>();
        for (int reader = 0; reader < 6; reader++) {
            Socket socket = openSocket();
            clients.add(logIn(socket));
            clients.getLast().send("LRANGE", "slow", "0", "-1");
            tasks.add(() -> {
                for (int read = 0; read < 2 * elementBytes / (1 << 14); read++) {
                    socket.getInputStream().skipNBytes(1 << 14);
                    if (read < 100) {
                        Await.elapse(Duration.ofMillis(200));
                    }
                }
                return true;
            });
        }

        runAll(tasks);
    }

    @Test
    void consumerReceivesABacklogOf70Megabytes() throws Exception {
        RespClient client = connect();
        String value = "x".repeat(100_000);
        client.run("XGROUP CREATE stream group 0 MKSTREAM");
        for (int id = 1; id <= 700; id++) {
            client.execute("XADD", "stream", Integer.toString(id), "f", value);
        }

        for (String position : List.of(">", "0")) {
            assertThat(client.run("XREADGROUP GROUP group consumer STREAMS stream " + position)
                            .replace(value, "x"))
                    .startsWith("[[\"stream\", [[\"1-0\", [\"f\", \"x\"]], ")
                    .endsWith("[\"700-0\", [\"f\", \"x\"]]]]]");
        }

        assertThat(client.run("XPENDING stream group")).startsWith("[700,");
        assertThat(client.run("XREADGROUP GROUP group consumer STREAMS stream >"))
                .isEqualTo("nil");
    }

    @Test
    void transactionRepliesWith100Megabytes() throws Exception {
        RespClient client = connect();
        String value = "x".repeat(1_000_000);
        for (int key = 0; key < 10; key++) {
            client.execute("SET", "key" + key, value);
        }
        client.run("MULTI");
        for (int read = 0; read < 100; read++) {
            client.run("GET key" + read % 10);
        }

        client.send("EXEC");

        receiveArray(client, 100, index -> value);
    }

    @Test
    void largeMessagesReachAllSubscribers() throws Exception {
        String message = "x".repeat(7 << 20);
        List<Callable<?>> tasks = new ArrayList<>();
        for (int subscriber = 0; subscriber < 40; subscriber++) {
            RespClient client = connect();
            client.run("SUBSCRIBE news");
            tasks.add(() -> assertThat(client.receive().length()).isGreaterThan(message.length()));
        }

        assertThat(connect().execute("PUBLISH", "news", message)).isEqualTo("40");

        runAll(tasks);
    }

    @Test
    void pausedClientReadsAListThatWasDeletedLongAgo() throws Exception {
        RespClient writer = connect();
        String padding = "x".repeat(50_000);
        push(writer, "paused", 1000, 10, index -> index + padding);
        push(writer, "unread", 1000, 10, index -> index + padding);
        RespClient reader = connect();
        reader.send("LRANGE", "paused", "0", "-1");
        assertThat(reader.receiveArrayHeader()).isEqualTo(1000);

        double deletedBefore = deletedPages();
        writer.run("DEL paused unread");
        Await.until(
                "the pages of the unread list are deleted",
                Duration.ofMinutes(4),
                () -> deletedPages() >= deletedBefore + 1000);
        Await.elapse(Duration.ofSeconds(35));

        for (int index = 0; index < 1000; index++) {
            assertThat(reader.receive().equals("\"" + index + padding + '"')).isTrue();
        }
    }
}
