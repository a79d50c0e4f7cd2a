package io.murmur.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.client.MurmurClient;
import io.murmur.engine.ClusterView;
import io.murmur.membership.DiskRingStore;
import io.murmur.membership.RingStore;
import io.murmur.model.ring.ClusterVersion;
import io.murmur.protocol.wire.RingCodec;
import io.murmur.protocol.wire.WireReader;
import io.murmur.protocol.wire.WireWriter;
import io.murmur.storage.file.FileDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code external.host} with TLS and during an upgrade. */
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

    @Test
    void externalHostIsNotPublishedBeforeFinalization(@TempDir Path folder) throws Exception {
        try (TestCluster cluster = TestCluster.formedAndStopped(folder, Map.of(), "a")) {
            downgradeStoredRing(folder.resolve("a"));
            Node node = cluster.start("a", "external.host", "a.example");
            assertThat(node.engine()
                            .queryCluster(ClusterView::externalAddresses)
                            .join())
                    .isEmpty();

            Http.post(node, "/upgrade/finalize", "{}", "application/json");

            Await.until(
                    "the address is published",
                    () -> Http.get(node, "/cluster").body().contains("a.example:"));
        }
    }

    private static void downgradeStoredRing(Path data) throws IOException {
        try (FileDisk disk = FileDisk.open(data)) {
            RingStore store = new DiskRingStore(disk, Runnable::run, Runnable::run, (reason, cause) -> {
                throw new AssertionError(reason, cause);
            });
            WireReader in = new WireReader(Objects.requireNonNull(store.load("decided")));
            WireWriter out = new WireWriter();
            out.writeByte(in.readByte());
            RingCodec.writeRing(out, RingCodec.readRing(in).withVersion(ClusterVersion.V1));
            store.save("decided", out.toByteArray(), () -> {});
        }
    }
}
