package io.murmur.jcache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.murmur.client.UnauthorizedException;
import io.murmur.security.SecretHash;
import io.murmur.testsupport.EmbeddedMurmur;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Map;
import java.util.Properties;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.Caching;
import javax.cache.configuration.MutableConfiguration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a user who has read and write permissions but cannot create caches. */
class JCachePermissionsTest {

    private static final String TRUST_STORE = "javax.net.ssl.trustStore";

    private final Properties before = (Properties) System.getProperties().clone();

    @AfterEach
    void restoreTrust() {
        System.setProperties(before);
    }

    @Test
    void nonAdminCanUseOnlyExistingCaches(@TempDir Path folder) throws Exception {
        Properties user = new Properties();
        user.putAll(Map.of("user", "alice", "password", "her password", "tls", "true"));
        try (EmbeddedMurmur murmur = EmbeddedMurmur.start(security(folder));
                CacheManager manager = Caching.getCachingProvider(MurmurCachingProvider.class.getName())
                        .getCacheManager(URI.create("murmur://" + murmur.address()), null, user)) {
            Cache<String, String> cache = manager.createCache("default", new MutableConfiguration<>());
            cache.put("k", "v");

            assertThat(cache.get("k")).isEqualTo("v");
            assertThatThrownBy(() -> manager.createCache("missing", new MutableConfiguration<>()))
                    .isInstanceOf(CacheException.class)
                    .hasCauseInstanceOf(UnauthorizedException.class);
        }
    }

    /** Returns the settings of a node with one user, and makes the JDK trust the node's certificate. */
    private static Map<String, String> security(Path folder) throws Exception {
        X509Bundle authority = new CertificateBuilder()
                .ecp256()
                .subject("CN=authority")
                .setIsCertificateAuthority(true)
                .buildSelfSigned();
        X509Bundle node = new CertificateBuilder()
                .ecp256()
                .subject("CN=embedded")
                .addSanIpAddress("127.0.0.1")
                .buildIssuedBy(authority);
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        trusted.setCertificateEntry("authority", authority.getCertificate());
        try (OutputStream out = Files.newOutputStream(folder.resolve("trusted.jks"))) {
            trusted.store(out, new char[0]);
        }
        System.setProperty(TRUST_STORE, folder.resolve("trusted.jks").toString());
        String users = "- name: alice\n  password: "
                + SecretHash.OfPassword.create("her password", 1000).text()
                + "\n  rights: { default: [read, write] }\n";
        return Map.of(
                "security", "on",
                "tls.trust", file(folder, "ca.pem", authority.getCertificatePEM()),
                "tls.certificate", file(folder, "node.pem", node.getCertificatePEM()),
                "tls.key", file(folder, "node.key", node.getPrivateKeyPEM()),
                "users", file(folder, "users.yaml", users));
    }

    private static String file(Path folder, String name, String text) throws Exception {
        return Files.writeString(folder.resolve(name), text).toString();
    }
}
