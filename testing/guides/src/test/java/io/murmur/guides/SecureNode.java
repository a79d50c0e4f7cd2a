package io.murmur.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.security.SecretHash;
import io.murmur.testsupport.EmbeddedMurmur;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Starts a node that requires TLS and a login. */
final class SecureNode {

    static final String PASSWORD = "the password of alice";

    private SecureNode() {}

    /** Starts a node with the user alice, and writes its self-signed certificate to {@code ca.pem} in the folder. */
    static EmbeddedMurmur start(Path folder) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-genkeypair -alias a -keyalg EC -dname CN=a -ext san=ip:127.0.0.1".split(" ")));
        command.addAll(List.of("-keystore", "a.p12", "-storepass", PASSWORD));
        assertThat(new ProcessBuilder(command)
                        .directory(folder.toFile())
                        .start()
                        .waitFor())
                .isZero();
        KeyStore keys = KeyStore.getInstance(folder.resolve("a.p12").toFile(), PASSWORD.toCharArray());
        String certificate = pem(
                folder.resolve("ca.pem"),
                "CERTIFICATE",
                keys.getCertificate("a").getEncoded());
        String key = pem(
                folder.resolve("a.key"),
                "PRIVATE KEY",
                keys.getKey("a", PASSWORD.toCharArray()).getEncoded());
        String hash = SecretHash.OfPassword.create(PASSWORD, 1_000).text();
        Path users = Files.writeString(
                folder.resolve("users.yaml"), "- {name: alice, password: '" + hash + "', rights: {'*': [admin]}}");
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
        Files.writeString(file, "-----BEGIN %s-----%n%s%n-----END %s-----%n".formatted(label, base64, label));
        return file.toString();
    }
}
