package io.murmur.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ProcessPauseDetectorTest {

    private static final long MILLI = 1_000_000;

    /** A start time that makes the clock overflow during the test. */
    private static final long START = Long.MAX_VALUE - 300 * MILLI;

    private final ProcessPauseDetector pauses =
            new ProcessPauseDetector(Duration.ofMillis(500), START, (client, sinceNanos) -> false);

    private long lastEndAt(long millis) {
        return (pauses.lastPauseEnd(START + millis * MILLI) - START) / MILLI;
    }

    @Test
    void detectsNoPauseWhenChecksAreFrequent() {
        for (int millis = 0; millis < 5_000; millis += 100) {
            assertThat(lastEndAt(millis)).isZero();
        }
        assertThat(lastEndAt(4_900 + 499)).isZero();
    }

    @Test
    void firstCheckDetectsPauseAndLaterChecksReportIt() {
        assertThat(lastEndAt(100)).isZero();
        assertThat(lastEndAt(15_100)).isEqualTo(15_100);
        assertThat(lastEndAt(15_101)).isEqualTo(15_100);
        assertThat(lastEndAt(15_400)).isEqualTo(15_100);
    }

    @Test
    void ignoresTimestampFromBeforePause() {
        assertThat(lastEndAt(100)).isZero();
        assertThat(lastEndAt(15_100)).isEqualTo(15_100);
        assertThat(lastEndAt(110)).isEqualTo(15_100);
        assertThat(lastEndAt(15_110)).isEqualTo(15_100);
    }
}
