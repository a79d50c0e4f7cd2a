package io.murmur.redis.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class StallCounterTest {

    private Duration cpuTime = Duration.ofSeconds(5);
    private final StallCounter stall = new StallCounter(() -> cpuTime);

    @Test
    void countsEveryCheckOfASuspendedNodeUntilItsNextHeartbeat() {
        assertThat(check(20)).isEqualTo(20);

        stall.onHeartbeat();

        assertThat(check(1)).isEqualTo(1);
    }

    @Test
    void silentNodeIsNotStalledWhileItUsesCpuTime() {
        for (int period = 0; period < 10; period++) {
            cpuTime = cpuTime.plusMillis(10);
            assertThat(check(5)).isLessThanOrEqualTo(StallCounter.LATE_CHECKS + 5);
        }

        assertThat(check(20)).isEqualTo(StallCounter.LATE_CHECKS + 25);
    }

    private int check(int times) {
        for (int i = 1; i < times; i++) {
            stall.check();
        }
        return stall.check();
    }
}
