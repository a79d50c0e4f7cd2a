package io.murmur.redis.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class CommandLatenciesTest {

    private final CommandLatencies times = new CommandLatencies();

    @Test
    void overestimatesQuantilesByAtMostOneEighth() {
        assertThat(times.quantileMicros(0.5)).isZero();
        for (int micros = 1; micros <= 100_000; micros++) {
            times.add(1, micros * 1000L);
        }
        for (double share : new double[] {0.001, 0.5, 0.9, 0.99, 0.999, 1}) {
            double exact = share * 100_000;
            assertThat(times.quantileMicros(share)).isBetween(exact, exact * 1.125);
        }
        assertThat(times.calls()).isEqualTo(100_000);
    }

    /** The bucket bounds observed in Redis 7.0 are 1, 2, 4, 8, 16, 33, 66, 132, 264, 528, 1056 and 2113. */
    @Test
    void bucketBoundsMatchRedis() {
        times.add(28, 700);
        times.add(1, 1500);
        times.add(1, 30_000);
        times.add(1, 2_000_000);
        times.add(1, 3_600_000_000_000L);
        times.add(1, 0);

        assertThat(times.cumulative())
                .containsExactly(
                        Map.entry(1L, 29L),
                        Map.entry(2L, 30L),
                        Map.entry(33L, 31L),
                        Map.entry(2113L, 32L),
                        Map.entry(34_628_173L, 33L));
    }

    @Test
    void resetClearsAllCounts() {
        times.add(3, 5000);
        times.reset();
        assertThat(times.calls()).isZero();
        assertThat(times.cumulative()).isEmpty();
        times.add(1, 5000);
        assertThat(times.calls()).isEqualTo(1);
    }
}
