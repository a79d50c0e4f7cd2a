package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Cache;
import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import io.murmur.fixtures.RespClient;
import io.murmur.model.NodeId;
import io.murmur.node.inspect.SecurityQuery;
import io.murmur.node.net.ConnectionSnapshot;
import io.murmur.protocol.Handshake;
import io.murmur.transport.ReloadingSslContext;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replaces the CA of two running nodes. The new CA has the same name as the old one. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
class CaRotationTest {

    private static final String LOOPBACK = "127.0.0.1";
    private static final int MESSAGES_PER_ROUND = 50;

    @TempDir
    private Path folder = Path.of(".");

    private SecurityFiles files;
    private TestCluster cluster;
    private TestCertificateAuthority newCa;
    private String oldPem;
    private String newPem;

    /** Presents a certificate of the old CA, and trusts both CAs. */
    private SSLContext thief;

    @BeforeEach
    void start() throws Exception {
        files = new SecurityFiles(folder);
        oldPem = Files.readString(files.file("ca.pem"));
        newCa = new TestCertificateAuthority(folder, "ca");
        newPem = Files.readString(files.file("ca.pem"));
        write("ca.pem", oldPem);
        write("nodes.pem", oldPem);
        write("client.pem", oldPem);
        thief = Tls.context(List.of(files.ca().root(), newCa.root()), files.ca().issue("stolen"));
        Map<String, String> settings = new HashMap<>(files.settings());
        settings.put("tls.peer-trust", files.file("nodes.pem").toString());
        cluster = new TestCluster(folder, List.of("a", "b"), settings);
        cluster.configureClients(
                builder -> builder.tls(files.file("client.pem")).credentials("alice", "alicealice"));
        for (String name : List.of("a", "b")) {
            files.ca().issue(name);
            cluster.start(name, files.certificate(name));
        }
        cluster.awaitConnected();
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    private void write(String file, String content) throws IOException {
        Files.move(Files.writeString(files.file("next"), content), files.file(file), StandardCopyOption.ATOMIC_MOVE);
    }

    private void trust(String pem, String... trustFiles) throws IOException {
        for (String file : trustFiles) {
            write(file, pem);
        }
        cluster.reloadSecurityFiles();
    }

    private void replaceNodeCertificates() throws Exception {
        newCa.issue("a");
        newCa.issue("b");
        cluster.reloadSecurityFiles();
    }

    private String reportedAuthorities() {
        return new SecurityQuery(cluster.node("a").security())
                .answerLocally()
                .join()
                .trusted()
                .toString();
    }

    private SSLSocket socket(SSLContext tls, int port) throws IOException {
        return (SSLSocket) tls.getSocketFactory().createSocket(LOOPBACK, port);
    }

    private RespClient redis(SSLContext tls, String node) throws IOException {
        RespClient client = new RespClient(socket(tls, cluster.node(node).respPort()));
        assertThat(client.run("AUTH alice alicealice")).isEqualTo("OK");
        return client;
    }

    /** Returns the remote addresses of the nodes' inbound connections of a kind. */
    private List<String> inbound(ConnectionSnapshot.Kind kind) {
        return cluster.nodes().stream()
                .flatMap(node -> node.server().snapshot().join().stream())
                .filter(connection -> connection.kind() == kind)
                .map(ConnectionSnapshot::address)
                .toList();
    }

    /** Publishes through one node until the condition holds. The other must deliver every message in order. */
    private static void publishUntil(RespClient publisher, RespClient subscriber, BooleanSupplier isDone) {
        Await.until("the connections are replaced", Duration.ofMinutes(1), () -> {
            try {
                for (int i = 0; i < MESSAGES_PER_ROUND; i++) {
                    publisher.send("PUBLISH", "news", message(i));
                }
                for (int i = 0; i < MESSAGES_PER_ROUND; i++) {
                    assertThat(publisher.receive()).doesNotContain("error");
                    assertThat(subscriber.receive()).endsWith("\"" + message(i) + "\"]");
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return isDone.getAsBoolean();
        });
    }

    /** The first message is large enough to be sent in chunks. */
    private static String message(int number) {
        return number == 0 ? "x".repeat(300_000) : "message " + number;
    }

    @Test
    void nodesLoseNoMessageAndOldCaStopsAuthenticating() throws Exception {
        SSLContext command = ReloadingSslContext.of(files.file("client.pem"));
        SSLContext stale = Tls.context(List.of(files.ca().root()));
        try (LogLines log = new LogLines("io.murmur");
                RespClient publisher = redis(command, "a");
                RespClient subscriber = redis(command, "b")) {
            subscriber.run("SUBSCRIBE news");
            List<String> before = inbound(ConnectionSnapshot.Kind.FROM_NODE);

            trust(oldPem + newPem, "ca.pem");
            assertThat(reportedAuthorities()).containsOnlyOnce("for clients only");
            trust(oldPem + newPem, "nodes.pem", "client.pem");
            assertThat(reportedAuthorities()).doesNotContain("for clients only");
            replaceNodeCertificates();
            publishUntil(
                    publisher,
                    subscriber,
                    () -> Collections.disjoint(before, inbound(ConnectionSnapshot.Kind.FROM_NODE)));
            assertThatThrownBy(() -> redis(stale, "a")).isInstanceOf(SSLHandshakeException.class);
            redis(command, "a").close();

            try (RespClient stolen = redis(thief, "a")) {
                assertResumesSession(thief);
                trust(newPem, "ca.pem", "nodes.pem");

                assertThat(stolen.isClosed()).isTrue();
                assertThatThrownBy(() -> redis(thief, "a")).isInstanceOf(IOException.class);
            }
            publishUntil(publisher, subscriber, () -> true);
            assertThat(publisher.run("MURMUR WITH LEVEL all SET key value")).isEqualTo("OK");
            assertThat(log.has("lost connection")).isFalse();
        }
    }

    /** Shows that the context has a session to resume. A resumed session keeps the creation time of the original. */
    private void assertResumesSession(SSLContext tls) throws IOException {
        long connectedMillis = System.currentTimeMillis();
        SSLSocket socket = socket(tls, cluster.node("a").respPort());
        try (RespClient client = new RespClient(socket)) {
            client.run("AUTH alice alicealice");
            assertThat(socket.getSession().getCreationTime()).isLessThan(connectedMillis);
        }
    }

    @Test
    @Tag("soak")
    void endsConnectionOfStolenNodeKeyWhileClientsStillUseItsCa() throws Exception {
        trust(oldPem + newPem, "ca.pem", "nodes.pem");
        replaceNodeCertificates();
        Handshake.Hello hello = RawConnection.hello(new NodeId(1, 2), "thief");
        try (RawConnection stolen = new RawConnection(socket(thief, cluster.port("a")))) {
            stolen.send(hello);
            assertThat(stolen.receive()).isInstanceOf(Handshake.Welcome.class);

            trust(newPem, "nodes.pem");

            assertThat(stolen.isClosedByPeer()).isTrue();
        }
        try (RawConnection again = new RawConnection(socket(thief, cluster.port("a")))) {
            again.send(hello);
            assertThat(again.receive()).asString().contains("tls.peer-trust", "not trusted");
        }
    }

    @Test
    @Tag("soak")
    void javaClientReplacesConnectionsOfRemovedCaWithoutLosingOne() throws Exception {
        try (LogLines log = new LogLines("io.murmur");
                MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            Await.until(
                    "only this client is connected",
                    () -> client.connectedNodeCount() == 2
                            && inbound(ConnectionSnapshot.Kind.CLIENT).size() == 2);
            List<String> before = inbound(ConnectionSnapshot.Kind.CLIENT);
            trust(oldPem + newPem, "ca.pem", "nodes.pem");
            replaceNodeCertificates();

            write("client.pem", "no certificate");
            log.await("ERROR the CA certificates could not be reloaded");
            write("client.pem", newPem);

            long[] increments = {0};
            Await.until("the old connections have ended", Duration.ofMinutes(1), () -> {
                assertThat(cache.increment("counter", 1)).isEqualTo(++increments[0]);
                return Collections.disjoint(before, inbound(ConnectionSnapshot.Kind.CLIENT));
            });
            assertThat(log.has("lost the connection")).isFalse();

            // Now the nodes are impostors with certificates of a removed CA.
            write("client.pem", oldPem);
            Await.until("the client has disconnected", Duration.ofMinutes(1), () -> client.connectedNodeCount() == 0);
            log.await("lost the connection", "the CA of its certificate is no longer trusted");
        }
    }
}
