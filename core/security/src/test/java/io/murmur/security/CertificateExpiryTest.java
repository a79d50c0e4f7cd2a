package io.murmur.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class CertificateExpiryTest {

    @Test
    void daysLeftAreNegativeImmediatelyAfterExpiry() {
        Instant end = Instant.parse("2030-01-01T12:00:00Z");

        assertThat(Security.daysLeft(end.minusMillis(1), end)).isZero();
        assertThat(Security.daysLeft(end.plusMillis(1), end)).isEqualTo(-1);
    }
}
