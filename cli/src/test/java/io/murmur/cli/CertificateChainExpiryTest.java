package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.node.Http;
import io.murmur.node.LogLines;
import io.murmur.node.SecurityFiles;
import io.murmur.node.TestCluster;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the log, the status and the metrics show whichever certificate expires first. */
@Timeout(60)
class CertificateChainExpiryTest {

    private final Instant soon = Instant.now().plus(5, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
    private final Instant late = soon.plus(95, ChronoUnit.DAYS);

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "node, chain, false",
        "intermediate, chain, false",
        "root, trust, false",
        "intermediate, trust, true",
        "root, trust, true",
        "clients, trust, false"
    })
    void reportsEarliestExpiry(String expiring, String use, boolean isIntermediateTrusted, @TempDir Path folder)
            throws Exception {
        X509Bundle root =
                builder("root", expiring).setIsCertificateAuthority(true).buildSelfSigned();
        X509Bundle clients =
                builder("clients", expiring).setIsCertificateAuthority(true).buildSelfSigned();
        X509Bundle intermediate = builder("intermediate", expiring)
                .setIsCertificateAuthority(true)
                .buildIssuedBy(root);
        X509Bundle node = builder("node", expiring).addSanIpAddress("127.0.0.1").buildIssuedBy(intermediate);
        Path nodes =
                write(folder.resolve("nodes.pem"), isIntermediateTrusted ? List.of(root, intermediate) : List.of(root));
        Map<String, String> settings = Map.of(
                "security", "optional",
                "users", new SecurityFiles(folder).file("users.yaml").toString(),
                "tls.certificate",
                        write(
                                        folder.resolve("node.pem"),
                                        isIntermediateTrusted ? List.of(node) : List.of(node, intermediate))
                                .toString(),
                "tls.key",
                        Files.writeString(folder.resolve("node.key"), node.getPrivateKeyPEM())
                                .toString(),
                "tls.trust",
                        write(folder.resolve("clients.pem"), List.of(clients)).toString(),
                "tls.peer-trust", nodes.toString());
        boolean isInChain = !expiring.equals("clients");

        try (LogLines log = new LogLines("io.murmur");
                TestCluster cluster = TestCluster.started(folder, settings, "a")) {
            assertThat(log.has("WARN this node's certificate chain expires at " + soon, "renew CN=" + expiring))
                    .isEqualTo(isInChain);

            assertThat(CliRunner.run(
                            4,
                            "status --security --http 127.0.0.1:"
                                    + cluster.node("a").httpPort()))
                    .contains((isInChain ? soon : late).toString());
            List<String> samples = Http.get(cluster.node("a"), "/metrics")
                    .body()
                    .lines()
                    .filter(line -> line.startsWith("murmur_certificate_expiry_timestamp_seconds{"))
                    .toList();
            assertThat(samples)
                    .hasSize(4)
                    .filteredOn(
                            line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))) < late.getEpochSecond())
                    .singleElement()
                    .asString()
                    .contains("subject=\"CN=" + expiring + "\"", "use=\"" + use + "\"")
                    .endsWith(" " + (double) soon.getEpochSecond());
        }
    }

    private CertificateBuilder builder(String name, String expiring) {
        return new CertificateBuilder().ecp256().subject("CN=" + name).notAfter(name.equals(expiring) ? soon : late);
    }

    private static Path write(Path file, List<X509Bundle> certificates) throws IOException {
        return Files.writeString(
                file, certificates.stream().map(X509Bundle::getCertificatePEM).collect(Collectors.joining()));
    }
}
