package io.murmur.benchmarks.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.murmur.benchmarks.cost.RedisLoads.Turn;
import java.util.List;
import org.junit.jupiter.api.Test;

class RedisLoadsTest {

    @Test
    void aPauseInTheTurnOfMedianCostIsNotTheMedianLatency() {
        List<Turn> turns = List.of(new Turn(300, 4, 30), new Turn(100, 23, 35), new Turn(200, 5, 40));

        assertThat(Turn.median(turns)).isEqualTo(new Turn(200, 5, 35));
    }
}
