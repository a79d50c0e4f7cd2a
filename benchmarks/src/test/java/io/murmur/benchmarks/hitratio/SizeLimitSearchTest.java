package io.murmur.benchmarks.hitratio;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SizeLimitSearchTest {

    @Test
    void findsLimitThatStoresTargetSize() throws Exception {
        // Models a cache with 1,000 bytes of fixed overhead that uses half of the rest for data.
        long bound = SizeLimitSearch.search(50_000L, 50_000L, each -> Math.max(0, (each - 1000) / 2), each -> each);

        assertThat((bound - 1000) / 2).isBetween(49_000L, 51_000L);
    }

    @Test
    void returnsClosestTrialIfNoneIsWithinTolerance() throws Exception {
        assertThat(SizeLimitSearch.<Long>search(100, 10, each -> each < 60 ? 20 : 300, each -> each))
                .isEqualTo(10);
    }
}
