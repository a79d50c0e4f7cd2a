package io.murmur.benchmarks.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.benchmarks.cost.RedisLoads.Sample;
import java.util.List;
import org.junit.jupiter.api.Test;

class RedisLoadsTest {

    @Test
    void takesMedianOfEachMetricSeparately() {
        List<Sample> turns = List.of(new Sample(300, 4, 30), new Sample(100, 23, 35), new Sample(200, 5, 40));

        assertThat(Sample.median(turns)).isEqualTo(new Sample(200, 5, 35));
    }
}
