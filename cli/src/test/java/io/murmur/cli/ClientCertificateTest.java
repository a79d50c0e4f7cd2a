package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.AuthenticationException;
import io.murmur.client.MurmurClient;
import io.murmur.model.NodeId;
import io.murmur.node.SecurityFiles;
import io.murmur.node.TestCertificateAuthority;
import io.murmur.node.TestCluster;
import io.murmur.node.WireSecurityTest;
import io.murmur.security.PrivateKeys;
import io.murmur.security.Security;
import io.murmur.security.SecuritySettings;
import io.murmur.transport.ReloadingSslContext;
import io.murmur.transport.SystemClock;
import io.murmur.transport.Tls;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSessionContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node that requires client certificates, which a separate CA issues. */
@Timeout(60)
class ClientCertificateTest {

    @TempDir
    private Path folder = Path.of(".");

    @Test
    void admitsOnlyClientsWithCertificateAndCredentials() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        List<X509Certificate> trust = List.of(files.ca().root());
        SSLContext certified = Tls.context(trust, new TestCertificateAuthority(folder, "clients").issue("shop"));
        Map<String, String> settings = new HashMap<>(files.settings());
        settings.put("tls.trust", files.file("clients.pem").toString());
        settings.put("tls.peer-trust", files.file("ca.pem").toString());
        settings.put("tls.require-client-certificate", "true");
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), settings)) {
            cluster.configureClients(builder -> builder.tls(certified).token(SecurityFiles.TOKEN));
            cluster.start("a", files.certificate("a"));
            cluster.awaitConnected();
            String address = "127.0.0.1:" + cluster.port("a");
            Path token = Files.writeString(files.file("token"), SecurityFiles.TOKEN);

            assertThat(Main.commandLine("put")
                            .execute(
                                    "put",
                                    "k",
                                    "v",
                                    "--node=" + address,
                                    "--timeout=20000",
                                    "--token-file=" + token,
                                    "--tls-trust=" + files.file("ca.pem"),
                                    "--tls-cert=" + files.file("shop.pem"),
                                    "--tls-key=" + files.file("shop.key")))
                    .isZero();
            try (MurmurClient client = cluster.client()) {
                assertThat(TestCluster.strings(client).get("k")).contains("v");
            }
            assertThatThrownBy(builder(address, Tls.context(trust)).token(SecurityFiles.TOKEN)::build)
                    .hasMessageContaining("it rejected our certificate");
            assertThatThrownBy(builder(address, certified)::build).isInstanceOf(AuthenticationException.class);
            assertThatThrownBy(builder("localhost:" + cluster.port("a"), certified)::build)
                    .hasMessageContaining("its certificate is for another host");
            assertThat(WireSecurityTest.rejectionReason(address, new NodeId(1, 2), Tls.clientFactory(certified)))
                    .contains("tls.peer-trust", "not trusted");
            assertThat(probeHealth(cluster, Tls.context(trust))).isEqualTo(200);
        }
    }

    @Test
    void keepsPreviousCertificateUntilItsKeyIsReplacedToo() throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority(folder, "clients");
        ca.issue("shop");
        ca.issue("renewed");
        Path certificate = folder.resolve("shop.pem");
        Path key = folder.resolve("shop.key");
        SSLContext context = ReloadingSslContext.of(null, certificate, key, PrivateKeys::read);
        SSLSessionContext previous = context.getClientSessionContext();

        Files.writeString(certificate, Files.readString(folder.resolve("renewed.pem")) + "\n".repeat(10));
        assertThat(context.getClientSessionContext()).isSameAs(previous);
        assertThatThrownBy(() -> ReloadingSslContext.of(null, certificate, key, PrivateKeys::read))
                .hasMessageContaining("shop.key is not the key of the first certificate in");

        Files.writeString(key, Files.readString(folder.resolve("renewed.key")));
        assertThat(context.getClientSessionContext()).isNotSameAs(previous);
    }

    private static MurmurClient.Builder builder(String address, SSLContext context) {
        return MurmurClient.builder().seed(address).tls(context).startTimeout(Duration.ofSeconds(20));
    }

    private static int probeHealth(TestCluster cluster, SSLContext context) throws Exception {
        URI uri = URI.create("https://127.0.0.1:" + cluster.node("a").httpPort() + "/health/live");
        try (HttpClient http = HttpClient.newBuilder().sslContext(context).build()) {
            return http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.discarding())
                    .statusCode();
        }
    }

    @Test
    void rejectsConfigurationInWhichEveryClientCouldActAsNode() throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        files.ca().issue("a");
        Path ca = files.file("ca.pem");
        SecuritySettings settings = new SecuritySettings(
                files.file("a.pem"), files.file("a.key"), ca, ca, files.file("users.yaml"), null, true, false);

        assertThatThrownBy(() -> Security.open(settings, "a", new SystemClock()))
                .hasMessageContaining("separate CAs");
    }
}
