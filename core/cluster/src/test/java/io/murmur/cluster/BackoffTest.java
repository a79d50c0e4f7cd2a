package io.murmur.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackoffTest {

    private final Backoff backoff = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1), new SplittableRandom(1));

    @ParameterizedTest
    @CsvSource({"0, 10, 20", "2, 40, 80", "6, 500, 1000", "1000, 500, 1000"})
    void doublesUpToItsLimit(int failures, long minMillis, long maxMillis) {
        assertThat(backoff.after(failures).toMillis()).isBetween(minMillis, maxMillis);
    }
}
