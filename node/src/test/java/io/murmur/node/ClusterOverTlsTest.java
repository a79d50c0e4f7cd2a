package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.murmur.client.AuthenticationException;
import io.murmur.client.Cache;
import io.murmur.client.ConnectionException;
import io.murmur.client.ConsistencyLevel;
import io.murmur.client.MurmurClient;
import io.murmur.client.RequestOptions;
import io.murmur.client.UnauthorizedException;
import io.murmur.fixtures.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests mutual TLS between three nodes, and the reloading of certificates and users at run time. */
@Timeout(120)
class ClusterOverTlsTest {

    @TempDir
    private Path folder = Path.of(".");

    private SecurityFiles files;
    private TestCluster cluster;
    private LogLines log;

    @SuppressWarnings("NullAway.Init")
    ClusterOverTlsTest() {}

    @BeforeEach
    void start() throws Exception {
        log = new LogLines("io.murmur");
        files = new SecurityFiles(folder);
        Map<String, String> settings = new HashMap<>(files.settings());
        // One shard starts faster.
        settings.put("shards", "1");
        cluster = new TestCluster(folder, List.of("a", "b", "c"), settings);
        cluster.configureClients(builder -> builder.tls(files.file("ca.pem")).credentials("alice", "alicealice"));
        for (String name : List.of("a", "b", "c")) {
            files.ca().issue(name);
            cluster.start(name, files.certificate(name));
        }
        cluster.awaitConnected();
    }

    @AfterEach
    void stop() throws IOException {
        log.close();
        cluster.close();
    }

    private static void assertServes(MurmurClient client) {
        Cache<String, String> cache = TestCluster.strings(client);
        Map<String, String> entries =
                IntStream.range(0, 50).boxed().collect(Collectors.toMap(i -> "key-" + i, i -> "value-" + i));
        RequestOptions all = RequestOptions.defaults().consistency(ConsistencyLevel.ALL);
        assertThat(cache.putAll(entries, all).failed()).isEmpty();
        assertThat(cache.getAll(entries.keySet(), all).succeeded()).isEqualTo(entries);
    }

    @Test
    void nodeWithUntrustedCaCannotJoin() throws Exception {
        TestCertificateAuthority foreign = new TestCertificateAuthority(folder, "foreign-ca");
        foreign.issue("d");
        cluster.add("d");
        try (MurmurClient client = cluster.client()) {
            Node foreignNode = cluster.start(
                    "d",
                    "tls.certificate",
                    files.file("d.pem").toString(),
                    "tls.key",
                    files.file("d.key").toString(),
                    "tls.trust",
                    files.file("foreign-ca.pem").toString());

            // Both sides log the failure: the new node distrusts the seed's certificate, and the seed receives the TLS
            // alert.
            log.await("cannot reach 127.0.0.1:" + cluster.port("a"), "is not signed by a trusted CA");
            log.await("rejected 127.0.0.1", "it rejected our certificate");
            assertServes(client);
            assertThat(foreignNode.readiness().isReady()).isFalse();
            assertThat(client.nodes()).hasSize(3);
        }
        cluster.stop("d");
    }

    @Test
    void restartedNodeReconnectsOverTls() throws Exception {
        try (MurmurClient client = cluster.client()) {
            cluster.stop("b");
            TestCluster.strings(client).put("away", "kept", ConsistencyLevel.QUORUM);
            cluster.start("b", files.certificate("b"));
            cluster.awaitConnected();

            assertServes(client);
        }
    }

    @Test
    void reloadsValidCertificatesAndIgnoresInvalidOnes() throws Exception {
        try (MurmurClient old = cluster.client()) {
            // Trust the new CA alongside the old one first, as in any rotation without downtime.
            TestCertificateAuthority renewed = new TestCertificateAuthority(folder, "new-ca");
            String both = Files.readString(files.file("ca.pem")) + Files.readString(files.file("new-ca.pem"));
            Files.writeString(files.file("ca.pem"), both);
            cluster.reloadSecurityFiles();
            log.await("the certificates were reloaded (reload 1)");
            renewed.issue("a");
            renewed.issue("b");
            renewed.issue("c");
            cluster.reloadSecurityFiles();

            Await.until("a client that trusts only the new CA connects", () -> {
                try (MurmurClient client = MurmurClient.builder()
                        .seed("127.0.0.1:" + cluster.port("a"))
                        .tls(files.file("new-ca.pem"))
                        .credentials("alice", "alicealice")
                        .build()) {
                    return client.nodes().size() == 3;
                } catch (ConnectionException e) {
                    return false;
                }
            });
            assertServes(old);

            Files.writeString(files.file("a.key"), Files.readString(files.file("b.key")));
            cluster.reloadSecurityFiles();
            log.await("ERROR the certificates could not be reloaded", "a.key (tls.key) is not the key of");
            try (MurmurClient client = cluster.client()) {
                assertServes(client);
            }
        }
    }

    @Test
    void appliesPermissionChangesAndDisconnectsRemovedUser() {
        try (MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("key", "value");

            files.writeUsers(SecurityFiles.user("alice", "{ default: [read] }"));
            cluster.reloadSecurityFiles();
            // The new salt changes the password hash, so the user must authenticate again.
            log.await("rejected 127.0.0.1", "user 'alice' has a new password or token");
            Await.until("writes are forbidden", () -> isForbidden(() -> cache.put("probe", "other")));
            assertThat(cache.get("key")).contains("value");

            files.writeUsers("users: none");
            cluster.reloadSecurityFiles();
            log.await("ERROR the users could not be reloaded", "must be a list of users");
            assertThat(cache.get("key")).contains("value");

            files.writeUsers(SecurityFiles.tokenUser());
            cluster.reloadSecurityFiles();
            log.await("rejected 127.0.0.1", "user 'alice' has been removed");
            Await.until("the user is disconnected", () -> client.connectedNodeCount() == 0);
            // The client keeps trying to connect until the timeout of the request.
            RequestOptions brief = RequestOptions.defaults().timeout(Duration.ofMillis(300));
            Await.until(
                    "a read fails as not authenticated and names the node",
                    Duration.ofMinutes(1),
                    () -> catchThrowable(() -> cache.get("key", brief)) instanceof AuthenticationException e
                            && String.valueOf(e.getMessage()).contains("127.0.0.1:" + cluster.port("a")));
        }
    }

    private static boolean isForbidden(Runnable call) {
        try {
            call.run();
            return false;
        } catch (UnauthorizedException e) {
            return true;
        } catch (AuthenticationException | ConnectionException e) {
            return false;
        }
    }

    @Test
    void keepsConnectionOpenWhenOnlyPermissionsChange() throws IOException {
        String entry = SecurityFiles.user("alice", "{ default: [read, write] }");
        files.writeUsers(entry);
        cluster.reloadSecurityFiles();
        Await.until("the new hash is loaded", () -> linesWith("the users were reloaded") == 3);
        try (MurmurClient client = cluster.client()) {
            Cache<String, String> cache = TestCluster.strings(client);
            cache.put("key", "value");
            Await.until("the client has logged in to all nodes", () -> client.connectedNodeCount() == 3);

            files.writeUsers(entry.replace("[read, write]", "[read]"));
            cluster.reloadSecurityFiles();

            Await.until("writes are forbidden", () -> isForbidden(() -> cache.put("probe", "other")));
            assertThat(cache.get("key")).contains("value");
            assertThat(client.connectedNodeCount()).isEqualTo(3);
            assertThat(linesWith("has a new password or token")).isZero();
        }
    }

    private long linesWith(String part) {
        return log.lines().stream().filter(line -> line.contains(part)).count();
    }
}
