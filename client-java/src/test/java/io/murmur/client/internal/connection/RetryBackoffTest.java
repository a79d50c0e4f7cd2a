package io.murmur.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetryBackoffTest {

    @ParameterizedTest
    @CsvSource({"0, 0", "1, 20", "2, 40", "3, 80", "4, 160", "1000, 160"})
    void doublesUpToItsLimit(int attempts, long millis) {
        assertThat(Duration.ofNanos(RetryBackoff.nanos(attempts))).hasMillis(millis);
    }
}
