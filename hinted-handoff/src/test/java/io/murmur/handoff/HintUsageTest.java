package io.murmur.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HintUsageTest {

    @Test
    void pendingLargeHintLeavesCapacityForSmallOnes() {
        HintLimits limits = new HintLimits(1 << 30, 1 << 30, 1 << 20, 1 << 20, 0);
        HintUsage usage = new HintUsage();

        usage.reserve(4 << 20);
        assertThat(usage.checkLimits(limits, 0, 100, false)).isNull();
        assertThat(usage.checkLimits(limits, 0, 4 << 20, false)).isEqualTo(DropReason.OVERLOADED);

        usage.reserve(100);
        usage.unreserve(4 << 20);
        assertThat(usage.checkLimits(limits, 0, 4 << 20, false)).isNull();
    }
}
