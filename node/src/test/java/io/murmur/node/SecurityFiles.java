package io.murmur.node;

import io.murmur.model.ring.ClusterUsers;
import io.murmur.security.SecretHash;
import io.murmur.security.Security;
import io.murmur.security.SecuritySettings;
import io.murmur.transport.SystemClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Creates a certificate authority named {@code ca} and a users file for tests. Each password is the user name written
 * twice.
 */
public final class SecurityFiles {

    public static final String TOKEN = "a-token-that-nobody-can-guess";

    private final Path folder;
    private final TestCertificateAuthority ca;

    public SecurityFiles(Path folder) throws Exception {
        this.folder = folder;
        this.ca = new TestCertificateAuthority(folder, "ca");
        writeUsers(user("alice", "{ \"*\": [read, write] }"), user("rita", "{ \"*\": [read] }"), tokenUser());
    }

    public static String password(String user) {
        return user + user;
    }

    /** Returns an entry for the users file. The password hash uses few iterations to keep tests fast. */
    public static String user(String name, String permissions) {
        return "- name: " + name + "\n  password: " + fastHash(password(name)) + "\n  rights: " + permissions + "\n";
    }

    public static String fastHash(String password) {
        return SecretHash.OfPassword.create(password, 1000).text();
    }

    public static String tokenUser() {
        return "- name: robot\n  token: " + SecretHash.OfToken.of(TOKEN).text()
                + "\n  rights: { default: [read, write], orders: [read] }\n";
    }

    /** Overwrites the users file with the given entries. */
    public void writeUsers(String... entries) {
        try {
            Files.writeString(folder.resolve("users.yaml"), String.join("", entries));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Loads the security configuration for tests that need no running node. */
    public Security openSecurity() throws Exception {
        ca.issue("a");
        Security opened = Security.open(
                new SecuritySettings(
                        file("a.pem"),
                        file("a.key"),
                        file("ca.pem"),
                        file("ca.pem"),
                        file("users.yaml"),
                        null,
                        false,
                        false),
                "a",
                new SystemClock());
        opened.setClusterUsers(ClusterUsers.UNSET);
        return opened;
    }

    public TestCertificateAuthority ca() {
        return ca;
    }

    public Path file(String name) {
        return folder.resolve(name);
    }

    /** Returns a node's security settings, except its certificate and key. */
    public Map<String, String> settings() {
        return Map.of(
                "security",
                "on",
                "tls.trust",
                file("ca.pem").toString(),
                "users",
                file("users.yaml").toString(),
                "caches",
                "orders");
    }

    /** Returns a client's TLS context, which trusts the test authority. */
    public SSLContext clientTls() throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (var in = Files.newInputStream(file("ca.pem"))) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLSv1.3");
        tls.init(null, trust.getTrustManagers(), null);
        return tls;
    }

    /** Returns the settings for a node's certificate and key, as alternating names and values. */
    public String[] certificate(String name) {
        return new String[] {
            "tls.certificate",
            file(name + ".pem").toString(),
            "tls.key",
            file(name + ".key").toString()
        };
    }
}
