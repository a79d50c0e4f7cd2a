package io.murmur.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackoffTest {

    private final Backoff backoff = Backoff.doubling(Duration.ofMillis(20), Duration.ofSeconds(1));

    @ParameterizedTest
    @CsvSource({"0, 20", "2, 80", "5, 640", "6, 1000", "38, 1000", "39, 1000", "64, 1000", "2147483647, 1000"})
    void doublesUpToItsLimit(int failures, long millis) {
        assertThat(backoff.after(failures)).hasMillis(millis);
    }

    @Test
    void reachesADistantLimitWithoutOverflow() {
        Backoff slow = Backoff.doubling(Duration.ofMillis(1), CacheSettings.MAX_TIME_TO_LIVE);

        assertThat(slow.after(41)).hasMillis(1L << 41);
        for (int failures = 42; failures < 130; failures++) {
            assertThat(slow.after(failures)).isEqualTo(CacheSettings.MAX_TIME_TO_LIVE);
        }
    }

    @Test
    void jitterShortensDelaysByUpToAHalf() {
        Backoff jittered = backoff.withJitter(new SplittableRandom(1));

        var millis = LongStream.generate(() -> jittered.after(2).toMillis())
                .limit(1000)
                .summaryStatistics();

        assertThat(millis.getMin()).isEqualTo(40);
        assertThat(millis.getMax()).isEqualTo(79);
    }
}
