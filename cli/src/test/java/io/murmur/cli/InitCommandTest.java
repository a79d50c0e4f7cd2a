package io.murmur.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.node.config.ConfigurationReader;
import io.murmur.node.config.NodeConfiguration;
import io.murmur.security.PrivateKeys;
import io.murmur.security.Users;
import io.murmur.transport.Pem;
import io.murmur.transport.Tls;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the files that {@code murmur init} creates. */
class InitCommandTest {

    @TempDir
    Path parent;

    @Test
    void createsFilesThatOnlyTheOwnerCanRead() throws Exception {
        assertThat(init("a b")).startsWith("0 ");

        try (Stream<Path> files = Files.walk(file(""))) {
            for (Path file : files.toList()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                        .endsWith("------");
            }
        }
        assertThat(file("hosts/a").toFile().list())
                .containsExactlyInAnyOrder("ca.pem", "node.env", "node.key", "node.pem", "users.yaml");
        assertThat(Users.read(file("hosts/a/users.yaml")).named("admin")).isNotNull();
    }

    @Test
    void addedHostHasTheOriginalSeedsAndFitsThePackagedConfiguration() throws Exception {
        init("a b");
        assertThat(init("--update 10.0.0.3")).startsWith("0 ");

        Map<String, String> environment = Files.readAllLines(file("hosts/10.0.0.3/node.env")).stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        NodeConfiguration node = ConfigurationReader.read(Path.of("package/murmur.yaml"), environment, Map.of());
        assertThat(node.seeds()).containsExactly("a:7101", "b:7101");
        assertThat(node.advertisedHost()).isEqualTo("10.0.0.3");
        assertThat(node.security()).isNotNull();
        assertThat(verifiedCertificate("10.0.0.3").getSubjectAlternativeNames()).contains(List.of(7, "10.0.0.3"));
    }

    @Test
    void renewalKeepsAliasesAndSettings() throws Exception {
        init("--days 1 a,*.example.com,fd00::1");
        X509Certificate old = verifiedCertificate("a");
        Files.writeString(file("hosts/a/node.env"), "edited");

        init("--update a");

        X509Certificate renewed = verifiedCertificate("a");
        assertThat(renewed.getNotAfter()).isAfter(old.getNotAfter());
        assertThat(renewed.getPublicKey()).isNotEqualTo(old.getPublicKey());
        assertThat(renewed.getSubjectAlternativeNames()).containsExactlyElementsOf(old.getSubjectAlternativeNames());
        assertThat(file("hosts/a/node.env")).hasContent("edited");

        init("--update a,other");
        assertThat(verifiedCertificate("a").getSubjectAlternativeNames().toString())
                .contains("other")
                .doesNotContain("example.com");
    }

    @Test
    void neverReplacesTheCaOrCreatesOneInAnUpdate() throws IOException {
        assertThat(init("--update a")).startsWith("1 ").contains("ca.key");
        init("a");
        String key = Files.readString(file("ca.key"));

        assertThat(init("a")).startsWith("2 ").contains("pass --update");
        assertThat(init("--update a")).startsWith("0 ");
        assertThat(file("ca.key")).hasContent(key);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a ..", "a/b", "a:7101", "a,", "root@a", "a a", "--days 0 a", "--days 4000 a"})
    void invalidArgumentsCreateNothing(String arguments) {
        assertThat(init(arguments)).startsWith("2 ");
        assertThat(parent).isEmptyDirectory();
    }

    private X509Certificate verifiedCertificate(String host) throws Exception {
        List<X509Certificate> chain = Pem.certificates(file("hosts/" + host + "/node.pem"));
        chain.getFirst().verify(Pem.certificates(file("ca.pem")).getFirst().getPublicKey());
        assertThat(new Tls.Identity(PrivateKeys.read(file("hosts/" + host + "/node.key")), chain).hasMatchingKey())
                .isTrue();
        return chain.getFirst();
    }

    private Path file(String name) {
        return parent.resolve("cluster").resolve(name);
    }

    /** Returns the exit code and the output. */
    private String init(String arguments) {
        StringWriter output = new StringWriter();
        String[] words = Stream.concat(Stream.of("init", file("").toString()), Stream.of(arguments.split(" ")))
                .toArray(String[]::new);
        return Main.run(new PrintWriter(output), new PrintWriter(output), words) + " " + output;
    }
}
