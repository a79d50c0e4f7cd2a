package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.Base64;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PrivateKeysTest {

    private static String block(String type, String base64) {
        return "-----BEGIN " + type + "-----\n" + base64 + "\n-----END " + type + "-----\n";
    }

    @ParameterizedTest
    @ValueSource(strings = {"EC", "RSA", "Ed25519"})
    void readsKeyThatFollowsACertificate(String algorithm, @TempDir Path folder)
            throws GeneralSecurityException, IOException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        if (algorithm.equals("RSA")) {
            // Generating a key of the default size takes seconds, and the encoding is the same.
            generator.initialize(1024);
        }
        PrivateKey key = generator.generateKeyPair().getPrivate();
        String pem = block("PRIVATE KEY", Base64.getMimeEncoder().encodeToString(key.getEncoded()));
        Path file = Files.writeString(folder.resolve("a.key"), "A comment\n" + block("CERTIFICATE", "AAAA") + pem);

        assertThat(PrivateKeys.read(file).getEncoded()).isEqualTo(key.getEncoded());
    }

    @Test
    void readsPkcs1AndSec1Keys(@TempDir Path folder) throws GeneralSecurityException, IOException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(1024);
        PrivateKey rsa = generator.generateKeyPair().getPrivate();
        byte[] pkcs1 =
                PrivateKeyInfo.getInstance(rsa.getEncoded()).getPrivateKey().getOctets();
        byte[] sec1 = new org.bouncycastle.asn1.sec.ECPrivateKey(256, BigInteger.TEN, X9ObjectIdentifiers.prime256v1)
                .getEncoded();
        Path file = folder.resolve("a.key");

        Files.writeString(file, block("RSA PRIVATE KEY", Base64.getMimeEncoder().encodeToString(pkcs1)));
        assertThat(PrivateKeys.read(file).getEncoded()).isEqualTo(rsa.getEncoded());
        Files.writeString(file, block("EC PRIVATE KEY", Base64.getMimeEncoder().encodeToString(sec1)));
        assertThat(((ECPrivateKey) PrivateKeys.read(file)).getS()).isEqualTo(BigInteger.TEN);
    }

    @ParameterizedTest
    @CsvSource({
        "ENCRYPTED PRIVATE KEY, AAAA, openssl pkcs8 -topk8 -nocrypt",
        "RSA PRIVATE KEY, 'Proc-Type: 4,ENCRYPTED\n\nAAAA', openssl pkcs8 -topk8 -nocrypt",
        "RSA PRIVATE KEY, AAAA, contains an unsupported key",
        "EC PRIVATE KEY, AAAA, is not valid PEM",
        "CERTIFICATE, AAAA, holds no unencrypted private key",
        "PRIVATE KEY, A?!A, is not valid PEM",
        "PRIVATE KEY, AAAA, contains an unsupported key; use one of"
    })
    void explainsWhyKeyIsUnusable(String type, String base64, String reason, @TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("a.key"), block(type, base64));

        assertThatIOException()
                .isThrownBy(() -> PrivateKeys.read(file))
                .withMessageStartingWith(file.toString())
                .withMessageContaining(reason);
    }

    @Test
    void reportsMissingFile(@TempDir Path folder) {
        assertThatIOException()
                .isThrownBy(() -> PrivateKeys.read(folder.resolve("none.key")))
                .withMessageContaining("none.key cannot be read: there is no such file");
    }
}
