package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Random;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.Test;

class Pbkdf2Test {

    /** The users files of earlier releases have the JDK's hashes. */
    @Test
    void matchesTheJdk() throws GeneralSecurityException {
        SecretKeyFactory jdk = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256");
        Random random = new Random(1);
        for (String password :
                List.of("", "secret", "pässwörd", "unpaired \ud800", "x".repeat(64), "x".repeat(65), "x".repeat(999))) {
            for (int iterations : List.of(1, 2, 1000)) {
                byte[] salt = new byte[16 + random.nextInt(100)];
                random.nextBytes(salt);

                assertThat(Pbkdf2.derive(password, salt, iterations))
                        .as("'%s', %s iterations", password, iterations)
                        .isEqualTo(jdk.generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, 256))
                                .getEncoded());
            }
        }
    }
}
