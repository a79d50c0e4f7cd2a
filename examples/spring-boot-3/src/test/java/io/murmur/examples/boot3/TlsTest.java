package io.murmur.examples.boot3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.Codec;
import io.murmur.client.Credentials;
import io.murmur.client.CredentialsProvider;
import io.murmur.client.MurmurClient;
import io.murmur.security.SecretHash;
import io.murmur.spring.MurmurAutoConfiguration;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Tests an SSL bundle and a credentials provider on Netty 4.1, which does not verify host names by default. */
@Timeout(60)
@Tag("slow")
class TlsTest {

    private static final String SECRET = "a-secret-for-this-test";

    @Test
    void connectsOnlyToTheHostInTheCertificate(@TempDir Path folder) throws Exception {
        try (EmbeddedMurmur murmur = startNode(folder)) {
            Path trust = folder.resolve("a.pem");
            String otherHost = murmur.address().replace("127.0.0.1", "localhost");

            assertThat(readThroughStarter(murmur.address(), trust)).isEmpty();
            assertThatThrownBy(MurmurClient.builder().seed(otherHost).tls(trust).token(SECRET)::build)
                    .hasMessageContaining("for another host");
        }
    }

    private static Optional<String> readThroughStarter(String seed, Path trust) {
        Map<String, Object> properties = Map.of(
                "spring.murmur.seeds",
                seed,
                "spring.murmur.timeout",
                "10s",
                "spring.murmur.ssl-bundle",
                "cache",
                "spring.ssl.bundle.pem.cache.truststore.certificate",
                trust.toUri().toString());
        try (var context = new AnnotationConfigApplicationContext()) {
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
            context.registerBean(CredentialsProvider.class, () -> () -> Credentials.token(SECRET));
            context.register(SslAutoConfiguration.class, MurmurAutoConfiguration.class);
            context.refresh();
            return context.getBean(MurmurClient.class)
                    .cache("default", Codec.string(), Codec.string())
                    .get("absent");
        }
    }

    /** Starts a node whose self-signed certificate, {@code a.pem}, is valid only for 127.0.0.1. */
    private static EmbeddedMurmur startNode(Path folder) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-genkeypair -alias a -keyalg EC -dname CN=a -ext san=ip:127.0.0.1".split(" ")));
        command.addAll(List.of("-keystore", "a.p12", "-storepass", SECRET));
        Process keytool = new ProcessBuilder(command).directory(folder.toFile()).start();
        assertThat(keytool.waitFor()).isZero();
        KeyStore keys = KeyStore.getInstance(folder.resolve("a.p12").toFile(), SECRET.toCharArray());
        String certificate = pem(
                folder.resolve("a.pem"), "CERTIFICATE", keys.getCertificate("a").getEncoded());
        String key = pem(
                folder.resolve("a.key"),
                "PRIVATE KEY",
                keys.getKey("a", SECRET.toCharArray()).getEncoded());
        Path users = Files.writeString(
                folder.resolve("users.yaml"),
                "- {name: shop, token: '" + SecretHash.OfToken.of(SECRET).text() + "', rights: {'*': [read]}}");
        return EmbeddedMurmur.start(Map.of(
                "security",
                "on",
                "users",
                users.toString(),
                "tls.certificate",
                certificate,
                "tls.trust",
                certificate,
                "tls.key",
                key));
    }

    private static String pem(Path file, String label, byte[] content) throws IOException {
        String base64 = Base64.getMimeEncoder().encodeToString(content);
        return Files.writeString(file, "-----BEGIN %s-----%n%s%n-----END %s-----%n".formatted(label, base64, label))
                .toString();
    }
}
