package io.murmur.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.benchmarks.RedisLoads.Turn;
import java.util.List;
import org.junit.jupiter.api.Test;

class RedisLoadsTest {

    @Test
    void aPauseInTheTurnOfMedianCostIsNotTheMedianLatency() {
        List<Turn> turns = List.of(new Turn(300, 1, 4, 30), new Turn(100, 3, 23, 35), new Turn(200, 2, 5, 40));

        assertThat(Turn.median(turns)).isEqualTo(new Turn(200, 2, 5, 35));
    }
}
