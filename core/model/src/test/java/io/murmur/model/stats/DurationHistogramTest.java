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

        long[] buckets = durations.buckets();
        assertThat(buckets).hasSize(DurationHistogram.boundsMicros().length + 1);
        assertThat(buckets[0]).isEqualTo(2);
        assertThat(buckets[1]).isEqualTo(1);
        assertThat(buckets[buckets.length - 1]).isEqualTo(1);
        assertThat(Arrays.stream(buckets).sum()).isEqualTo(durations.count()).isEqualTo(4);
        assertThat(durations.sumNanos()).isEqualTo(90_000_200_002L);
    }
}
