package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.fixtures.Await;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code external.host} with TLS. */
class ExternalHostTest {

    @Test
    void clientVerifiesCertificateAgainstExternalHost(@TempDir Path folder) throws Exception {
        SecurityFiles files = new SecurityFiles(folder);
        Map<String, String> settings = new HashMap<>(files.settings());
        settings.put("external.host", "localhost");
        files.ca().issue("a");
        try (TestCluster cluster = new TestCluster(folder, List.of("a"), settings)) {
            cluster.configureClients(
                    builder -> builder.tls(files.file("ca.pem")).credentials("alice", "alicealice"));
            cluster.start("a", files.certificate("a"));
            cluster.awaitConnected();
            try (MurmurClient client = cluster.client()) {
                assertThat(client.nodes()).containsEntry("a", "localhost:" + cluster.port("a"));
                assertThat(client.connectedNodeCount())
                        .as("the certificate names only the seed")
                        .isEqualTo(1);

                files.ca().issue("a", certificate -> certificate.addSanDnsName("localhost"));
                cluster.reloadSecurityFiles();

                Await.until("the client also connects to the external host", () -> client.connectedNodeCount() == 2);
            }
        }
    }
}
