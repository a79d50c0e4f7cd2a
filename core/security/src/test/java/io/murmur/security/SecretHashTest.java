package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SecretHashTest {

    @Test
    void verifiesKnownPasswordHashes() {
        assertHash("", "1SowFvcyM8WmWKE5mw1mE6SzWhTrQkI1ozLfFjQpvY4=");
        assertHash("secret", "tiKWHy4FAGCWE8gn6GtKhaxD2OeeAUUWXFT/p1aaNl8=");
        assertHash("pässwörd", "Kfxd4gVEVJAUWyEM9/KuB1B0aQFq+qVyrFi44QnyZ4k=");
        assertHash("unpaired \ud800", "tQ9IMFxP2JT/H72goojiC0VDZEW/PwW/Fj+2DOiFWIM=");
        // Bytes that are not UTF-8 are decoded as the replacement character.
        assertHash("\ufffd\0!", "k3EvdVGxWW6uznGq0yzNMexGnTIMfCmM1Peep6lSWVY=");
        // HMAC first hashes a key that is longer than a block.
        assertHash("x".repeat(65), "9PM9LLDopL+x1n1+7DqgLd+0F5aiQOacmyS7tRrweKw=");
    }

    private static void assertHash(String password, String hash) {
        SecretHash.OfPassword stored =
                SecretHash.OfPassword.parse("pbkdf2-sha256$1000$MDEyMzQ1Njc4OWFiY2RlZg==$" + hash);
        assertThat(stored.matches(password)).as("'%s' matches", password).isTrue();
        assertThat(stored.matches(password + "x")).isFalse();
    }
}
