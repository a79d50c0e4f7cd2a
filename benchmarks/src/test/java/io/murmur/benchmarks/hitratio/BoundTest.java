package io.murmur.benchmarks.hitratio;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BoundTest {

    @Test
    void theBoundIsFoundThatHoldsTheBudget() throws Exception {
        // Half of what is beyond 1,000 is held.
        long bound = Bound.search(50_000L, 50_000L, each -> Math.max(0, (each - 1000) / 2), each -> each);

        assertThat((bound - 1000) / 2).isBetween(49_000L, 51_000L);
    }

    @Test
    void ofTrialsThatAllMissTheNearestCounts() throws Exception {
        assertThat(Bound.<Long>search(100, 10, each -> each < 60 ? 20 : 300, each -> each))
                .isEqualTo(10);
    }
}
