package io.murmur.model.stats;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class DurationHistogramTest {

    @Test
    void countsDurationInFirstMatchingBucket() {
        DurationHistogram durations = new DurationHistogram();
        durations.record(1);
        durations.record(100_000);
        durations.record(100_001);
        durations.record(90_000_000_000L);

        long[] buckets = durations.counts();
        assertThat(buckets).hasSize(DurationBuckets.METRICS.boundsMicros().length + 1);
        assertThat(buckets[0]).isEqualTo(2);
        assertThat(buckets[1]).isEqualTo(1);
        assertThat(buckets[buckets.length - 1]).isEqualTo(1);
        assertThat(Arrays.stream(buckets).sum()).isEqualTo(durations.count()).isEqualTo(4);
        assertThat(durations.sumNanos()).isEqualTo(90_000_200_002L);
    }

    @Test
    void estimatesQuantiles() {
        DurationHistogram durations = new DurationHistogram();
        assertThat(durations.quantileMicros(0.5)).isZero();
        assertThat(durations.quantileBoundNanos(0.5)).isZero();
        durations.record(300_000, 99);
        durations.record(90_000_000_000L);

        assertThat(durations.quantileMicros(0.495)).isEqualTo(375);
        assertThat(durations.quantileBoundNanos(0.99)).isEqualTo(500_000);
        assertThat(durations.quantileMicros(1)).isEqualTo(80_000_000);
    }

    @Test
    void decayForgetsOldSamples() {
        DurationHistogram durations = new DurationHistogram(DurationBuckets.logarithmic(4000, 10, 4));
        durations.record(1_000_000);
        durations.record(8_500, 9);
        durations.decay(11);
        assertThat(durations.quantileBoundNanos(1)).isEqualTo(1_024_000);

        durations.decay(10);

        assertThat(durations.count()).isEqualTo(4);
        assertThat(durations.quantileBoundNanos(1)).isEqualTo(10_000);
    }
}
